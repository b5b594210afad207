/*
 * The report of "health": the requests, and the rows that result from them.
 */
#ifndef DISCOCTL_CMD_HEALTH_REPORT_H
#define DISCOCTL_CMD_HEALTH_REPORT_H

#include "discoctl/lib/healthy.h"

/* An instance, or a check of a node.  The JSON values belong to the report. */
struct health_row {
	const struct json	*node;
	const struct json	*service;	/* NULL if only a check is known */
	const char		*service_name;	/* empty for a check of a node */
	const char		*node_name, *id;
	size_t			 healthy, total;	/* of its service */
	enum healthy_state	 state;
	/* The service has left with this host, on request if it is removed. */
	bool			 departed, removed;
	int64_t			 since;		/* see since.h */
	char			*reason;
};

struct health_request {
	struct healthy_query	 query;	/* Without a service: all failures. */
	uint64_t		 min;
	const char		*what;	/* for errors, as in request() */
	bool			 hints;	/* The hint "down" counts as critical. */
	/* With an index, the first read waits up to wait_ns for a change. */
	unsigned long long	 index;
	int64_t			 wait_ns;
};

struct health_report {
	struct {
		struct health_row	*item;
		size_t			 n;
		bool			 set;
	}			 rows;		/* in the order of the output */
	struct {
		struct answer		*item;
		size_t			 n;
		bool			 set;
	}			 responses;
	struct healthy_count	 count;	/* An overview has only doubts. */
	size_t			 critical;	/* rows of an overview */
	/* Its services that maintenance leaves without a healthy instance. */
	size_t			 drained;
	enum healthy_verdict	 verdict;
	bool			 unwatched;	/* A change may not end a read. */
	unsigned long long	 index;
	bool			 refused;	/* A retry would fail too. */
};

/* Returns -1 if a request failed.  The caller clears the report in any case. */
int health_report_fetch(struct ctl *, const struct health_request *,
    struct health_report *);
void health_report_clear(struct health_report *);

#endif
