/*
 * A stub resolver for one name server, which queries as the C library does: it
 * uses no EDNS, and trusts the addresses that come with a CNAME.  libunbound
 * can do neither, so it misses hosts that every other program finds.
 */
#ifndef DNSD_RESOLVER_STUB_H
#define DNSD_RESOLVER_STUB_H

#include <stddef.h>
#include <sys/socket.h>

#include "common/net/ev.h"

/* A daemon often repeats a lookup because the last address has failed. */
#define STUB_TTL_MAX_S	10

struct stub_conf {
	uint64_t	resend_ms;	/* between two datagrams of a query */
	uint64_t	timeout_ms;	/* for the whole query */
	unsigned	sends;		/* at most, of one query */
	bool		tcp;		/* do not use UDP */
};

enum stub_result {
	STUB_ANSWERED,		/* also with NXDOMAIN or without records */
	STUB_FAILED,		/* the server reported an error */
	STUB_UNREACHABLE,	/* its host or port cannot be reached */
	STUB_TIMED_OUT
};

/* The packet is borrowed, and is NULL unless the result is STUB_ANSWERED. */
typedef void stub_fn(enum stub_result, const uint8_t *packet, size_t len,
    void *arg);

struct stub;

/* zone is the interface of a link-local server, or "".  It is copied. */
struct stub *stub_new(struct ev *, const struct sockaddr_storage *server,
    const char *zone, const struct stub_conf *);
/* Drops the open queries without calling back.  NULL is fine. */
void stub_free(struct stub *);
/*
 * Calls fn once.  It does so before it returns if the answer is cached or the
 * query cannot be sent.
 */
void stub_query(struct stub *, const char *name, uint16_t type, stub_fn *fn,
    void *arg);

#endif
