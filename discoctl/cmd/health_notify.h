/*
 * The notifications of "health -follow": a line on standard output, and a run
 * of the user's command.
 *
 * Changes wait in a bounded queue until the command succeeds.  Those of one
 * service keep their order, and a failure does not hold back other services.
 */
#ifndef DISCOCTL_CMD_HEALTH_NOTIFY_H
#define DISCOCTL_CMD_HEALTH_NOTIFY_H

#include <bsd/sys/queue.h>

#include "discoctl/lib/healthy.h"

struct health_change {
	const char		*service;	/* empty for an outage */
	enum healthy_verdict	 verdict;
	size_t			 healthy, total;
	const char		*node, *reason;	/* can be NULL */
	int64_t			 lasted_ns;	/* of the failure that has ended */
};

struct health_notifier {
	char			**command;	/* or NULL */
	bool			 json;		/* the format of the lines */
	TAILQ_HEAD(notice_queue, notice) queue;
	size_t			 queued;
	unsigned		 failures;	/* of the command, in a row */
	uint64_t		 retry_ns;	/* by ev_hrtime() */
};

/* The command is borrowed. */
void health_notifier_init(struct health_notifier *, char **command, bool json);
void health_notifier_clear(struct health_notifier *);
/* Prints the change, and queues it for the command. */
void health_notify(struct health_notifier *, const struct health_change *);
/*
 * Runs the command for the next change, if a run is due.  Returns false
 * otherwise.  SIGPIPE must be ignored.
 */
bool health_notify_next(struct health_notifier *);

#endif
