/*
 * See rpc.h.
 *
 * Happy paths.  The request comes within REQUEST_MS.  Save: a leader that has
 * made sure that it leads answers, then passes on the archive that a process of
 * its own writes.  Restore: the archive is read to its end and checked, goes
 * through the log, and then the answer is sent.
 *
 * Failures.  A request that does not decode, or comes late: closed without an
 * answer.  An error in an archive is answered as soon as it is seen, and the
 * rest of the archive is read and dropped, so that the answer gets through.  A
 * peer that stands still: closed.  A restore that was begun goes on without its
 * client.  A transfer ends when its token loses the permission.
 *
 * Like any call, a request that needs the leader is held while there is none.
 * On a client that knows no server yet, it waits for one for a few seconds.
 *
 * If another server has to respond and cannot be reached, the request starts
 * again.  So does a save whose connection ends before the response, as it does
 * when gossip declares that server failed.  A restore is sent only once.
 */
#include <bsd/sys/queue.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "catalogd/acl/rights.h"
#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/rpc.h"
#include "catalogd/server/snapshot/save.h"
#include "catalogd/server/snapshot/snapshot.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/net/conn_limit.h"
#include "common/net/relay.h"
#include "common/net/stream.h"
#include "common/snapshot/archive.h"
#include "common/types/errors.h"

#define EXCHANGES_MAX	32
#define EXCHANGES_PER_HOST 16
#define RESTORES_MAX	2		/* each holds a state */
#define SAVES_MAX	4
#define REQUEST_MS	10000
#define REQUEST_MAX	65536
/* Who reads or sends less in that time stands still, and keeps others out. */
#define STILL_MS	30000
#define STILL_BYTES	65536
#define RESTORE_MS	120000		/* time to go through the log */
#define SAVE_MS		120000		/* time until an archive begins */
#define RECHECK_MS	1000		/* between checks of the token */
/* Another server answers, which has the deadlines above, or is gone. */
#define JOINED_MS	(RESTORE_MS + STILL_MS)
/* Greater ones would overflow, as the catalog's next index is added to it. */
#define INDEX_MAX	((uint64_t)1 << 62)
#define OUT_HIGH	(256u << 10)
#define DIALS_MAX	3		/* for one request */
#define JOIN_PAUSE_MS	100		/* while no server is known */
#define JOIN_PAUSES_MAX	50
#define DIAL_TEXT_MAX	128		/* DIAL has 255 for it */

enum state {
	X_REQUEST, X_JUDGING, X_CONFIRMING, X_DIALLING, X_READING, X_RESTORING,
	X_SENDING, X_DROPPING
};

/* A process that writes an archive.  It can outlive its exchange. */
struct save {
	struct worker		*worker;	/* NULL: the slot is free */
	struct exchange		*x;		/* NULL: the client has gone */
};

struct exchange {
	TAILQ_ENTRY(exchange)	 entry;
	struct exchanges	*all;
	struct stream		*s;
	enum state		 state;
	bool			 eof;		/* the peer will send no more */
	char			 from[ADDR_TEXT_MAX];
	struct peer		*host;
	struct snapshot_request	 req;
	char			*token;		/* if the request has none */
	bool			 admin;		/* root's, without a token */
	char			*author;	/* for the history, or NULL */
	struct rights_wait	*judging;	/* X_JUDGING */
	struct ev_timer		*recheck;	/* of the token, or NULL */
	struct server_call	*confirm;	/* do we lead? */
	uint32_t		 dial;
	unsigned		 ndials, npauses;
	struct ev_timer		*pause;		/* before the next dial */
	struct stream		*there;		/* to the server that has a save */
	struct archive_in	*in;
	size_t			 came;		/* of it, since the deadline */
	struct stream		*archive;	/* X_SENDING: as it is written */
	struct save		*save;		/* until its process ends */
};
TAILQ_HEAD(exchange_list, exchange);

struct exchanges {
	struct ev		*ev;
	struct server		*server;
	struct rights		*rights;	/* NULL: ACLs are off */
	char			*dc;
	struct exchange_env	 env;
	struct exchange_list	 list;
	size_t			 n;
	uint32_t		 last_dial;
	struct relays		*relays;
	struct peers		*hosts;
	struct save		 saves[SAVES_MAX];
};

