/*
 * The registry of special IP addresses (RFC 6890).  An address outside these
 * networks is public.
 */
#ifndef COMMON_SOCKADDR_SPECIAL_H
#define COMMON_SOCKADDR_SPECIAL_H

#include <stdbool.h>
#include <sys/socket.h>

struct special_net {
	const char	*net;		/* NULL ends the table. */
	bool		 forwardable;	/* Routers pass it on. */
	unsigned	 rfc;		/* the document that defines it */
};
extern const struct special_net special_nets[];

/* These return false for anything but an IP address. */
bool ip_is_public(const char *ip);
bool addr_is_public(const struct sockaddr_storage *);

/*
 * Returns true for traffic from one public address to another.  A host that
 * calls its own public address does not count.
 */
bool addr_path_is_public(const struct sockaddr_storage *from,
    const struct sockaddr_storage *to);
/* The same for an accepted connection. */
bool socket_path_is_public(int fd);

#endif
