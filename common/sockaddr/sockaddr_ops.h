/*
 * Lists of addresses, and what templates do with them.  An operation that makes
 * no sense is said by template_wrong(), and the template then fails as a whole.
 */
#ifndef COMMON_SOCKADDR_SOCKADDR_OPS_H
#define COMMON_SOCKADDR_SOCKADDR_OPS_H

#include <stdint.h>

#include "common/sockaddr/sockaddr.h"

#define IP_BYTES 16

/* An address on its way through a template; `math` changes it. */
struct addr {
	const struct iface	*on;
	bool			 v6;
	uint8_t			 ip[IP_BYTES];	/* an IPv4 address has 4 */
	unsigned		 bits;
};

struct addrs {
	struct addr	*item;
	size_t		 n;
	bool		 set;
	char		*text;		/* what was made of the list, or NULL */
};

/* One that is being evaluated. */
struct template {
	const char		*p;	/* what is left of it */
	const struct iface_vec	*ifs;
	char			*why;	/* it fails, or NULL */
	unsigned		 depth;
};

/* The first of several reasons counts. */
void template_wrong(struct template *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* All of the host; those that others can reach, that of the default route
 * first; those of one interface. */
void addrs_all(struct template *, struct addrs *);
void addrs_usable(struct template *, struct addrs *, bool private);
void addrs_of_interface(struct template *, struct addrs *, const char *name);
/* As addrs_usable(), but whatever the interface's state and routes. */
void addrs_of_kind(struct template *, struct addrs *, bool private);

/* Returns 4 or 16. */
size_t addr_bytes(const struct addr *);
/* Clears the bits of the host part or, with last, sets them. */
void addr_to_edge(struct addr *, bool last);

void addrs_pick(struct template *, struct addrs *, const char *what,
    const char *arg, bool include);
void addrs_sort(struct template *, struct addrs *, const char *by);
void addrs_unique(struct template *, struct addrs *, const char *by);
/* The first so many, or with offset what follows them. */
void addrs_cut(struct template *, struct addrs *, const char *arg, bool offset);
void addr_calculate(struct template *, struct addr *, const char *what,
    const char *arg);
/* Sets the text: an attribute of the first, or with sep of all. */
void addrs_describe(struct template *, struct addrs *, const char *name,
    const char *sep);

#endif
