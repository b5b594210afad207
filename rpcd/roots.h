/*
 * The roots of Connect's CA on a server that gives certificates to clients
 * (auto_encrypt.allow_tls): who shows one of those comes in, too.
 */
#ifndef RPCD_ROOTS_H
#define RPCD_ROOTS_H

#include "common/privsep/call.h"
#include "common/types/conf.h"

struct forward;
struct roots;

/*
 * Follows the catalogd behind the calls, which are lent; fn: they are others than
 * before.  A follower passes relay, and then follows another server instead.
 */
struct roots *roots_new(struct ev *, struct calls *, struct forward *relay,
    const char *datacenter, void (*fn)(void *), void *arg);
void roots_free(struct roots *);	/* NULL is fine */
/* There is a new catalogd or server to ask.  NULL is fine. */
void roots_up(struct roots *);
/* Adds them to the CAs; NULL is fine. */
void roots_apply(const struct roots *, struct conf_tls *);

#endif
