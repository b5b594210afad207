/*
 * Documents behind URLs, for catalogd, which may not connect to anything.
 */
#ifndef CHECKD_FETCH_H
#define CHECKD_FETCH_H

#include "checkd/conn.h"
#include "common/types/msg.h"

#define FETCH_BYTES_MAX	(512u << 10)	/* key sets have 2,000 to 20,000 */
#define FETCH_MS	5000

/* error is NULL and the bytes are the document, or it says why there is none.
 * Never from within fetch_start(). */
typedef void fetch_fn(uint32_t id, const char *error, const void *,
    size_t, void *arg);

struct fetches;
/* The net is copied; what the system trusts is taken. */
struct fetches *fetches_new(const struct net *, struct trust *system,
    fetch_fn *, void *arg);
void fetches_free(struct fetches *);		/* NULL is fine */
/* Whoever asked is not there any more: nothing is told. */
void fetches_forget(struct fetches *);
void fetch_start(struct fetches *, uint32_t id, const struct msg_fetch *);

#endif
