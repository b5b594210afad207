/*
 * The kinds of lists: their rows, their RPC methods and their topics.
 */
#ifndef CATALOGD_MIRROR_KIND_H
#define CATALOGD_MIRROR_KIND_H

#include "catalogd/agent/mirror/list.h"
#include "common/subscribe/subscribe.h"
#include "common/types/kv_session.h"

struct kind {
	const char		*noun;		/* for the log */
	const char		*method;
	const char		*field;		/* of the response's rows */
	struct schema		*request, *row;
	enum subscribe_topic	 topic;
};

union kind_row {
	struct check_service_node	instance;
	struct dir_entry		entry;
	struct health_check		check;
	struct node			node;
};

union kind_request {
	struct service_request		service;
	struct key_request		keys;
	struct checks_request		checks;
	struct dc_request		nodes;
};

/* What a request can have besides its list. */
struct kind_options {
	const char	*token;
	const char	*filter;
	/* Has the conditions on tags and node metadata, or is NULL. */
	const struct service_request *instances;
	uint64_t	 min_query_index, history_id, acl_version;
	int64_t		 max_query_time, stale_if_error;
	bool		 allow_stale, require_consistent, use_cache;
};

const struct kind *kind_get(enum list_kind);
bool kind_has_instances(enum list_kind);
/* Appends a row's key.  Keys sort bytewise as the rows of a response do. */
void kind_put_key(enum list_kind, const union kind_row *, struct wbuf *);
/* Fills in the request for a whole list.  It borrows all of its strings. */
void kind_request(const struct list_query *, const struct kind_options *,
    union kind_request *);
/*
 * Decodes a call of a list's method into a request, which the caller clears.
 * The query and the options borrow from it.  Returns false, with nothing to
 * clear, unless the list has all that the request selects.
 */
bool kind_parse(const char *method, const uint8_t *body, size_t len,
    union kind_request *, struct list_query *, struct kind_options *);
/* Returns the key of a subscription (borrowed), or NULL if it has no topic. */
const char *kind_topic_key(const struct list_query *);

#endif
