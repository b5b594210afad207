/*
 * dnsd as a whole: its parts and how they are wired (dnsd.c), and its messages
 * from and to the other processes (dnsd_imsg.c).
 */
#ifndef DNSD_DNSD_H
#define DNSD_DNSD_H

#include "common/privsep/child.h"
#include "common/privsep/loop_report.h"
#include "dnsd/answer.h"
#include "dnsd/explain.h"
#include "dnsd/hints.h"
#include "dnsd/keep.h"
#include "dnsd/prober.h"
#include "dnsd/resolve.h"
#include "dnsd/serve.h"
#include "dnsd/tcp.h"
#include "dnsd/udp.h"
#include "dnsd/xfr.h"

struct dnsd {
	struct child		*child;
	struct ev		*ev;
	struct conf_agent	 agent;		/* as configured */
	struct conf_dns		 dns;
	struct answer_conf	 conf;		/* as answers need it */
	struct hint_table	 hints;
	struct prober		*prober;
	struct nets		 recurse;	/* recursion_acl */
	struct nets		 own;		/* where we listen */
	struct serve		*serve;
	struct udp		*udp;
	struct tcp		*tcp;
	struct resolver		*resolver;
	struct xfr		*xfr;
	struct explainer	*explainer;
	struct keep		*keep;		/* NULL: nowhere to write */
	struct ev_timer		*tick;
	bool			 conf_changed;	/* since the last conf_done() */
	bool			 catalog_gone;	/* logged already */
	uint64_t		 tick_ms;	/* what the timer was set to */
	uint64_t		 evictions;	/* reported to catalogd */
	struct limit_peak	 instances;	/* of one view */
	uint64_t		 full_warn_ms;	/* the next warning */
	uint64_t		 generation[PROC_MAX];	/* of each link */
	/* workers.c */
	unsigned		 worker;	/* our number; 0: the first */
	uint32_t		 serial;	/* the zone's, as the first worker
						   says; 0: not known yet */
	struct ipc		*others[DNS_WORKERS_MAX]; /* set in the first */
};

/* dnsd_imsg.c */
void dnsd_link(struct child *, enum proc, struct ipc *, void *);
void dnsd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *);
struct view *dnsd_view(const struct msg_view *, void *dnsd);
void dnsd_watch(enum view_kind, const char *name, void *);
void dnsd_unwatch(enum view_kind, const char *name, void *);
/* Gives catalogd the last view of a name back.  False: none was kept. */
bool dnsd_send_last(enum view_kind, const char *name, void *);
void dnsd_unanswered(void *);
verdict_fn dnsd_verdict;
/* Reports new evictions to catalogd, and now and then in the log. */
void dnsd_evictions(struct dnsd *);
/* workers.c; after d->tcp was made. */
void dnsd_workers_init(struct dnsd *);
/* Passes a query by UDP to the first worker, if it is for that one. */
bool dnsd_pass(struct dnsd *, const struct origin *, const uint8_t *, size_t);
void dnsd_committed(uint32_t serial, void *);
void dnsd_worker_link(struct dnsd *, struct ipc *);
void dnsd_worker_msg(struct dnsd *, const struct imsg *);
/* dnsd_probes.c; after dnsd_workers_init(). */
void dnsd_probes_init(struct dnsd *, uint64_t seed);
void dnsd_probes_link(struct dnsd *, enum proc peer, struct ipc *);
void dnsd_probes_msg(struct dnsd *, const struct imsg *);
/* dnsd.c: sets the timer for names_tick(), unless it is set for earlier. */
void dnsd_arm(struct dnsd *);
/* Builds the zone again.  Transfers in progress end, and no history is kept. */
void dnsd_reset_zone(struct dnsd *);

#endif
