/*
 * The calls that transparent sidecars have reported.  Such a sidecar lists no
 * upstreams, so the web UI draws these instead.  They are only in the leader's
 * memory, and each sidecar repeats its reports once per minute.
 */
#ifndef CATALOGD_SERVER_RPC_VIRTUAL_CALLS_H
#define CATALOGD_SERVER_RPC_VIRTUAL_CALLS_H

struct server;

/* Copies the names. */
void virtual_calls_add(struct server *, const char *source,
    const char *destination);
void virtual_calls_free(struct server *);

#endif
