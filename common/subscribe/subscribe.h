/*
 * The messages of Consul's Subscribe protocol, in protocol buffers with gRPC's
 * framing.  Section 10 of docs/internals/protocol/rpc.md specifies them.
 */
#ifndef COMMON_SUBSCRIBE_SUBSCRIBE_H
#define COMMON_SUBSCRIBE_SUBSCRIBE_H

#include "common/grpc/status.h"
#include "common/types/rpc.h"

#define SUBSCRIBE_PATH "/subscribe.StateChangeSubscription/Subscribe"

/*
 * An HTTP/2 setting of disco's own.  A client sends it to request outage
 * reports.  From a server, 0 means that it has a leader, and any other value is
 * the time since its last contact with one, in milliseconds.
 */
#define SUBSCRIBE_SETTING_OUTAGE 0xfd15

enum subscribe_topic {
	TOPIC_HEALTH = 1,	/* the instances of a service */
	TOPIC_CONNECT = 2,	/* those that accept Connect traffic for it */
	/*
	 * The row topics, for disco's clients.  A row is an element of an RPC
	 * response, which Consul's messages cannot carry exactly.
	 */
	TOPIC_ROWS = 1000,	/* check_service_node: as TOPIC_HEALTH */
	TOPIC_MESH = 1001,	/* check_service_node: as TOPIC_CONNECT */
	TOPIC_KEYS = 1002,	/* dir_entry: the keys under a prefix */
	TOPIC_CHECKS = 1003,	/* health_check: those in a state */
	TOPIC_NODES = 1004	/* node: all nodes, with an empty key */
};

/* The key of TOPIC_CHECKS for all states. */
#define SUBSCRIBE_ANY		"any"
/* The key of TOPIC_CHECKS and TOPIC_NODES that selects the external nodes. */
#define SUBSCRIBE_EXTERNAL	"external"

/* The position of a field in these lists is its number, unless it is ours. */
#define SUBSCRIBE_SUBJECT(F, T)						\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, STR, , name_space, "Namespace", 0, NULL)			\
	F(T, STR, , partition, "Partition", 0, NULL)			\
	F(T, STR, , peer, "PeerName", 0, NULL)
SCHEMA_DECLARE(subscribe_subject, SUBSCRIBE_SUBJECT)

#define SUBSCRIBE_REQUEST(F, T)						\
	F(T, INT, , topic, "Topic", 0, NULL)				\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, STR, , token, "Token", S_SECRET, NULL)			\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , name_space, "Namespace", 0, NULL)			\
	F(T, STR, , partition, "Partition", 0, NULL)			\
	F(T, STR, , peer, "PeerName", 0, NULL)				\
	F(T, BOOL, , wildcard, "WildcardSubject", 0, NULL)		\
	F(T, PTR, subscribe_subject, subject, "NamedSubject", 0, NULL)	\
	F(T, UINT, , digest, "Digest", S_NOWIRE, NULL)			\
	F(T, UINT, , history, "History", S_NOWIRE, NULL)		\
	F(T, BOOL, , resume, "Resume", S_NOWIRE, NULL)			\
	F(T, BOOL, , grant, "Grant", S_NOWIRE, NULL)
SCHEMA_DECLARE(subscribe_request, SUBSCRIBE_REQUEST)

/*
 * Decodes a request, and moves the key and the peer of a NamedSubject into the
 * request's own fields.  Returns 0 with a request for the caller to clear, or
 * -1.
 */
int subscribe_request_decode(const void *, size_t, struct subscribe_request *);
void subscribe_request_encode(const struct subscribe_request *, struct wbuf *);

enum update_op { UPDATE_REGISTER, UPDATE_DEREGISTER };

/*
 * These append a ServiceHealthUpdate: in Consul's form, in which invalid UTF-8
 * becomes U+FFFD, or in that of a row topic.  A deregistration needs only the
 * fields that name its row.
 */
void subscribe_put_instance(struct wbuf *, enum update_op,
    const struct check_service_node *);
void subscribe_put_element(struct wbuf *, enum update_op, struct schema *,
    const void *row);

/* The update without a row that precedes EndOfSnapshot in a row topic. */
struct stream_summary {
	uint64_t	 permissions;	/* the version of the token's */
	uint64_t	 history;	/* the server's ID of it, or 0 */
	uint64_t	 digest;	/* of the client's rows by now */
	bool		 has_digest;
	bool		 filtered;	/* as in the RPC's query metadata */
	bool		 granted;	/* the token may read every row */
};
void subscribe_put_summary(struct wbuf *, const struct stream_summary *);
/* Returns what an encoded update adds to the Digest of a request. */
uint64_t subscribe_digest(const uint8_t *update, size_t);

/*
 * An event is a short head and a body.  Only the head has the index, so one
 * encoded update can be the body of many events.
 */
enum event_head {
	HEAD_UPDATE,		/* a message whose body is an update */
	HEAD_BATCH,		/* a message whose body is a series of these: */
	HEAD_BATCHED_UPDATE,	/* no message of its own; an update follows */
	HEAD_END_OF_SNAPSHOT,	/* a message without a body */
	HEAD_NEW_SNAPSHOT	/* the same; its index is 0 */
};
#define EVENT_HEAD_MAX 32

/*
 * Writes the head for a body of less than 2 GiB, and returns its length.  The
 * head of a message includes gRPC's prefix.
 */
size_t subscribe_head(enum event_head, uint64_t index, size_t body_len,
    uint8_t out[EVENT_HEAD_MAX]);

/* An update of a row topic.  The row points into the event. */
struct row_update {
	enum update_op	 op;
	const uint8_t	*row;		/* NULL: it is the summary */
	size_t		 row_len;
	uint64_t	 digest;	/* subscribe_digest() of the update */
	struct stream_summary summary;
};
struct subscribe_event {
	uint64_t	 index;
	bool		 end_of_snapshot, new_snapshot;
};
/* Returns false to reject the update, and with it the event. */
typedef bool row_update_fn(const struct row_update *, void *arg);

/*
 * Decodes an Event of a row topic, without gRPC's prefix, and calls the
 * function for each update.  Returns 0, or -1, possibly after some calls.
 */
int subscribe_event_decode(const uint8_t *, size_t, struct subscribe_event *,
    row_update_fn *, void *arg);

#endif
