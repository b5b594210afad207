/*
 * apid's own structures: the process, a request, and what handlers may do
 * with one.
 */
#ifndef APID_APID_H
#define APID_APID_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/asker.h"
#include "apid/metrics.h"
#include "apid/params.h"
#include "apid/steady.h"
#include "apid/turns.h"
#include "common/call.h"
#include "common/child.h"
#include "common/nets.h"
#include "common/peers.h"
#include "common/schema/agent.h"
#include "common/schema/msg.h"
#include "common/spare.h"

/* Answers above this are refused: clients that read slowly could not have two of
 * them (TEXTS_MAX in response.c). */
#define ANSWER_MAX_BYTES (192u << 20)
/* Bodies above this are refused; an agent's registration is a few kB. */
#define BODY_MAX_BYTES (4u << 20)

/* One client's connection, from its first byte: conn.c. */
struct conn {
	TAILQ_ENTRY(conn)	 entry;		/* in apid->waiting */
	struct apid		*apid;
	uint64_t		 since_ms;	/* has sent no whole request */
	struct request		*r;		/* being sent or answered */
	const char		*uri_end;	/* of the request that begins */
	int			 fd;
	bool			 waiting;	/* for a whole request */
	bool			 gone;		/* cut off */
	struct peer		*peer;		/* NULL: by the Unix socket */
	TAILQ_ENTRY(conn)	 excess_entry;	/* in apid->excess */
	struct ev_timer		*excess;	/* one more than the address may
						   have: ends it soon; or NULL */
	TAILQ_ENTRY(conn)	 quiet_entry;	/* in apid->quiet */
	uint64_t		 quiet_ms;	/* since when it is */
	bool			 quiet;		/* nothing happens on it, and it
						   is not watched yet */
	struct ev_io		*watch;		/* notices a client that left */
};

struct listener {
	SLIST_ENTRY(listener)	 entry;
	struct apid		*apid;
	struct MHD_Daemon	*mhd;
	struct ev_io		*io;		/* on its epoll descriptor */
	struct ev_timer		*timer;
	enum socket_kind	 kind;
	bool			 verify;	/* clients need a certificate */
	bool			 closing;	/* replaced: open until its last
						   client has gone */
	size_t			 npending;	/* requests: conn.c */
	bool			 kick;		/* run it when the turn ends */
};

struct request;
/* Takes the body of a daemon's answer, and must reply to the request. */
typedef void answered_fn(struct request *, const uint8_t *body, size_t len);

/* An answer as the library has it: several may be given the same. */
struct response {
	struct apid		*apid;
	struct MHD_Response	*resp;
	uint8_t			*text;
	size_t			 len, cap;	/* of its text */
	unsigned		 refs;
};

/* The last short answer to a write. */
struct brief {
	struct response		*answer;	/* or NULL */
	const char		*type;
	struct wbuf		 headers;
	bool			 routed;
};

/* Where a row of a list stands in catalogd's message, and in the JSON of it. */
struct list_row {
	uint32_t		 at, len, text_at, text_len;
};
struct list_rows {
	struct list_row		*item;
	size_t			 n;
	bool			 set;
};

#define SAME_SLOTS 256	/* answers, at most */
/* The last answers to reads, and what they were made of: same.c. */
struct same {
	RB_HEAD(given_tree, given) by_hash;
	TAILQ_HEAD(, given)	 by_use;	/* the oldest first; if n > 0 */
	size_t			 n, bytes;	/* of all of them */
	struct wbuf		 asked;		/* the question of now */
	const uint8_t		*body;		/* a crowd gets the answer to this
						   message: */
	struct given		*given;
	struct ev_timer		*forget;	/* or NULL */
	struct spare		 message, text;	/* of lists that changed */
	/* Those whose message has a number, by the call's question. */
	struct given		*numbered[SAME_SLOTS];
	/* The message that has come, until all have their answers. */
	struct {
		const uint8_t	*body;
		struct shared	*message;	/* which may have these bytes,
						   or NULL */
		uint64_t	 number, question;
	} said;
};

#define FRESH_SLOTS 256

