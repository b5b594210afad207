/*
 * DNS over TCP (RFC 7766): pipelined queries, answers in any order, idle
 * connections closed.  Connections and queued answers are bounded, for each
 * client and for all.
 */
#ifndef DNSD_TCP_H
#define DNSD_TCP_H

#include "common/net/ev.h"
#include "dnsd/names.h"

#define TCP_CONNS_MAX 1024	/* then the longest idle one is closed */
#define TCP_PER_ADDR_MAX 128	/* from one address; the same */
#define TCP_QUERY_MAX 4096	/* a longer query closes the connection */
#define TCP_IDLE_MS 10000	/* between two queries, or within one */
#define TCP_LATER_MAX 64	/* unanswered queries of one connection */
#define TCP_QUEUE_MAX (128 * 1024) /* answers that a client has not read */
#define TCP_QUEUE_ALL (16 * 1024 * 1024) /* the same of all clients */

/*
 * Answers a query into out.  The length, or 0; *later: tcp_reply() will follow.
 */
typedef size_t tcp_query_fn(const struct origin *, const uint8_t *, size_t,
    uint8_t *out, bool *later, void *arg);

/* The client has read what tcp_send() queued, or the connection is closed. */
typedef void tcp_stream_fn(const struct origin *, bool closed, void *arg);

/* Must another worker answer this query, and have the connection? */
typedef bool tcp_elsewhere_fn(const uint8_t *, size_t, void *arg);
/*
 * Gives it the connection (takes fd), with that query and all bytes read after
 * it.
 */
typedef void tcp_give_fn(int fd, const uint8_t *, size_t, void *arg);

struct loop_report;
struct tcp;
struct tcp *tcp_new(struct ev *, tcp_query_fn *, void *arg);
void tcp_free(struct tcp *);		/* closes the sockets */
/* A listening socket; takes fd. */
void tcp_add(struct tcp *, int fd);
/* Connections are given away once all their answers are sent. */
void tcp_on_give(struct tcp *, tcp_elsewhere_fn *, tcp_give_fn *);
/* Takes a connection from another worker, with the bytes that it has read. */
void tcp_take(struct tcp *, int fd, const uint8_t *, size_t);
void tcp_start(struct tcp *);		/* begins to accept */
/*
 * tcp_send() sends any number of messages for a query with *later, before
 * tcp_reply() ends it.  False: the connection is full or gone; then the
 * function is called when there is room, or when it is closed.
 */
void tcp_on_stream(struct tcp *, tcp_stream_fn *);
bool tcp_send(struct tcp *, const struct origin *, const uint8_t *, size_t);
/* n == 0: there will be no answer. */
void tcp_reply(struct tcp *, const struct origin *, const uint8_t *, size_t);
/* Adds the use of TCP_CONNS_MAX to the report. */
void tcp_report(const struct tcp *, struct loop_report *);

#endif