/* What a client can cause again and again has few lines for each address. */
static void __attribute__((format(printf, 2, 3)))
exchange_log(const struct exchange *x, const char *fmt, ...)
{
	char		text[512];
	uint64_t	hidden;
	va_list		ap;

	if (!peer_take_line(x->host, ev_now(x->all->ev), &hidden))
		return;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (hidden > 0)
		log_info("snapshot: %s: %s (%llu similar messages were not "
		    "logged)", x->from, text, (unsigned long long)hidden);
	else
		log_info("snapshot: %s: %s", x->from, text);
}

static void
exchange_drop(struct exchange *x)
{
	if (x->all->server != NULL)
		server_restore_forget(x->all->server, x);
	if (x->judging != NULL)
		rights_wait_cancel(x->judging);
	if (x->confirm != NULL)
		server_call_cancel(x->confirm);
	ev_timer_free(x->recheck);
	ev_timer_free(x->pause);
	free(x->token);
	stream_free(x->s);
	stream_free(x->there);
	archive_in_free(x->in);
	/* The process ends when it notices that its reader is gone. */
	stream_free(x->archive);
	if (x->save != NULL)
		x->save->x = NULL;
	schema_clear(&snapshot_request_schema, &x->req);
	free(x->author);
	peer_left(x->all->hosts, x->host);
	TAILQ_REMOVE(&x->all->list, x, entry);
	x->all->n--;
	free(x);
}

static size_t
count_state(const struct exchanges *all, enum state a, enum state b)
{
	const struct exchange	*x;
	size_t			 n = 0;

	TAILQ_FOREACH(x, &all->list, entry)
		n += x->state == a || x->state == b;
	return n;
}

/* ---- answers ---- */

static void
put_answer(struct exchange *x, const char *error, const struct query_meta *q)
{
	struct snapshot_response	r = { 0 };
	struct wbuf			w;

	r.error = (char *)(uintptr_t)str_or(error, "");
	if (q != NULL) {
		r.index = q->index;
		r.known_leader = q->known_leader;
		r.last_contact = q->last_contact;
	}
	wb_init(&w, 0);
	schema_encode(&snapshot_response_schema, &r, &w);
	stream_write(x->s, w.p, w.len);
	wb_free(&w);
}

/*
 * Ends an exchange: what is queued is still sent, what still comes is dropped.
 * The exchange may be freed when this returns.
 */
static void
finish(struct exchange *x)
{
	x->state = X_DROPPING;
	if (x->eof) {
		stream_deadline(x->s, STILL_MS);
		stream_finish(x->s);
		x->s = NULL;
		exchange_drop(x);
		return;
	}
	archive_in_free(x->in);
	x->in = NULL;
	stream_deadline(x->s, STILL_MS);
	stream_resume(x->s);
	stream_shutdown(x->s);
}

static void
refuse(struct exchange *x, const char *error)
{
	exchange_log(x, "refused: %s", error);
	put_answer(x, error, NULL);
	finish(x);
}

/* ---- revocation ---- */

/* Returns the denial if the token has lost its permission, or else NULL. */
static const char *
revoked(struct exchange *x)
{
	const struct acl	*acl;
	const char		*why = NULL;

	if (x->recheck == NULL || rights_find(x->all->rights,
	    str_or(x->req.token, ""), &acl, &why) != RIGHTS_KNOWN)
		return why;
	if (!acl_allows(acl, ACL_ACL, MAY_WRITE, ""))
		why = ERR_PERMISSION_DENIED;
	acl_drop(acl);
	return why;
}

/* A restore in the log is not checked, because it replaces the tokens. */
static void
on_recheck(void *arg)
{
	struct exchange	*x = arg;
	const char	*why;

	if ((x->state != X_SENDING && x->state != X_READING) ||
	    (why = revoked(x)) == NULL)
		ev_timer_set(x->recheck, RECHECK_MS);
	else if (x->state == X_READING)
		refuse(x, why);
	else {
		exchange_log(x, "closed: %s", why);
		exchange_drop(x);
	}
}

/* ---- save ---- */

/* The archive has grown. */
static size_t
on_archive(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct exchange	*x = arg;

	stream_write(x->s, p, n);
	stream_deadline(x->s, STILL_MS);
	if (stream_queued(x->s) >= OUT_HIGH)
		stream_pause(s);
	return n;
}