struct apid {
	struct child		*child;
	struct ev		*ev;
	struct conf_agent	 agent;
	struct conf_http	 http;
	struct nets		 may_write;	/* clients; empty: all may */
	struct strs		 own_names;	/* of this host: browser.c */
	SLIST_HEAD(, listener)	 listeners;
	struct peers		*peers;		/* clients by address */
	TAILQ_HEAD(, conn)	 excess;	/* the oldest first */
	TAILQ_HEAD(, conn)	 quiet;		/* the longest first */
	struct ev_timer		*quiet_timer;
	TAILQ_HEAD(, conn)	 waiting;	/* the longest first */
	struct ev_timer		*waiting_timer;
	size_t			 bodies;	/* bytes kept of requests */
	size_t			 texts;		/* bytes of answers that clients
						   have not read yet */
	TAILQ_HEAD(, request)	 giving;	/* whose texts these are, the
						   oldest first */
	struct calls		*catalogd, *gossipd, *discod;
	unsigned		 away;		/* daemons, a bit for each */
	TAILQ_HEAD(, steady)	 fresh;		/* calls of this turn of the loop */
	struct steady		*fresh_by[FRESH_SLOTS];	/* by their questions */
	struct ev_job		*fresh_job;
	TAILQ_HEAD(, steady)	 parked;	/* calls that wait for them */
	size_t			 nparked, parked_bytes;
	struct ev_timer		*parked_timer;
	uint64_t		 served_ms;	/* when catalogd last did */
	struct turns		 turns;		/* of large answers */
	bool			 crowd;		/* several get the same answer */
	struct cache		*cache;		/* NULL: no ?cached yet */
	const struct route	*routes;
	size_t			 nroutes;
	struct metrics		 metrics;	/* counters.c's */
	struct telemetry	*telemetry;	/* NULL: nobody is sent them */
	LIST_HEAD(, monitor)	 monitors;
	uint8_t			 monitor_level;	/* that discod was told last */
	struct same		 same;
	struct brief		 brief;
};

enum http_method {
	M_GET = 1, M_PUT = 2, M_DELETE = 4, M_POST = 8, M_OTHER = 0
};

/* In one mask with the methods that a route takes. */
enum route_flag {
	R_READ = 16,		/* GET reads from the servers: also its failure
				   has the headers of a read */
	R_STREAMED = 32,	/* the handler runs before the body has come */
	R_LOGGED = 64,		/* writes are logged, with who asked for them */
	R_ANY_METHOD = 128	/* the handler looks at the method itself */
};

struct route;
struct acl_authorized;

/* One HTTP request, from its first byte to the last of the answer. */
struct request {
	struct apid		*apid;
	struct listener		*listener;
	struct MHD_Connection	*conn;
	const struct route	*route;
	uint64_t		 began_ns;	/* when it was dispatched */
	enum http_method	 method;
	char			*method_text;
	char			*path;
	const char		*tail;		/* of path, after the route's */
	struct params		 params;
	struct asker		 asker;
	struct wbuf		 body;		/* of the request */
	const char		*blame;		/* begins the text that refuses
						   the body, or NULL */

	struct steady		*call;		/* what it waits for */
	struct api_call		*api_call;	/* ask.c's, freed with it */
	struct judging		*judging;	/* rights.c's: it waits for that */
	void			*state;		/* a handler's, between calls */
	void			(*state_free)(void *);
	bool			 pending;	/* not answered, and not
						   suspended yet */
	unsigned		 rounds;	/* the library asked in vain */
	bool			 suspended, answered, queued;
	size_t			 kept;		/* its part of apid->bodies */
	TAILQ_ENTRY(request)	 giving_entry;
	bool			 is_giving;	/* in apid->giving */
	bool			 begun;		/* dispatched before its body */

	/*
	 * Set by handlers that stream: take() gets the body as it comes and
	 * took() its end; give() writes the answer, and returns the length, 0
	 * to wait for request_more(), -1 at the end or -2 to break off.
	 */
	void			(*take)(struct request *, const void *, size_t);
	void			(*took)(struct request *);
	ssize_t			(*give)(struct request *, void *, size_t);
	bool			 held;		/* request_hold() */

	unsigned		 status;
	const char		*type;
	struct wbuf		 answer;
	struct wbuf		 headers;	/* names and values in turn,
						   each with its NUL */
	struct response		*response;	/* shared; stands for type,
						   answer and headers */
	const struct given	*before;	/* to the same question: rows.c */
	struct list_rows	 rows;		/* of the answer */
	struct wbuf		 plain;		/* the text of these rows, if the
						   answer is packed */
};

typedef void handler_fn(struct request *);

