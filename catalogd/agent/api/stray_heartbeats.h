/*
 * Stray heartbeats, which other hosts send for checks that this agent lacks.  A
 * load balancer causes them, unless enable_shared_registrations is set.
 */
#ifndef CATALOGD_AGENT_API_STRAY_HEARTBEATS_H
#define CATALOGD_AGENT_API_STRAY_HEARTBEATS_H

#include <stdint.h>

struct api_request;

/* A series of them without a long pause.  It starts as zeros. */
struct stray_heartbeats {
	uint64_t	count, first_ms, last_ms;
};

/* Counts the heartbeat if it is stray.  A series of them sets a condition. */
void stray_heartbeats_note(const struct api_request *, const char *check_id);

#endif
