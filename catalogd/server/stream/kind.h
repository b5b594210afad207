/*
 * The kinds of lists that can be streamed.  This is the only part of the change
 * streams that knows the store's tables.  A list is a kind and a name.
 */
#ifndef CATALOGD_SERVER_STREAM_KIND_H
#define CATALOGD_SERVER_STREAM_KIND_H

#include "catalogd/server/store/store.h"
#include "common/acl/acl.h"
#include "common/subscribe/subscribe.h"

enum stream_kind {
	STREAM_SERVICE, STREAM_MESH, STREAM_KEYS, STREAM_CHECKS, STREAM_NODES
};

/*
 * The node and the ID identify a row.  With the service, they decide who may
 * read it.  A key is an ID.  A name that a row does not have is "".
 */
struct row_names {
	const char	*node, *id, *service;
};

/* Returns false to end the walk. */
typedef bool kind_row_fn(const struct row_ref *, void *arg);
typedef void kind_list_fn(enum stream_kind, const char *name, void *arg);

/* Returns false if there is no such topic. */
bool kind_of_topic(int64_t topic, enum stream_kind *);
/* Returns NULL, or why the kind has no list of that name. */
const char *kind_name_fault(enum stream_kind, const char *name);
/* Compares two names of lists, nodes or rows as the store does. */
int kind_compare(enum stream_kind, const char *, const char *);

/* Returns the index that the list's RPC reports, which may be 0. */
uint64_t kind_index(enum stream_kind, const struct store *, const char *name);
/* Visits the rows of a list, in the order of its RPC. */
void kind_each(enum stream_kind, const struct store *, const char *name,
    kind_row_fn *, void *arg);
/* Returns true if the list has a row with that node and ID, and sets *row. */
bool kind_find(enum stream_kind, const struct store *, const char *name,
    const struct row_names *, struct row_ref *row);
/* Visits the lists that have the row.  For a key, that is the empty prefix. */
void kind_lists_of(const struct row_ref *, kind_list_fn *, void *arg);

/* The names are borrowed from the store. */
struct row_names row_names_of(const struct row_ref *);
/* Copies the names into text, which has row_names_size() bytes. */
size_t row_names_size(const struct row_names *);
void row_names_copy(struct row_names *, const struct row_names *, char *text);
bool row_names_equal(const struct row_names *, const struct row_names *);
/* Returns the index at which the row last changed, or entered that list. */
uint64_t row_changed(const struct row_ref *, const char *list);

/* Applies the rule of the list's RPC to one row. */
bool kind_may_read(enum stream_kind, const struct acl *,
    const struct row_names *);
/* Returns true if the token may read every row that the list could have. */
bool kind_may_read_all(enum stream_kind, const struct acl *, const char *name);
/* Returns true if the RPC would mark the token's result as filtered. */
bool kind_is_filtered(enum stream_kind, const struct acl *, const char *name);

/* These append an update, in the form that the topic has. */
void kind_put_row(enum subscribe_topic, const struct row_ref *, struct wbuf *);
void kind_put_removal(enum subscribe_topic, const struct row_names *,
    struct wbuf *);

#endif