/*
 * Who may have a route, where access control is on: 0 is nobody, METHOD_ANYBODY,
 * METHOD_NEEDS() a right.  BY_METHODS: who may have the methods that it calls, for
 * each of them is judged.
 */
enum { BY_METHODS = METHOD_NAMES };

struct route {
	const char	*path;		/* a final '/' takes the rest as tail */
	unsigned	 flags;		/* M_ of the methods it takes, R_ */
	unsigned	 right;
	handler_fn	*fn;
	const char	*arg;		/* for fn: "passing", "id" ... */
};

/* ---- conn.c: connections and requests that wait ---- */

/* The HTTP library says that a client has come or gone; arg: the listener. */
void conn_notify(void *arg, struct MHD_Connection *, void **ctx,
    enum MHD_ConnectionNotificationCode);
struct conn *conn_of(struct MHD_Connection *);		/* or NULL */
/* The client has some minutes for its next request, or is cut off. */
void conn_await_request(struct conn *);
void conn_request_came(struct conn *);
void conn_cut(struct conn *);
/* Has its address too many connections?  True: replied 429. */
bool refuse_excess(struct request *);
/* Its handler has run, and the answer is not there: to be called each time that
 * the library asks for it. */
void request_wait(struct request *);
void request_wait_end(struct request *);
/* The answer is complete; the library gets it now, or when it asks again. */
void request_answered(struct request *, unsigned status);
/* Who takes the body, or gives the answer, has to wait; and goes on. */
void request_hold(struct request *);
void request_more(struct request *);

/* ---- http.c: the library's side ---- */

/* Serves a listening socket; takes fd.  -1 and a log line when it can't. */
int listener_open(struct apid *, int fd, enum socket_kind);
/* After a change of the configuration: replaces the listeners with TLS, for the
 * new certificates. */
void listeners_renew(struct apid *);
void listeners_close(struct apid *);

/* ---- response.c ---- */

/* After a text of this size its memory is given back to the kernel. */
#define RESPONSE_LARGE (1u << 20)
/* Gives the library the answer of a request that has one. */
enum MHD_Result response_queue(struct request *);
void response_forget_brief(struct apid *);
/* The library has sent the answer, or given up. */
void response_given(struct request *);
/*
 * Makes a struct response, which several requests may have, of r's complete
 * answer; r has it from then on.  NULL: no memory.
 */
struct response *response_share(struct request *);
void response_unref(struct apid *, struct response *);

/* ---- routes.c ---- */

/* Finds the route and runs its handler, or answers 404, 405, 301, OPTIONS. */
void dispatch(struct request *);
/* Redirects to the path as path_clean() has it; false: it is clean. */
bool reply_clean(struct request *);
/* Does the request's handler take the body as it comes? */
bool dispatch_streams(const struct request *);
/* Tells apid which routes there are. */
void routes_set(struct apid *);

/* ---- client.c ---- */

