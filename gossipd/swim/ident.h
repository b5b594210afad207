/*
 * Identities: what a member says of itself (name, address, meta, versions).
 * Each is kept once, however many hold it.  Each name has a small number, so
 * that what is known of members can be an array instead of a map.
 */
#ifndef GOSSIPD_SWIM_IDENT_H
#define GOSSIPD_SWIM_IDENT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <bsd/sys/queue.h>

#include "common/base/addr.h"
#include "gossipd/swim/codec.h"

#define IDENT_NONE	UINT32_MAX
#define NAME_MAX_LEN	255		/* bytes of a member's name */
#define META_MAX	512		/* bytes, as for peers */
#define VSN_LEN		6

/* An address as the wire has it: 4 or 16 bytes, repeated as received. */
struct gaddr {
	uint8_t		ip[16];
	uint8_t		len;		/* 0: none */
	uint16_t	port;
};
struct gaddr gaddr_of(struct span ip, uint16_t port);	/* len 0 if malformed */
bool gaddr_equal(const struct gaddr *, const struct gaddr *);
/* The same, even if one is an IPv4 address and the other its mapped form. */
bool gaddr_same(const struct gaddr *, const struct gaddr *);
/* The same without regard to the ports. */
bool gaddr_same_ip(const struct gaddr *, const struct gaddr *);
struct span gaddr_ip(const struct gaddr *);
/* The same without the prefix of a mapped IPv4 address. */
struct span gaddr_plain_ip(const struct gaddr *);
int gaddr_to_sockaddr(const struct gaddr *, struct sockaddr_storage *);
struct gaddr gaddr_from_sockaddr(const struct sockaddr_storage *);
/* Format an address with and without its port, and return the buffer. */
const char *gaddr_text(const struct gaddr *, char buf[ADDR_TEXT_MAX]);
const char *gaddr_ip_text(const struct gaddr *, char buf[ADDR_TEXT_MAX]);

enum { VSN_PMIN, VSN_PMAX, VSN_PCUR, VSN_DMIN, VSN_DMAX, VSN_DCUR };

struct ident {
	uint32_t		 num;		/* of the name */
	uint32_t		 refs;
	struct gaddr		 addr;
	uint8_t			 vsn[VSN_LEN];
	uint16_t		 name_len, meta_len;
	LIST_ENTRY(ident)	 other;		/* others with that name */
	char			 data[];	/* name, NUL, meta */
};

static inline const char *
ident_name(const struct ident *id)
{
	return id->data;
}
struct span ident_name_span(const struct ident *);
struct span ident_meta(const struct ident *);

/* A store of identities, for one daemon or a whole simulation. */
struct idents;
struct idents *idents_new(void);
void idents_free(struct idents *);	/* all must be unreferenced */
/*
 * Sets the secret key of the hash of names, which is 0 else.  Before any name.
 */
void idents_seed(struct idents *, uint64_t, uint64_t);
/* One above the highest number ever given. */
uint32_t idents_bound(const struct idents *);
/* The number of a name, or IDENT_NONE. */
uint32_t idents_find(const struct idents *, struct span name);
/*
 * Returns a borrowed identity of the next name that may equal this one apart
 * from case, or NULL.  Begin with after = NULL.  The caller compares the names.
 */
const struct ident *idents_next_alike(const struct idents *, struct span name,
    const struct ident *after);

/* Returns a reference to the identity that is equal, or to a new one. */
struct ident *ident_get(struct idents *, struct span name,
    const struct gaddr *, struct span meta, const uint8_t vsn[VSN_LEN]);
/* The same, with the name of this identity. */
struct ident *ident_next(struct idents *, struct ident *, const struct gaddr *,
    struct span meta, const uint8_t vsn[VSN_LEN]);
struct ident *ident_ref(struct ident *);
/* Gives back a reference.  With a name's last identity its number is free. */
void ident_unref(struct idents *, struct ident *);	/* NULL is fine */

#endif
