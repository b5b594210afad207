/*
 * Keeps the views that dnsd answers from current: follows a service with a list
 * and any other name with a query, and sends each change to dnsd.  If dnsd has
 * several processes, a name is followed once for all of them.
 *
 * Pure but for struct views_ops; times are monotonic milliseconds.
 */
#ifndef CATALOGD_VIEWS_H
#define CATALOGD_VIEWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/agent/mirror/list.h"
#include "catalogd/agent/views/health.h"
#include "catalogd/agent/views/views_build.h"
#include "common/privsep/call.h"
#include "common/base/util.h"

struct views;

/* What the servers last reported about a token. */
enum token_state { TOKEN_VALID, TOKEN_DENIED, TOKEN_UNCONFIRMED };
/* Lends the permissions of a valid token.  A NULL token is the one of DNS. */
typedef enum token_state views_token_fn(const char *token, const struct acl **,
    void *arg);

struct views_ops {
	/*
	 * Starts a call and returns its handle, as route_call() does.  The
	 * callback never comes from within.
	 */
	void	*(*call)(const char *method, struct schema *, const void *body,
		    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
	void	(*cancel)(void *call, void *route);
	void	*route;
	/* Sends a view to the workers whose bits are set. */
	void	(*send)(const struct msg_view *, uint64_t workers, void *arg);
	uint64_t (*now)(void *arg);
	/* Asks for a call of views_run(). */
	void	(*changed)(void *arg);
	void	*arg;
	const char *node;	/* this node's name; copied */
	overlay_member_fn *member;
	overlay_may_fn *may;
	/* Finds out what a token may, for a time when no server can say. */
	void	(*learn)(const char *token, void *arg);
	views_token_fn *token;
	/* A server of this datacenter does not know the token. */
	void	(*not_found)(const char *token, void *arg);
	/* Asks a worker to evict views until it watches at most n names. */
	void	(*trim)(unsigned worker, size_t n, void *arg);
	/* The functions of list.h.  follow() adds the token of DNS. */
	struct list_reader *(*follow)(const struct list_query *,
		    const struct list_ops *, void *reader_arg, void *arg);
	void	(*unfollow)(struct list_reader *);
	void	(*refresh)(struct list_reader *);
	void	(*each_row)(const struct list_reader *, list_row_fn *, void *);
};

/* max is as for views_limit(). */
struct views *views_new(const struct views_ops *, const char *datacenter,
    size_t max, uint64_t seed);
void views_free(struct views *);
/*
 * Sets the number of names that are followed at once, apart from lookups in
 * progress.  Each is an open call for most of its time.  Only dnsd knows which
 * views are in use, so each worker evicts its own.  If several workers exceed
 * the limit together, views_run() asks them to evict more.
 */
void views_limit(struct views *, size_t max);
/* Whether names of other datacenters get WAN addresses. */
void views_translate(struct views *, bool);
/* Whether views include the metadata of services. */
void views_with_meta(struct views *, bool);
/*
 * worker: which dnsd, below DNS_WORKERS_MAX.
 * dc: NULL or "" is our own.  Another's views are followed in the same way,
 * by calls that the servers pass on; it has no reverse views.
 */
void views_watch(struct views *, unsigned worker, enum view_kind,
    const char *name, const char *dc);
void views_unwatch(struct views *, unsigned worker, enum view_kind,
    const char *name, const char *dc);
void views_forget(struct views *, unsigned worker);	/* the worker is gone */
/* Servers may be there again: retries at once what has failed. */
void views_retry(struct views *);
/* No server is left: does not wait until each connection shows it. */
void views_lost(struct views *);
/* The permissions of DNS have changed: drops all data and fetches it again. */
void views_refetch(struct views *);
/*
 * The servers have no leader: what they say is the last view, to be corrected,
 * until there is one again.
 */
void views_frozen(struct views *, bool);
/*
 * No server responds.  If the views are frozen, they do not wait for their own
 * queries to fail, which can take a minute while packets are dropped.
 */
void views_unreachable(struct views *);
/*
 * While no server responds, a worker that waits for a name gets the error or
 * what agents know.  The views that it has are not affected.
 */
void views_silent(struct views *, bool);
/*
 * What a worker had before it was told of an error, or when it was asked, or
 * when it has waited too long for the first response of a server.
 */
void views_last(struct views *, unsigned worker, const struct msg_view *);
/* ops.member() says something else now. */
void views_members(struct views *);
/* What an agent says of its services: said.h. */
void views_said(struct views *, const struct msg_notes *);
/* All others say it again between these; who does not says nothing. */
void views_said_begin(struct views *);
void views_said_end(struct views *);
/* The name of each service that an agent has said. */
void views_said_names(const struct views *, said_name_fn *, void *arg);
/*
 * While no server leads: the view of each service of ours that DNS has here, and
 * of each that agents have said.  The caller leaves out what may not be read.
 */
void views_known(struct views *, void (*)(const struct msg_view *, void *arg),
    void *arg);
/*
 * For users of the API (health.h): what a server has answered, and without one
 * what holds as far as agents know, if it is not older than max_ms.  led: a server
 * with a leader has answered.
 */
void views_answered(struct views *, const struct service_request *, bool led,
    const uint8_t *body, size_t len);
enum health_found views_last_answer(struct views *,
    const struct service_request *, bool led, uint64_t max_ms,
    struct wbuf *body);
/* The servers have denied a request: drops the answers cached for its token. */
void views_denied(struct views *, const struct service_request *,
    const char *error);
/* As health_prune(). */
void views_prune_answers(struct views *, uint64_t max_ms, health_token_fn *,
    void *arg);
/* As health_recovering(). */
bool views_recovering(const struct views *);
/* As health_doubts_index(). */
bool views_doubt_index(struct views *, const struct service_request *);
/*
 * Reports that the servers authenticate registrations, with ACLs or only with
 * TLS.  That limits gossip from now on; see overlay.h.
 */
void views_guard(struct views *, bool acls);
/* Are views corrected by what agents know? */
void views_correct(struct views *, bool);
/*
 * Starts the calls that are due.  Returns when the next are; UINT64_MAX: none.
 */
uint64_t views_run(struct views *, uint64_t now);
size_t views_count(const struct views *);
/* Names whose last answer still serves though the servers give none any more. */
size_t views_stale(struct views *);

#endif
