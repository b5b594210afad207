/*
 * Templates of addresses: what `{{ GetPrivateIP }}` and its like stand for on
 * this host.  They are Consul's, with its names and their meaning: a pipeline
 * takes a list of addresses, each with its interface, picks, sorts and counts
 * in it, and ends with a text.
 *
 * Only ifaces_read() calls the kernel.  The other functions take its list.
 */
#ifndef COMMON_SOCKADDR_SOCKADDR_H
#define COMMON_SOCKADDR_SOCKADDR_H

#include <stdbool.h>
#include <stddef.h>

/* Beside the flags IFF_*: a default route without a gateway leads through it. */
#define IFACE_DIRECT_ROUTE	(1u << 31)

/* An address of this host, and what its interface is like. */
struct iface {
	char		*name;		/* "eth0" */
	char		*ip;		/* "10.0.0.2" */
	unsigned	 bits;		/* of its network */
	unsigned	 flags;		/* IFF_UP ... */
	bool		 gateway;	/* the default route leads through it */
};
struct iface_vec { struct iface *item; size_t n; bool set; };

/* Reads the addresses of this host into an empty list. */
void ifaces_read(struct iface_vec *);
void ifaces_copy(struct iface_vec *empty, const struct iface_vec *);
void ifaces_clear(struct iface_vec *);

/*
 * The text with each {{ }} replaced.  NULL: why says what is not understood;
 * the caller frees both.
 */
char *template_expand(const char *text, const struct iface_vec *, char **why);

/*
 * The one address that this host can be meant by: a private one, or with v6 a
 * public or else a unique local one, of an interface that is up; that of the
 * default route before others.  A default route without a gateway decides only
 * if nothing else does.  A host that has nothing else is its loopback.
 * NULL: *several lists the candidates, or is NULL if there are none.
 */
const char *template_own_ip(const struct iface_vec *, bool v6, char **several);

/* Returns true if others can reach this host only at unique local addresses. */
bool template_is_unique_local_only(const struct iface_vec *);

#endif
