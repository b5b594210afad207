/*
 * Certificate renewal and changes of the security phase in a running agent.
 *
 * These functions start a worker process and return at once.  If a worker is
 * already running, they start no second one.
 */
#ifndef DISCOD_RENEW_H
#define DISCOD_RENEW_H

#include "common/privsep/helper.h"
#include "discod/parent.h"

/*
 * Warns about certificates that expire soon, now and then daily, and schedules
 * their renewal.  It also watches the files of expired ones.  Call it at startup
 * and for each new configuration.
 */
void suite_watch_expiry(struct parent *);

/* Renews the node's certificate if half of its lifetime has passed. */
void secure_renew(struct parent *);

/*
 * Updates the local files after the CA roots have changed.  The errand has the
 * new CA (on a server) or the server to contact (on a client).
 */
void secure_take_roots(struct parent *, const struct errand *);

/* Stores the list of servers that catalogd has reported, if one is waiting. */
void secure_store_servers(struct parent *);

/*
 * Runs a function in the worker, and does not refresh afterwards.  The caller
 * must try again if the worker was busy.
 */
void secure_run_in_worker(struct parent *, void (*)(void *), void *arg);

/*
 * Ends the worker, which shares the agent's locks and would keep the next agent
 * from starting.  Call it before exiting.  It can block for a few seconds.
 */
void secure_finish_worker(struct parent *);

/* Catches up with a server that is in a later security phase. */
void secure_follow(struct parent *, const char *ahead);

/* Moves this server to the security phase that its log names. */
void secure_order(struct parent *, uint64_t order);

/*
 * Returns NULL if secure_order() can work on this node, or a static error
 * message.  It starts no worker.
 */
const char *secure_refusal(struct parent *);

/*
 * Handles the worker's wait status.  Returns true if the worker wrote new
 * files, and the caller must then refresh the configuration.
 */
bool secure_renewed(struct parent *, int status);

#endif
