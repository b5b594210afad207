/*
 * The reasons for which an agent leaves the cluster.  IMSG_LEAVE has one as its
 * ID.
 */
#ifndef COMMON_PRIVSEP_LEAVE_CAUSE_H
#define COMMON_PRIVSEP_LEAVE_CAUSE_H

enum leave_cause {
	LEAVE_PLAIN,
	LEAVE_REQUESTED,	/* by "discoctl leave" or the API */
	LEAVE_STOPPED		/* The node stays in the catalog. */
};

#endif
