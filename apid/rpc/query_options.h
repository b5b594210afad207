/*
 * The query parameters and response headers that all reads have in common.
 */
#ifndef APID_RPC_QUERY_OPTIONS_H
#define APID_RPC_QUERY_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"
#include "common/schema/schema.h"

/* The strings are borrowed from the request and the configuration. */
struct read_options {
	const char	*dc;		/* ?dc, or the local datacenter */
	const char	*token, *filter, *near;		/* or NULL */
	uint64_t	 index;		/* 0: not a blocking query */
	int64_t		 wait_ns;	/* 0: the default */
	bool		 stale, consistent, cached;
	int64_t		 max_stale_ns;
	struct strmap	 node_meta;
};

/*
 * Parses the options.  On success the caller must call read_options_clear().
 * On error these reply 400 and return -1.
 */
int read_options(struct request *, struct read_options *);
/* Ignores ?index and ?wait, for endpoints that do not block in Consul. */
int read_options_at_once(struct request *, struct read_options *);
/* Ignores the consistency mode, for data that the agent itself holds. */
int read_options_local(struct request *, struct read_options *);
void read_options_clear(struct read_options *);

/* Returns the client's ACL token, or NULL.  The request owns it. */
const char *token_of(const struct request *);
/* Returns the requested mode: "leader", "stale" or "consistent". */
const char *consistency_of(const struct request *);

/* Copies options o into b, a struct with QUERY_OPTIONS and a datacenter. */
#define FILL_OPTIONS(b, o) do {						\
	str_set(&(b)->datacenter, (o)->dc);				\
	str_set(&(b)->token, (o)->token);				\
	str_set(&(b)->filter, (o)->filter);				\
	(b)->min_query_index = (o)->index;				\
	(b)->max_query_time = (o)->wait_ns;				\
	(b)->allow_stale = (o)->stale;					\
	(b)->require_consistent = (o)->consistent;			\
	(b)->max_stale_duration = (o)->max_stale_ns;			\
} while (0)
/* Copies ?node-meta and ?near into b. */
#define FILL_SOURCE(b, o) do {						\
	strmap_copy(&(b)->node_meta_filters, &(o)->node_meta);		\
	str_set(&(b)->source.node, (o)->near);				\
	if ((o)->near != NULL)						\
		str_set(&(b)->source.datacenter, (o)->dc);		\
} while (0)
/* Sets the datacenter and the token of a write b from request r. */
#define FILL_WRITE(b, r) do {						\
	str_set(&(b)->datacenter,					\
	    str_empty(params_get(&(r)->params, "dc")) ?			\
	    (r)->apid->agent.datacenter : params_get(&(r)->params, "dc")); \
	str_set(&(b)->token, token_of(r));				\
} while (0)

/*
 * Adds X-Consul-Index and the related headers from the result of a read.  With
 * `effective` it also adds X-Consul-Effective-Consistency.
 */
void meta_headers(struct request *, const uint8_t *body, size_t len,
    bool effective);
/* Adds the headers that Consul sends when a read of an R_READ route fails. */
void failed_read_headers(struct request *);

#endif
