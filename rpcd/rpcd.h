/*
 * rpcd as a whole: what its files share.
 */
#ifndef RPCD_RPCD_H
#define RPCD_RPCD_H

#include "common/privsep/call.h"
#include "common/privsep/child.h"
#include "rpcd/enroll.h"
#include "rpcd/forward.h"
#include "rpcd/hand.h"
#include "rpcd/home_probe.h"
#include "rpcd/pool.h"
#include "rpcd/probes.h"
#include "rpcd/reach.h"
#include "rpcd/rebalance.h"
#include "rpcd/roots.h"
#include "rpcd/serve.h"
#include "rpcd/servers.h"
#include "rpcd/silence.h"
#include "rpcd/tls.h"

#define RPCD_LISTEN_MAX	4

struct rpcd {
	struct child		*child;
	struct conf_agent	 agent;
	struct conf_rpc		 conf;
	int			 listen[RPCD_LISTEN_MAX];
	size_t			 nlisten;
	struct rpc_tls		 tls;
	struct enroll		*enroll;	/* NULL: certificates are
						   discod's alone */
	bool			 refused;	/* discod will send STOP */
	struct servers		*servers;
	struct known		*known;
	struct pool		*pool;
	struct forward		*forward;
	struct probes		*probes;
	struct reach		*reach;
	struct rebalance	*rebalance;	/* on clients alone */
	struct silence		*silence;	/* NULL on a server */
	struct home_probe	*home_probe;	/* NULL on a server */
	struct calls		*calls;		/* to catalogd */
	struct roots		*roots;		/* NULL: Connect's CA counts for
						   nothing here */
	struct serve		*serve;
	struct hand		*hand;
};

/* Messages of gossipd and catalogd. */
void rpcd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *arg);
void rpcd_link(struct child *, enum proc, struct ipc *, void *arg);
/* Moves calls and streams away from the servers that have a better one. */
void rpcd_fail_over(void *rpcd);
/* Reports to catalogd whether the servers are silent. */
silence_fn rpcd_send_silence;
/* Reports the result of a probe to gossipd. */
home_found_fn rpcd_send_home_found;
/* Answers a call of catalogd: a forward_answer_fn. */
void rpcd_answer(uint32_t id, enum call_status, const char *error,
    const uint8_t *body, size_t len, void *arg);

#endif
