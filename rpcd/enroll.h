/*
 * Gets this client's certificate from the servers, and a new one in time
 * (auto_encrypt.tls; rpc.md 5.14).
 */
#ifndef RPCD_ENROLL_H
#define RPCD_ENROLL_H

#include "common/net/ev.h"
#include "common/types/conf.h"
#include "rpcd/outgoing.h"
#include "rpcd/servers.h"

struct enroll;

/*
 * why NULL: calls can be made, with what enroll_apply() gives, which may be new.
 * Else there is no certificate yet, for this reason.
 */
typedef void enroll_fn(const char *why, void *arg);

/*
 * Begins when a server is known.  The configurations are read again at each
 * request.  The callback never comes from within.
 */
struct enroll *enroll_new(const struct dialler *, struct servers *,
    const struct conf_agent *, const struct conf_enroll *, enroll_fn *,
    void *arg);
void enroll_free(struct enroll *);	/* NULL is fine */
/* The list of servers has changed; NULL is fine. */
void enroll_servers(struct enroll *);
/* The configuration has changed: asks at once; NULL is fine. */
void enroll_again(struct enroll *);
/*
 * That server did not take the certificate: perhaps the cluster has another CA now.
 * True: a new one is asked for, and the callback will come.  False: the one there
 * is was signed a moment ago, and another would not help.  NULL is fine.
 */
bool enroll_refused(struct enroll *, const char *server, enum tls_refusal);
/* Sets a polled condition if the renewal keeps failing.  NULL is allowed. */
void enroll_report(const struct enroll *);
/* Adds certificate, key and CAs, if there are any yet; NULL is fine. */
void enroll_apply(const struct enroll *, struct conf_tls *);

#endif
