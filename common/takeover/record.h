/*
 * The entries of Consul's Raft log, as raft.db and the network carry them:
 *
 *	record		{ Index, Term, Type, Data, Extensions }
 *	configuration	{ Servers: [{ Suffrage, ID, Address }] }
 */
#ifndef COMMON_TAKEOVER_RECORD_H
#define COMMON_TAKEOVER_RECORD_H

#include "common/takeover/vote.h"

/* The longest ID or address of a server. */
#define CONSUL_NAME_MAX	128

enum { CONSUL_COMMAND = 0, CONSUL_NO_OP = 1, CONSUL_CONFIGURATION = 5 };

/* The pointers are borrowed from the encoded bytes. */
struct consul_record {
	uint64_t	 index, term, type;
	const uint8_t	*data, *ext;
	size_t		 len, extlen;
};

/* Reads one record, or sets the cursor's error. */
void consul_record_get(struct rbuf *, struct consul_record *);
void consul_record_put(struct wbuf *, const struct consul_record *);

/* These read the head of a map with few fields, and skip a small value. */
size_t consul_get_fields(struct rbuf *);
void consul_skip_field(struct rbuf *);

/*
 * Decodes a configuration into a list that the caller clears.  Returns NULL, or
 * why it is invalid, and then the list is empty.
 */
const char *consul_servers_decode(const uint8_t *, size_t,
    struct raft_server_vec *);
void consul_servers_encode(const struct raft_server_vec *, struct wbuf *);
/* Appends a server.  Returns false if there are too many. */
bool consul_servers_add(struct raft_server_vec *, const char *id,
    const char *address, bool voter);
void consul_servers_clear(struct raft_server_vec *);

#endif
