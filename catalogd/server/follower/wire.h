/*
 * The messages of Consul's Raft protocol, version 3.  "Wire formats" in
 * docs/internals/takeover.md describes them.
 */
#ifndef CATALOGD_FOLLOWER_WIRE_H
#define CATALOGD_FOLLOWER_WIRE_H

#include "catalogd/server/raft/raft_log.h"
#include "common/snapshot/archive.h"
#include "common/takeover/record.h"

/* Consul sends 64 entries of about 512 kB at most. */
#define CONSUL_ENTRIES_MAX	1024
#define CONSUL_ENTRY_MAX	(LOG_ENTRY_MAX - 128)	/* bytes of its data */
#define CONSUL_MESSAGE_MAX	(128u << 20)	/* without a snapshot's data */
#define CONSUL_SNAPSHOT_MAX	ARCHIVE_STATE_MAX

/* The values are the command bytes. */
enum consul_rpc {
	CONSUL_APPEND,
	CONSUL_VOTE,
	CONSUL_SNAPSHOT,
	CONSUL_TIMEOUT_NOW,
	CONSUL_PRE_VOTE
};

/* The pointers are borrowed. */
struct consul_request {
	enum consul_rpc	 type;
	uint64_t	 term;
	/* These name the sender.  Consul 1.8 sends no ID. */
	char		 id[CONSUL_NAME_MAX + 1];
	char		 address[CONSUL_NAME_MAX + 1];
	/* The entry before those sent, or the last one of a log or snapshot. */
	uint64_t	 index, log_term;
	uint64_t	 commit;
	bool		 transfer;	/* Vote even if there is a leader. */
	/* These are consecutive records, or the contents of a snapshot. */
	const uint8_t	*data;
	size_t		 len, nentries;
	/* A snapshot has the configuration that was in force at its index. */
	const uint8_t	*conf;
	size_t		 conf_len;
	uint64_t	 conf_index;
};

struct consul_response {
	uint64_t	 term, last_index;
	bool		 ok;		/* Success, or Granted */
	bool		 no_backoff;
	bool		 failed;	/* The response is an error. */
};

/*
 * These read one message, or set the cursor's error.  Its member "more" is true
 * if the message is only incomplete.  A request that passes has valid records
 * with consecutive indexes and rising terms, and valid configurations.
 */
void consul_request_get(struct rbuf *, struct consul_request *);
void consul_response_get(struct rbuf *, struct consul_response *);

/* Writes a request.  The caller sends a snapshot's contents after it. */
void consul_request_put(struct wbuf *, const struct consul_request *);
void consul_response_put(struct wbuf *, enum consul_rpc,
    const struct consul_response *);

#endif