/* The exchange ends when both the archive and its process have ended. */
static void
on_archive_end(struct stream *s, const char *why, void *arg)
{
	struct exchange	*x = arg;

	(void)why;
	stream_free(s);
	x->archive = NULL;
	if (x->save == NULL)
		finish(x);
}

/* An incomplete archive is cut off, so that the client notices the failure. */
static void
on_save_ended(int status, void *arg)
{
	struct save	*save = arg;
	struct exchange	*x = save->x;

	save->worker = NULL;
	if (x == NULL)
		return;
	x->save = NULL;
	if (status != 0) {
		exchange_log(x, "closed: the process that wrote the archive "
		    "failed");
		exchange_drop(x);
	} else if (x->archive == NULL)
		finish(x);
}

static struct save *
free_slot(struct exchanges *all)
{
	size_t	i;

	for (i = 0; i < SAVES_MAX; i++)
		if (all->saves[i].worker == NULL)
			return &all->saves[i];
	return NULL;
}

static const struct stream_ops archive_ops = {
	.data = on_archive, .closed = on_archive_end
};

static void
save(struct exchange *x)
{
	struct exchanges	*all = x->all;
	struct query_meta	 q = { 0 };
	struct save		*slot = free_slot(all);
	int			 fds[2];
	pid_t			 pid;

	if (slot == NULL) {
		refuse(x, "too many snapshots are being saved");
		return;
	}
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) == -1) {
		refuse(x, strerror(errno));
		return;
	}
	pid = server_backup(all->server, fds[1]);
	close(fds[1]);
	if (pid == -1) {
		close(fds[0]);
		refuse(x, "cannot start a process to write the snapshot");
		return;
	}
	slot->worker = worker_watch(all->ev, pid, on_save_ended, slot);
	slot->x = x;
	x->save = slot;
	q.index = server_snapshot_index(all->server);
	exchange_log(x, "saving index %llu", (unsigned long long)q.index);
	server_freshness(all->server, &q);
	put_answer(x, NULL, &q);
	x->state = X_SENDING;
	x->archive = stream_new(all->ev, fds[0], &archive_ops, x);
	stream_deadline(x->s, SAVE_MS);
}

/* ---- restore ---- */

static void
on_restored(const char *error, void *arg)
{
	struct exchange	*x = arg;

	if (error != NULL) {
		refuse(x, error);
		return;
	}
	log_info("snapshot: %s: restored", x->from);
	put_answer(x, NULL, NULL);
	finish(x);
}

static void
restore(struct exchange *x)
{
	struct archive_in	*in = x->in;
	struct archive_meta	 m;
	const uint8_t		*state;
	const char		*denial = revoked(x);
	size_t			 len;
	char			 why[256];

	if (denial != NULL) {
		refuse(x, denial);
		return;
	}
	x->in = NULL;
	if (archive_in_end(in, &m, &state, &len) == -1) {
		refuse(x, archive_in_error(in));
		archive_in_free(in);
		return;
	}
	if (archive_meta_refusal(&m, len, why, sizeof(why)) != NULL)
		refuse(x, why);
	else if (m.index >= INDEX_MAX)
		refuse(x, "failed to restore snapshot: its index is too high");
	else {
		x->state = X_RESTORING;
		stream_deadline(x->s, RESTORE_MS);
		server_restore(x->all->server, &m, state, len, x->author,
		    on_restored, x);
	}
	archive_meta_clear(&m);
	archive_in_free(in);
}

/* ---- the request ---- */

static void
dial(struct exchange *x, const char *address)
{
	struct exchanges	*all = x->all;

	x->dial = EXCHANGE_DIAL | ++all->last_dial;
	x->ndials++;
	x->state = X_DIALLING;
	/* What the client sends from here on is for the other server. */
	stream_pause(x->s);
	stream_deadline(x->s, STILL_MS);
	all->env.dial(x->dial, address, all->env.arg);
}

static void
dial_datacenter(struct exchange *x, const char *dc)
{
	char	 address[DIAL_TEXT_MAX];

	if ((size_t)snprintf(address, sizeof(address), "*%s", dc) >=
	    sizeof(address)) {
		refuse(x, ERR_NO_DC_PATH);
		return;
	}
	dial(x, address);
}

