/*
 * Creation and wiring of apid's modules.
 *
 * apid translates HTTP requests into calls to the other daemons.  Each folder
 * uses only those listed below it, and http/ does not use metrics/:
 *
 *	.		main, the route table, the web UI, push telemetry
 *	v1/		one handler for each endpoint: v1/handlers.h
 *	grpc/		the gRPC ports and their three methods
 *	rpc/		calls to the other daemons, and caches: rpc/call.h
 *	http/		the HTTP server: http/request.h
 *	metrics/	counters and statsd output
 */
#ifndef APID_SETUP_H
#define APID_SETUP_H

#include "apid/http/context.h"

/* Creates all modules in a zeroed context.  They live until the exit. */
void apid_setup(struct apid *, struct ev *);

#endif