/* The client's address; false: it has none, but a Unix socket. */
bool client_addr(const struct request *, struct sockaddr_storage *);
/* By the Unix socket or from a loopback address? */
bool client_is_near(const struct request *);
#define CLIENT_TEXT_MAX 64
/* For a line in the log; returns buf. */
const char *client_text(const struct request *, char *buf, size_t);
/* Logs about a client: of each address a few lines, then one a minute. */
void client_log(const struct request *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Did a page of somebody else have a browser send it?  True: replied 403. */
bool refuse_foreign_page(struct request *);
/* Finds out on whose behalf the request is: r->asker. */
void client_identify(struct request *);

/* ---- page.c ---- */

/* Answers "/" and what is below ui_content_path; false: not its own. */
bool page_reply(struct request *);

/* ---- counters.c ---- */

#define COUNT_CLASSES 5
#define COUNT_METHODS 4
/* Where each of them begins among the series of apid's metrics. */
enum {
	COUNT_CALLS,		/* all, then those that failed */
	COUNT_STATUS = 2,	/* by class: count_classes */
	/* For each route one by method: count_methods.  Milliseconds. */
	COUNT_ROUTES = COUNT_STATUS + COUNT_CLASSES
};
extern const char *const count_classes[COUNT_CLASSES];
extern const char *const count_methods[COUNT_METHODS];
/* After apid has its routes. */
void count_start(struct apid *);
void count_call(struct apid *, bool failed);
void count_answer(struct request *);

/* ---- telemetry.c ---- */

/* A socket that leads to who gathers numbers: they go there from now on. */
void telemetry_to(struct apid *, int fd, bool dogstatsd);
/* A value of the i-th series has come. */
void telemetry_value(struct apid *, size_t i, double value);

/* ---- answer.c: what handlers say ---- */

struct filter_cuts;
/*
 * Cuts the rows out of obj that ?filter= does not want, until filter_restore().
 * -1: replied, and obj is cleared.
 */
int filtered_rows(struct request *, struct schema *row, struct schema *,
    void *obj, struct filter_cuts *);

void add_header(struct request *, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Gets the header at *at and moves on; begin with 0.  False: no more. */
bool next_header(const struct wbuf *headers, size_t *at, const char **name,
    const char **value);
void reply_empty(struct request *, unsigned status);
/* 301 to a path that is safe in a header and in HTML. */
void reply_moved(struct request *, const char *path);
void reply_text(struct request *, unsigned status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* All replies end here; r->answer, r->type and r->headers are complete. */
void reply_done(struct request *, unsigned status);
/* Does the client take compressed answers? */
bool takes_gzip(const struct request *);
/* Takes the writer. */
void reply_json(struct request *, struct jw *);
void reply_json_status(struct request *, unsigned, struct jw *);
/* What most writes are answered with. */
void reply_bool(struct request *, bool);
/* A JSON writer, indented if the request has ?pretty. */
struct jw *json_of(const struct request *);
/*
 * The answer for a call that failed: the status that Consul gives this text.
 * 500 stands for all that may be better soon, for clients go on after no other.
 */
void reply_failure(struct request *, enum call_status, const char *error);

/* ---- ask.c: calls to the other daemons ---- */

/*
 * Calls a method of catalogd (gossipd, discod) and hands a good answer to fn;
 * a failure is replied to here.
 */
void ask_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
/* The same for what takes minutes. */
void ask_catalogd_long(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void ask_gossipd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void ask_discod(struct request *, const char *method, answered_fn *);
void ask_discod_with(struct request *, const char *method, struct schema *,
    const void *, answered_fn *);
/* Like the above, but a failure reaches fn too, with body NULL, unless the client
 * may not have the answer. */
void try_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void try_gossipd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);

/* Replies 200 without a text. */
answered_fn done_empty;
/* Replies "true". */
answered_fn done_true;
/* Replies {"ID": ...} with the id that the body consists of. */
answered_fn done_id;
/* Into any request struct that has datacenter and token, for a write. */
#define FILL_WRITE(b, r) do {						\
	str_set(&(b)->datacenter,					\
	    str_empty(params_get(&(r)->params, "dc")) ?			\
	    (r)->apid->agent.datacenter : params_get(&(r)->params, "dc")); \
	str_set(&(b)->token, token_of(r));				\
} while (0)

/* Decodes the body of a daemon's answer.  -1: replied 500. */
int decoded(struct request *, struct schema *, const uint8_t *body,
    size_t len, void *obj);
/* The same, but what does not decode, or is NULL, becomes an empty struct. */
void decoded_or_zero(struct schema *, const uint8_t *body, size_t len,
    void *obj);

/* Replies with such an answer as it is, or with the list that it begins with. */
void reply_struct(struct request *, struct schema *, const uint8_t *body,
    size_t len);
void reply_rows(struct request *, struct schema *, const uint8_t *body,
    size_t len);
/* The same for an answer that is a list itself, in no struct. */
void reply_array(struct request *, struct schema *row, const uint8_t *body,
    size_t len);
/* A list as an array, each element by its schema. */
void write_list(struct jw *, struct schema *, const void *items, size_t n);

/* Asks catalogd for a read that needs nothing but the options. */
void ask_dc(struct request *, const char *method, answered_fn *);
/* Does the path name something behind the route's?  False: replied 400. */
bool require_name(struct request *, const char *what);
/* Asks catalogd for a read of the node that the path names. */
void ask_node(struct request *, const char *method, answered_fn *);

/* ---- rights.c ---- */

/* Goes on with a request; the decisions are in the order of the questions. */
typedef void judged_fn(struct request *, const struct acl_authorized *,
    void *arg);
/*
 * Calls then() if the asker has the right, as method.h has it; else replies 403.
 * free_arg, or NULL, is called in any case.
 */
void rights_need(struct request *, unsigned right, judged_fn *then, void *arg,
    void (*free_arg)(void *));
/* Calls then() with a decision for each member: may the asker read its node? */
void rights_read_nodes(struct request *, const struct gossip_members *,
    judged_fn *then, void *arg, void (*free_arg)(void *));
/* The request ends. */
void rights_forget(struct request *);

/* ---- options.c ---- */

/* What a request to the servers has as its Token; NULL: the client has none. */
const char *token_of(const struct request *);
/*
 * What every read takes from the query: ?dc ?stale ?consistent ?index ?wait
 * ?token ?filter ?near ?node-meta.  -1: replied 400.
 */
struct read_options {
	const char	*dc, *token, *filter, *near;
	uint64_t	 index;
	int64_t		 wait_ns;
	bool		 stale, consistent, cached;
	int64_t		 max_stale_ns;
	struct strmap	 node_meta;
};
int read_options(struct request *, struct read_options *);
/* Without ?index and ?wait, which Consul does not look at everywhere. */
int read_options_at_once(struct request *, struct read_options *);
/* Without ?stale and the like, for what the agent itself knows. */
int read_options_local(struct request *, struct read_options *);
/* What the request asks for: "leader", "stale" or "consistent". */
const char *consistency_of(const struct request *);
void read_options_clear(struct read_options *);
/* Into any request struct that has QUERY_OPTIONS and datacenter. */
#define FILL_OPTIONS(b, o) do {						\
	str_set(&(b)->datacenter, (o)->dc);				\
	str_set(&(b)->token, (o)->token);				\
	str_set(&(b)->filter, (o)->filter);				\
	(b)->min_query_index = (o)->index;				\
	(b)->max_query_time = (o)->wait_ns;				\
	(b)->allow_stale = (o)->stale;					\
	(b)->require_consistent = (o)->consistent;			\
	(b)->max_stale_duration = (o)->max_stale_ns;			\
} while (0)
#define FILL_SOURCE(b, o) do {						\
	strmap_copy(&(b)->node_meta_filters, &(o)->node_meta);		\
	str_set(&(b)->source.node, (o)->near);				\
	if ((o)->near != NULL)						\
		str_set(&(b)->source.datacenter, (o)->dc);		\
} while (0)
/* The X-Consul headers of a read; consistency too where `effective`. */
void meta_headers(struct request *, const uint8_t *body, size_t len,
    bool effective);