static void
serve_here(struct exchange *x)
{
	if (x->req.op == SNAPSHOT_SAVE) {
		save(x);
		return;
	}
	if (count_state(x->all, X_READING, X_RESTORING) >= RESTORES_MAX) {
		refuse(x, "another snapshot is being restored");
		return;
	}
	x->in = archive_in_new(server_restore_max(x->all->server));
	x->state = X_READING;
	stream_deadline(x->s, STILL_MS);
}

/* Lets the leader answer, which may be this server, unless any server may. */
static void
serve(struct exchange *x)
{
	const struct server	*srv = x->all->server;
	const struct replica	*replica = srv->replica;
	char			 addr[ADDR_TEXT_MAX];
	int			 led = server_leader(srv, addr, sizeof(addr));

	if (led == 1 ||
	    (x->req.allow_stale && replica != NULL && replica_current(replica)))
		serve_here(x);
	else if (led == 0)
		dial(x, addr);
	else if (x->req.allow_stale && x->req.op == SNAPSHOT_SAVE)
		refuse(x, "the server has not caught up with a leader since it "
		    "started, so the backup could lack data; stop its agent, and "
		    "run \"discod -save FILE -data-dir DIR\" there");
	else
		refuse(x, ERR_NO_LEADER);
}

/*
 * An archive has all secrets, so that saving one takes the right to write ACLs,
 * as restoring one does.
 */
static void
judge(void *arg)
{
	struct exchange		*x = arg;
	struct rights		*r = x->all->rights;
	const struct acl	*acl;
	const char		*why = ERR_PERMISSION_DENIED;
	enum rights_found	 found;
	bool			 ok;

	if (x->state == X_JUDGING)
		stream_resume(x->s);
	x->judging = NULL;
	if (r == NULL || !rights_enabled(r)) {
		serve(x);
		return;
	}
	found = rights_find(r, str_or(x->req.token, ""), &acl, &why);
	if (found == RIGHTS_ASKING) {
		x->state = X_JUDGING;
		stream_pause(x->s);
		stream_deadline(x->s, STILL_MS);
		x->judging = rights_wait(r, str_or(x->req.token, ""), judge, x);
		return;
	}
	ok = found == RIGHTS_KNOWN && acl_allows(acl, ACL_ACL, MAY_WRITE, "");
	if (found == RIGHTS_KNOWN) {
		if (!ok)
			rights_log_refusal(r, acl, "snapshot", ACL_ACL,
			    MAY_WRITE, "");
		else if (x->all->server != NULL && x->author == NULL)
			x->author = history_author(x->all->server, acl, NULL);
		acl_drop(acl);
	}
	if (!ok) {
		refuse(x, why);
		return;
	}
	/* A request is authorized again for each dial. */
	if (x->recheck == NULL)
		x->recheck = ev_timer_new(x->all->ev, on_recheck, x);
	ev_timer_set(x->recheck, RECHECK_MS);
	serve(x);
}

static void
on_confirmed(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct exchange	*x = arg;
	struct rights	*r = x->all->rights;

	(void)p;
	(void)len;
	x->confirm = NULL;
	stream_resume(x->s);
	/* A denial also comes from the leader. */
	if (status != CALL_OK && !err_is_denial(error)) {
		refuse(x, str_or(error, ERR_NO_LEADER));
		return;
	}
	/* A server that was starting has loaded root's token by now. */
	if (x->admin && r != NULL && !str_empty(rights_admin_secret(r)))
		str_set(&x->req.token, rights_admin_secret(r));
	judge(x);
}

/*
 * Makes a read that only the leader answers, and that is held while there is
 * none.  A leader that was paused thereby learns that it has been replaced.
 */
static void
confirm(struct exchange *x)
{
	struct dc_request	q = { .datacenter = x->all->dc };
	char			method[] = "Operator.RaftGetConfiguration";
	/* The response is discarded, so the client needs no permission. */
	struct msg_call		mc = { .method = method, .flags = CALL_ADMIN };
	struct wbuf		w;

	x->state = X_CONFIRMING;
	stream_pause(x->s);
	stream_deadline(x->s, STILL_MS);
	wb_init(&w, 0);
	schema_encode(&dc_request_schema, &q, &w);
	x->confirm = server_call(x->all->server, &mc, w.p, w.len,
	    on_confirmed, x);
	wb_free(&w);
}

