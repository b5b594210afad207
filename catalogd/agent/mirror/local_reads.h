/*
 * Blocking calls on a client.  This sits between catalogd's callers and rpcd,
 * and serves the calls for large lists from their local copies.  Every other
 * call, and every call that meets a problem, goes to a server.
 */
#ifndef CATALOGD_MIRROR_LOCAL_READS_H
#define CATALOGD_MIRROR_LOCAL_READS_H

#include "catalogd/agent/mirror/list_table.h"

struct conf_catalog;
struct local_read;
struct local_reads;

struct local_reads_env {
	/* Starts a call to a server, as route_call_server() does. */
	void		*(*call)(const struct msg_call *, const uint8_t *body,
			    size_t len, uint64_t timeout_ms, call_fn *,
			    void *fn_arg, void *arg);
	void		 (*cancel)(void *call, void *arg);
	void		*arg;
	struct lists	*lists;			/* borrowed */
	const struct conf_catalog *conf;	/* borrowed */
};

struct local_reads *local_reads_new(struct ev *, const struct local_reads_env *,
    uint64_t seed);
/* All calls must have been cancelled.  NULL is fine. */
void local_reads_free(struct local_reads *);
void local_reads_metrics(const struct local_reads *, struct strmap *);

/*
 * Takes a call whose body has its token, or returns NULL if the caller is to
 * send it itself.  The callback runs once, and never from within.
 */
struct local_read *local_reads_call(struct local_reads *,
    const struct msg_call *, const uint8_t *body, size_t len,
    uint64_t timeout_ms, call_fn *, void *arg);
void local_reads_cancel(struct local_read *);

#endif
