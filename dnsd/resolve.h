/*
 * The resolver: host names for the other daemons (RESOLVE), and names outside
 * the catalog for clients when recursors or recursion are configured.
 */
#ifndef DNSD_RESOLVE_H
#define DNSD_RESOLVE_H

#include "common/net/ev.h"
#include "common/base/hosts.h"
#include "common/types/msg.h"
#include "dnsd/answer.h"
#include "dnsd/names.h"

#define RESOLVE_ADDRS_MAX 32	/* of one name */
#define FORWARD_MAX 256		/* clients' questions open at once */

struct loop_report;
struct resolver;
struct serve;
/* arg is passed to an unanswered_fn. */
struct resolver *resolver_new(struct ev *, void *arg);
void resolver_free(struct resolver *);
/* Reads the host's files.  Call it before the sandbox closes. */
void resolver_load_files(struct resolver *);
/* The file as it is now; the descriptor stays the caller's. */
void resolver_file(struct resolver *, enum host_file, int fd);
/* Lookups go to the recursors ("10.0.0.53", "10.0.0.53:53", "[::1]:53"), and
 * then to the servers in resolv.conf. */
void resolver_conf(struct resolver *, const struct answer_conf *,
    const struct conf_dns *);

/* Has lookups in the agent's domain also query the catalog. */
void resolver_use_own(struct resolver *, struct serve *);
/* Takes the answer to such a query, whose origin is INTERNAL_RESOLVE. */
void resolver_own_answer(struct resolver *, uint64_t id, const uint8_t *,
    size_t len);

/* Comes exactly once, perhaps from within resolve_name(). */
typedef void resolve_fn(const struct msg_resolved *, void *arg);
/*
 * The catalog comes before the name servers, except for a join: an agent that
 * must join has a catalog that is outdated, or lists only itself.
 */
void resolve_name(struct resolver *, const char *name, bool for_join,
    resolve_fn *, void *arg);

/* The answer to a client; n 0: none.  Never from within resolve_forward(). */
typedef void forward_fn(const struct origin *, uint8_t *, size_t n,
    void *arg);
/* -1: too many are open. */
int resolve_forward(struct resolver *, const struct origin *, const uint8_t *q,
    size_t len, forward_fn *, void *arg);

/*
 * Clients' questions in a row, up to 255, that nobody answered who was asked for
 * them; fn is called whenever that changes.
 */
uint8_t resolver_unanswered(const struct resolver *);
typedef void unanswered_fn(void *arg);
void resolver_on_unanswered(struct resolver *, unanswered_fn *);
/* Adds the use of HOST_LOOKUPS_MAX and FORWARD_MAX to the report. */
void resolver_report(const struct resolver *, struct loop_report *);

/*
 * Pure: a client's answer out of the recursor's packet; its length, or 0 when
 * the packet is none.  proved: DNSSEC says so.  out has room for DNS_TCP_MAX.
 */
size_t forward_answer(const uint8_t *q, size_t qlen, bool udp, bool proved,
    const uint8_t *packet, size_t len, uint8_t *out);

#endif