/* The same for a read that failed, where Consul sends them too. */
void failed_read_headers(struct request *);

/* ---- body.c ---- */

/*
 * Decodes the body of the request as JSON; -1: replied 400 with the text that
 * Consul's clients know.  A handler that looks at the keys first does it in two
 * steps: body_tree(), then tree_json(), which takes the tree.
 */
int body_json(struct request *, struct schema *, unsigned flags, void *obj);
/* Is the body something else than an object or null?  err has Consul's text. */
bool not_object(const struct schema *, const struct json *, char *err,
    size_t errlen);
struct json *body_tree(struct request *);
int tree_json(struct request *, struct json *, struct schema *,
    unsigned flags, void *obj);

/* ---- cache.c ---- */

/*
 * Replies from the cache, or asks catalogd and keeps the answer.  The offsets
 * are those of min_query_index and max_query_time in *q, which are set to 0.
 * once: the answer cannot be followed by blocking queries, and is kept for a
 * minute.
 */
void cache_ask(struct request *, const char *method, struct schema *, void *q,
    size_t index_off, size_t wait_off, bool once, answered_fn *);
/* Asks as the options say; q is a pointer to a struct with QUERY_OPTIONS. */
#define ASK_MAYBE_CACHED(r, method, type, q, o, once, fn) do {		\
	if ((o)->cached) {						\
		/* Any server will do, and all share one entry. */	\
		(q)->allow_stale = true;				\
		(q)->max_stale_duration = 0;				\
		cache_ask((r), (method), &type##_schema, (q),		\
		    offsetof(struct type, min_query_index),		\
		    offsetof(struct type, max_query_time), (once), (fn)); \
	} else								\
		ask_catalogd((r), (method), &type##_schema, (q), (fn)); \
} while (0)

/* ---- ep_monitor.c ---- */

/* A line of some daemon's log. */
void monitor_line(struct apid *, const uint8_t *line, size_t len);

/* ---- same.c: one answer for those who ask the same ---- */

