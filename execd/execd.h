/*
 * execd as a whole: what its files share.
 */
#ifndef EXECD_EXECD_H
#define EXECD_EXECD_H

#include <bsd/sys/queue.h>

#include "common/privsep/child.h"
#include "execd/run.h"
#include "execd/watches.h"

struct order;
TAILQ_HEAD(orders, order);

struct execd {
	struct child		*child;
	struct conf_exec	 conf;
	bool			 unconfined;	/* confine_scripts is false. */
	int			 agent_fd;	/* SOCK_WATCHES */
	struct runs		*runs;
	struct watches		*watches;
	struct orders		 orders;	/* commands of other daemons */
};

void execd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *arg);
void execd_link(struct child *, enum proc, struct ipc *, void *arg);
/* Ends all commands, without answers. */
void execd_cancel_all(struct execd *);

#endif
