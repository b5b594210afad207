/*
 * The kinds of checks, a row each.  A new one is a row here, its field in
 * CHECK_DEF_FIELDS (common/types/conf.h) and, when checkd runs it, NAME_kind
 * in checkd/.
 *
 *	id, name	the name is what the API shows as Type
 *	where		it runs: CHECKD, EXECD and DOCKD run it at each
 *			interval, which it must have; CATALOGD waits or looks
 *	timeout		seconds, unless the definition says
 *	shareable	YES if a server can run it for a shared registration.
 *			The catalog's check_definition must have its field.
 *	fast		YES if it runs when its port closes or opens
 *	given		whether the definition *d is one
 *	target		what checkd is to look at
 *	tls		whether it is to speak TLS to it
 *
 * Of a definition that is several the first counts, as with Consul.
 */
#ifndef COMMON_MODEL_CHECK_KIND_H
#define COMMON_MODEL_CHECK_KIND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/types/conf.h"
#include "common/types/msg.h"

#define CHECK_KINDS(K)							\
	K(HTTP, http, CHECKD, 10, YES, YES, TEXT(http), d->http, false)	\
	K(TTL, ttl, CATALOGD, 0, YES, NO, d->ttl > 0, NULL, false)	\
	K(TCP, tcp, CHECKD, 10, YES, YES, TEXT(tcp), d->tcp,		\
	    d->tcp_use_tls)						\
	K(UDP, udp, CHECKD, 10, YES, NO, TEXT(udp), d->udp, false)	\
	K(DNS, dns, CHECKD, 10, NO, NO, TEXT(dns), d->dns, false)	\
	K(GRPC, grpc, CHECKD, 10, YES, YES, TEXT(grpc), d->grpc,	\
	    d->grpc_use_tls)						\
	K(H2PING, h2ping, CHECKD, 10, YES, YES, TEXT(h2ping),		\
	    d->h2ping, d->h2ping_use_tls)				\
	/* Only catalogd/agent/external/ makes this kind. */			\
	K(PING, ping, CHECKD, 5, NO, NO, false, NULL, false)		\
	K(ALIAS, alias, CATALOGD, 0, NO, NO, TEXT(alias_service) ||	\
	    TEXT(alias_node), NULL, false)				\
	K(DOCKER, docker, DOCKD, 30, NO, NO,				\
	    TEXT(docker_container_id) && d->args.n > 0,			\
	    d->docker_container_id, false)				\
	K(SCRIPT, script, EXECD, 30, NO, NO, d->args.n > 0, NULL, false)

#define CHECK_KIND_ID(id, ...) CHECK_##id,
enum check_kind {
	CHECK_NONE,		/* nothing runs it: maintenance */
	CHECK_KINDS(CHECK_KIND_ID)
	CHECK_KIND_MAX
};

#define CHECK_OUTPUT_MAX	4096
/* No setting raises it above half of a message between daemons. */
#define CHECK_OUTPUT_LIMIT	(512u << 10)
#define CHECK_REASON_MAX	200

enum check_kind check_def_kind(const struct check_def *);
/* "ttl", "http", ... as the API shows it; "" when there is none. */
const char *check_def_type(const struct check_def *);
/* Returns the type of a test that it defines but does not run, or NULL. */
const char *check_def_ignored_type(const struct check_def *);
/* Does it name anything that is run at intervals? */
bool check_def_timed(const struct check_def *);
/* Is its follow_redirects true, false or not there? */
bool check_def_follow_valid(const struct check_def *);
/* Is it run at intervals? */
bool check_kind_probed(enum check_kind);
/* Does it run when its port closes or opens? */
bool check_kind_fast(enum check_kind);
/* Is it a check, and can a server run every kind that it names? */
bool check_def_shareable(const struct check_def *);
/* Returns its target for this kind, which is borrowed and may be NULL. */
const char *check_def_target(const struct check_def *, enum check_kind);

/* How much of an output a line of the log has: its first line, or less. */
int check_reason_len(const char *output);

/*
 * These return the output of a TTL check after a heartbeat, and after its
 * expiry.  The caller frees it.  A limit of 0 means that it is not set.
 */
char *check_ttl_output(const char *output, uint64_t agent_max,
    uint64_t check_max);
char *check_expired_output(const char *last_output);

/* What checkd is to run: a check that stands at `status` now.  output_max: the
 * agent's, 0 for the default.  out is the caller's to clear. */
void check_def_msg(const struct check_def *, const char *id,
    const char *status, uint64_t output_max, struct msg_check *out);

#endif
