/*
 * A table of listening TCP addresses, indexed by port, and the rules for when
 * two of them conflict and when a connection reaches one.  The caller embeds an
 * entry as the first member of its own struct.
 */
#ifndef COMMON_PROXY_LISTEN_TABLE_H
#define COMMON_PROXY_LISTEN_TABLE_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct listen_entry {
	LIST_ENTRY(listen_entry) link;
	uint8_t			 ip[16];	/* IPv4 is mapped */
	uint16_t		 port;
};

/* A table that is all zeros is empty. */
struct listen_table {
	LIST_HEAD(, listen_entry) bucket[509];
};

/* Sets the address from "ADDRESS:PORT".  Returns false if it is not valid. */
bool listen_entry_parse(struct listen_entry *, const char *);

/* What a check's URL or "HOST:PORT" names, without a lookup. */
struct listen_target {
	struct listen_entry	 at;		/* has no IP for a host name */
	char			 host[256];	/* "localhost" is 127.0.0.1 */
	bool			 loopback;
};

/* Returns false if the text has no valid host and port. */
bool listen_target_parse(struct listen_target *, const char *);

void listen_table_add(struct listen_table *, struct listen_entry *);
void listen_table_remove(struct listen_entry *);
/* Returns the next entry with that port, or NULL.  Begin with NULL. */
void *listen_table_next(const struct listen_table *, uint16_t port,
    const void *previous);

bool listen_is_ipv4(const struct listen_entry *);
bool listen_is_loopback(const struct listen_entry *);
bool listen_is_wildcard(const struct listen_entry *);
/*
 * Returns true if the two cannot have different owners.  That includes
 * 127.0.0.1 and ::1, because a client of "localhost" may connect to either.
 */
bool listen_overlaps(const struct listen_entry *, const struct listen_entry *);
/*
 * Returns true if a connection from this host to the address would arrive at
 * the listener.  For a wildcard, it asks the kernel.
 */
bool listen_receives(const struct listen_entry *,
    const struct sockaddr_storage *);
/* Returns true if the address is this host's, or if that cannot be tested. */
bool listen_is_local(const struct sockaddr_storage *);

#endif