static void
on_request(struct exchange *x)
{
	const struct snapshot_request	*q = &x->req;
	struct exchanges		*all = x->all;
	char				 text[64];

	/* A request that starts again keeps the token that it has by then. */
	if (!str_empty(q->token))
		x->admin = false;
	else if (x->token != NULL)
		str_set(&x->req.token, x->token);
	if (q->op == SNAPSHOT_RESTORE && q->allow_stale) {
		refuse(x, "stale not allowed for restore");
		return;
	}
	if (q->op != SNAPSHOT_SAVE && q->op != SNAPSHOT_RESTORE) {
		(void)snprintf(text, sizeof(text), "unrecognized snapshot op "
		    "%lld", (long long)q->op);
		refuse(x, text);
		return;
	}
	if (all->server == NULL) {
		dial(x, "*");
		return;
	}
	if (!str_empty(q->datacenter) && strcmp(q->datacenter, all->dc) != 0) {
		dial_datacenter(x, q->datacenter);
		return;
	}
	if (q->allow_stale)
		judge(x);
	else
		confirm(x);
}

/* Reads the request.  Returns its length; 0: more is needed; -1: it is none. */
static ssize_t
read_request(struct exchange *x, const uint8_t *p, size_t n)
{
	struct rbuf	r;
	const char	*why;
	size_t		 len;

	rb_init(&r, p, n);
	mp_skip(&r);
	if (!rb_ok(&r))
		return r.more && n < REQUEST_MAX ? 0 : -1;
	len = n - r.n;
	if (schema_decode_all(&snapshot_request_schema, p, len, &x->req,
	    &why) == -1)
		return -1;
	return (ssize_t)len;
}

/* ---- the connection ---- */

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct exchange	*x = arg;
	ssize_t		 used;

	switch (x->state) {
	case X_REQUEST:
		used = read_request(x, p, n);
		if (used == -1) {
			exchange_log(x, "closed: malformed request");
			exchange_drop(x);
			return n;
		}
		if (used > 0) {
			stream_limit(s, 0);
			on_request(x);
		}
		return (size_t)used;
	case X_READING:
		if ((x->came += n) >= STILL_BYTES) {
			x->came = 0;
			stream_deadline(s, STILL_MS);
		}
		if (archive_in_feed(x->in, p, n) == -1)
			refuse(x, archive_in_error(x->in));
		return n;
	case X_JUDGING:
	case X_CONFIRMING:
	case X_DIALLING:
		return 0;	/* it is paused */
	case X_RESTORING:
	case X_SENDING:
	case X_DROPPING:
		break;
	}
	return n;
}

static void
on_drained(struct stream *s, void *arg)
{
	struct exchange	*x = arg;

	(void)s;
	if (x->archive != NULL)
		stream_resume(x->archive);
}

static void
on_eof(struct stream *s, void *arg)
{
	struct exchange	*x = arg;

	(void)s;
	x->eof = true;
	if (x->state == X_READING)
		restore(x);
	else if (x->state == X_REQUEST)
		exchange_drop(x);
	else if (x->state == X_DROPPING) {
		/* Neither side will send more. */
		stream_finish(x->s);
		x->s = NULL;
		exchange_drop(x);
	}
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct exchange	*x = arg;

	(void)s;
	if (x->state != X_DROPPING)
		exchange_log(x, "closed: %s", str_or(why, "EOF"));
	exchange_drop(x);
}

static const struct stream_ops stream_ops = {
	.data = on_data, .drained = on_drained, .closed = on_closed
};

void
exchanges_set_rights(struct exchanges *all, struct rights *rights)
{
	all->rights = rights;
}

void
exchanges_serve(struct exchanges *all, int fd, const char *from,
    const char *token, bool admin)
{
	struct sockaddr_storage	 addr;
	struct exchange		*x = xcalloc(1, sizeof(*x));
	bool			 remote = addr_parse(from, 0, &addr) == 0;

	/* This node's API speaks for many. */
	if (!remote)
		memset(&addr, 0, sizeof(addr));
	x->all = all;
	str_set(&x->token, token);
	x->admin = admin;
	(void)snprintf(x->from, sizeof(x->from), "%s", from);
	x->host = peer_came(all->hosts, &addr);
	TAILQ_INSERT_TAIL(&all->list, x, entry);
	all->n++;
	x->s = stream_new(all->ev, fd, &stream_ops, x);
	if (all->n + relays_count(all->relays) > EXCHANGES_MAX || (remote &&
	    peers_conns(all->hosts, &addr) > EXCHANGES_PER_HOST)) {
		exchange_log(x, "closed: too many concurrent connections");
		exchange_drop(x);
		return;
	}
	stream_on_eof(x->s, on_eof);
	stream_limit(x->s, REQUEST_MAX);
	stream_deadline(x->s, REQUEST_MS);
}

