/*
 * HTTP requests on behalf of catalogd, which may not open connections.
 */
#ifndef CHECKD_FETCH_H
#define CHECKD_FETCH_H

#include "checkd/conn.h"
#include "common/types/msg.h"

#define FETCH_BYTES_MAX	(512u << 10)	/* key sets have 2,000 to 20,000 */
#define FETCH_MS	5000		/* unless the request has a timeout */
#define FETCH_MS_MAX	60000

/* Receives the result, which is borrowed.  Never runs within fetch_start(). */
typedef void fetch_fn(uint32_t id, const struct msg_fetched *, void *arg);

struct fetches;
/* The net is copied; what the system trusts is taken. */
struct fetches *fetches_new(const struct net *, struct trust *system,
    fetch_fn *, void *arg);
void fetches_free(struct fetches *);		/* NULL is fine */
/* Whoever asked is not there any more: nothing is told. */
void fetches_forget(struct fetches *);
void fetch_start(struct fetches *, uint32_t id, const struct msg_fetch *);

#endif
