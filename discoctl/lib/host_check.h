/*
 * The host as ordinary programs see it: whether they can query disco's DNS.
 * The sandboxed daemons cannot find that out.
 *
 * self is the response of /v1/agent/self, and may be NULL.
 */
#ifndef DISCOCTL_LIB_HOST_CHECK_H
#define DISCOCTL_LIB_HOST_CHECK_H

#include <stdbool.h>

#include "common/codec/json.h"
#include "common/schema/schema.h"

/*
 * Returns true if this host has the agent's address.  An agent in a container or
 * behind a tunnel can be at localhost without that.
 */
bool host_has_agent(const struct json *self);

/*
 * These look up a name that every agent answers without servers or permissions,
 * at the agent's DNS port and through the host's resolver.  They return NULL if
 * that succeeds or the agent has no DNS, and otherwise a sentence about the
 * failure, which the caller frees.
 */
char *host_dns_fault(const struct json *self);
char *host_resolver_fault(const struct json *self);
/*
 * Returns sentences, which the caller frees, if the resolver has name servers
 * and none of them responds.  Otherwise it returns NULL.
 */
char *host_resolver_silence(void);

/* Two name servers in resolv.conf that disagree about the agent's domain. */
struct name_server_mix {
	char	*knows, *denies;
	bool	 rotates;	/* Otherwise, the one that denies comes first. */
};

/*
 * Returns true if such a pair makes lookups fail, and the caller then clears it.
 * With "rotate" only some lookups fail, so that is tested even if the caller's
 * own lookup has not failed.
 */
bool host_resolver_is_mixed(const struct json *self, bool failed,
    struct name_server_mix *);
void host_mix_clear(struct name_server_mix *);
/* Returns sentences about what was observed, which the caller frees. */
char *host_mix_text(const struct name_server_mix *);

/* Returns true if the resolver shows signs of having been set up for disco. */
bool host_resolver_is_intended(const struct json *self);
/* Returns true if the resolver sends its queries to this host. */
bool host_resolver_is_local(void);
/*
 * Returns a sentence, which the caller frees, if the agent answers the name but
 * the host's resolver finds no address.  Otherwise it returns NULL.
 */
char *host_lookup_fault(const struct json *self, const char *name);
/* Adds the addresses that a program gets for the name, in its order. */
void host_lookup(const char *name, struct strs *out);
/*
 * Returns sentences, which the caller frees, if the host's resolver gives an
 * address that is neither in `known` nor in the agent's answers.  Otherwise it
 * returns NULL.  It adds those answers to `known`.
 */
char *host_address_fault(const struct json *self, const char *name,
    struct strs *known);

#endif