/* An answer that was given, with its question and catalogd's message. */
struct given {
	RB_ENTRY(given)		 by_hash;
	TAILQ_ENTRY(given)	 by_use;
	uint64_t		 hash;		/* of question and asker */
	answered_fn		*fn;
	struct asker		 asker;		/* who got it */
	struct wbuf		 question;
	struct shared		*message;
	uint64_t		 asked;		/* the question of its call, if the
						   message has a number */
	struct response		*answer;
	struct list_rows	 rows;		/* of the text, or of plain */
	struct wbuf		 plain;
	uint64_t		 used_ms;
};

/*
 * Has fn reply to catalogd's message, unless it has done so before: then the
 * request gets that answer.
 */
void same_answer(struct request *, answered_fn *fn, const uint8_t *body,
    size_t len);
/*
 * The message that answered that question of a call the last time, held, if
 * catalogd has a number for it; or NULL.
 */
struct shared *same_message(const struct apid *, uint64_t question);
/* Would both get the same text, if the servers said the same? */
bool same_asked(const struct request *, const struct request *);
/* The configuration has changed, and with it headers of all answers. */
void same_forget(struct apid *);
/* Takes the text of an answer that nobody needs any more. */
void same_take_text(struct apid *, uint8_t *text, size_t cap);

/* ---- rows.c: lists ---- */

/* Is the row shown?  Only what far.h does may change it. */
typedef bool show_fn(const struct request *, void *row);
/*
 * Replies with the rows of an answer, whose struct begins with them.  JSON is made
 * of those alone that were others the last time.
 */
void reply_list(struct request *, struct schema *, const uint8_t *body,
    size_t len, show_fn *);

/* ---- ep_acl.c ---- */

/* Is access control off?  True: replied 401. */
bool refuse_without_acls(struct request *);

/* ---- handlers, by file ---- */
#define HANDLERS(H)							\
	H(agent_self) H(agent_members) H(agent_services)		\
	H(agent_service) H(agent_checks) H(agent_register_service)	\
	H(agent_deregister_service) H(agent_register_check)		\
	H(agent_deregister_check) H(agent_check_status)			\
	H(agent_check_update) H(agent_maintenance)			\
	H(agent_service_maintenance) H(agent_join)			\
	H(agent_force_leave) H(agent_leave) H(agent_reload)		\
	H(disco_status) H(disco_dns_log) H(disco_checks) H(disco_recover) \
	H(disco_keyring_rotate) H(disco_ticket) H(disco_secure)		\
	H(disco_untold) H(disco_alone) H(disco_history) H(disco_ca_rotate) \
	H(catalog_register) H(catalog_deregister)			\
	H(catalog_datacenters) H(catalog_nodes) H(catalog_services)	\
	H(catalog_service) H(catalog_node) H(catalog_node_services)	\
	H(health_service) H(health_checks) H(health_node) H(health_state) \
	H(status_leader) H(status_peers)				\
	H(operator_raft_configuration) H(operator_keyring)		\
	H(operator_raft_peer) H(operator_autopilot) H(operator_health)	\
	H(operator_transfer) H(operator_state) H(operator_usage)	\
	H(coordinate_datacenters) H(coordinate_nodes)			\
	H(coordinate_node) H(coordinate_update)				\
	H(event_fire) H(event_list)					\
	H(kv) H(session_create) H(session_destroy) H(session_renew)	\
	H(session_info) H(session_node) H(session_list) H(txn)		\
	H(query) H(query_one)						\
	H(ui_nodes) H(ui_node) H(ui_services) H(ui_gateway_services)	\
	H(agent_metrics) H(agent_host) H(agent_monitor) H(agent_version)	\
	H(agent_health) H(gateway_services) H(federation_states)	\
	H(federation_gateways) H(federation_state) H(discovery_chain)	\
	H(intentions) H(intention) H(intention_match) H(intention_check) \
	H(config_entry) H(config_write)					\
	H(acl_list) H(acl_create) H(acl_one) H(acl_by_name) H(acl_token) \
	H(acl_token_self) H(acl_bootstrap) H(acl_login) H(acl_logout)	\
	H(acl_replication) H(acl_authorize) H(agent_token)		\
	H(acl_translate) H(acl_translate_token) H(old_acl_set)		\
	H(old_acl_destroy) H(old_acl_info) H(old_acl_clone) H(old_acl_list) \
	H(snapshot) H(none) H(profiles) H(connect_disabled)	\
	H(connect_roots) H(connect_config) H(connect_leaf)
#define HANDLER_PROTO(name) void ep_##name(struct request *);
HANDLERS(HANDLER_PROTO)
#undef HANDLER_PROTO

#endif
