/*
 * The counters of a sidecar's connections, by destination and by caller.  Only
 * the files of the proxy engine use this header.
 */
#ifndef COMMON_PROXY_TRAFFIC_H
#define COMMON_PROXY_TRAFFIC_H

#include "common/proxy/engine_int.h"

/*
 * A cluster is Envoy's term for a destination: an upstream, or the application.
 * It lasts while a listener or a connection of its sidecar refers to it.
 */
struct traffic_cluster {
	LIST_ENTRY(traffic_cluster) entry;
	char		*name;		/* empty for the application */
	char		*datacenter;	/* empty for this one */
	size_t		 refs;
	uint64_t	 attempts;	/* that have succeeded or failed */
	uint64_t	 failures, open;
	uint64_t	 admitted;	/* open, or still connecting */
	uint64_t	 none_healthy;	/* connections without an attempt */
	uint64_t	 received, sent;	/* bytes */

	/* traffic_count_members() sets these. */
	uint64_t	 healthy, members;
	bool		 has_members;	/* The unhealthy ones are known. */
};

enum caller_outcome { CALLER_CONNECTED, CALLER_DENIED, CALLER_FAILED };

/* Finds or creates a cluster.  Both names may be NULL. */
struct traffic_cluster *traffic_cluster_ref(struct engine_sidecar *,
    const char *name, const char *datacenter);
/* Accepts NULL. */
void traffic_cluster_unref(struct traffic_cluster *);
/* Updates the numbers of instances in the sidecar's clusters. */
void traffic_count_members(struct engine_sidecar *);

/* Counts a connection that has just got its relay.  The listener may be NULL. */
void traffic_begin(struct engine_conn *, const struct engine_listener *);
/* Call this for every connection, after its relay is gone. */
void traffic_end(struct engine_conn *);

/*
 * Counts an inbound connection for its caller.  The error is NULL after a
 * success.  It must name no node, because it is shown to readers of the caller.
 */
void traffic_count_caller(struct engine_conn *, enum caller_outcome,
    const char *error);

#endif