static void
on_pause_end(void *arg)
{
	struct exchange	*x = arg;

	if (x->state == X_DIALLING)
		dial(x, "*");
}

/* Waits for a client to join.  Returns false once it has waited long enough. */
static bool
await_server(struct exchange *x)
{
	if (x->all->server != NULL || x->npauses++ >= JOIN_PAUSES_MAX)
		return false;
	if (x->pause == NULL)
		x->pause = ev_timer_new(x->all->ev, on_pause_end, x);
	ev_timer_set(x->pause, JOIN_PAUSE_MS);
	x->ndials--;
	return true;
}

/* Nothing has happened on the other server, so another one may be tried. */
static void
dial_again(struct exchange *x, const char *why)
{
	stream_free(x->there);
	x->there = NULL;
	if (x->ndials >= DIALS_MAX) {
		refuse(x, why);
		return;
	}
	stream_resume(x->s);
	on_request(x);
}

/* Leaves the rest of the exchange to the client and the other server. */
static void
join_server(struct exchange *x)
{
	(void)relay_join(x->all->relays, x->there, x->s);
	x->there = x->s = NULL;
	exchange_drop(x);
}

static size_t
on_server_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct exchange	*x = arg;

	(void)s;
	stream_write(x->s, p, n);
	join_server(x);
	return n;
}

static void
on_server_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	dial_again(arg, str_or(why, ERR_EOF));
}

static const struct stream_ops server_ops = {
	.data = on_server_data, .closed = on_server_closed
};

void
exchanges_dialed(struct exchanges *all, uint32_t id, int fd, const char *why)
{
	struct exchange	*x;
	struct wbuf	 w;

	TAILQ_FOREACH(x, &all->list, entry)
		if (x->state == X_DIALLING && x->dial == id)
			break;
	if (x == NULL) {
		if (fd != -1)
			close(fd);
		return;
	}
	if (fd == -1) {
		if (!err_is_no_servers(why) || !await_server(x))
			dial_again(x, why);
		return;
	}
	x->there = stream_new(all->ev, fd, &server_ops, x);
	wb_init(&w, 0);
	schema_encode(&snapshot_request_schema, &x->req, &w);
	stream_write(x->there, w.p, w.len);
	wb_free(&w);
	if (x->req.op != SNAPSHOT_SAVE) {
		join_server(x);
		return;
	}
	/* A Consul follower forwards the request only once it has ended. */
	stream_shutdown(x->there);
	stream_deadline(x->s, JOINED_MS);
}

void
exchanges_dials_lost(struct exchanges *all)
{
	struct exchange	*x, *next;

	TAILQ_FOREACH_SAFE(x, &all->list, entry, next)
		if (x->state == X_DIALLING && x->there == NULL)
			refuse(x, "rpc error: the connection was lost");
}

struct exchanges *
exchanges_new(struct ev *ev, struct server *server, const char *datacenter,
    const struct exchange_env *env)
{
	struct exchanges	*all = xcalloc(1, sizeof(*all));

	all->ev = ev;
	all->server = server;
	all->dc = xstrdup(datacenter);
	all->env = *env;
	TAILQ_INIT(&all->list);
	all->relays = relays_new(ev, JOINED_MS, false);
	all->hosts = peers_new(0);
	return all;
}

void
exchanges_free(struct exchanges *all)
{
	size_t	i;

	if (all == NULL)
		return;
	while (!TAILQ_EMPTY(&all->list))
		exchange_drop(TAILQ_FIRST(&all->list));
	relays_free(all->relays);
	peers_free(all->hosts);
	for (i = 0; i < SAVES_MAX; i++)
		worker_forget(all->saves[i].worker);
	free(all->dc);
	free(all);
}

size_t
exchanges_count(const struct exchanges *all)
{
	return all->n;
}
