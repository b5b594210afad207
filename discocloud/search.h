/*
 * One run of a cloud query: its values, its requests and its result.
 *
 * All I/O goes through struct search_io, so that the tests and fuzzers run the
 * providers without a network.  The search owns every string and tree that
 * these functions return.  A function that fails sets the search's error, and
 * returns -1 or NULL.
 */
#ifndef DISCOCLOUD_SEARCH_H
#define DISCOCLOUD_SEARCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/join/cloud_query.h"
#include "discocloud/tree.h"

#define SEARCH_ADDRS_MAX	1000		/* further ones are dropped */
#define SEARCH_BODY_MAX		(16u << 20)	/* bytes of one response */
#define SEARCH_FILE_MAX		(1u << 20)
#define SEARCH_REQUESTS_MAX	2000		/* ends a loop of pages */
#define SEARCH_TRIES		6		/* of a throttled request */

enum endpoint {
#define ENDPOINT(name, variable, url) ENDPOINT_##name,
#include "discocloud/endpoint.def"
#undef ENDPOINT
};

/* An HTTP request.  Only what and url are required. */
struct request {
	const char	*what;		/* completes "cannot ..." */
	const char	*url;
	const char	*method;	/* GET, or POST if there is a form */
	const char	*form;
	const char	*headers[2];
	const char	*aws_scope;	/* "REGION:SERVICE" to sign for */
	const char	*aws_id, *aws_secret;
	const char	*server_name;	/* replaces the URL's host in TLS */
	const char	*ca_file;
	const char	*ca, *cert, *key;	/* in PEM format */
	bool		 insecure;	/* does not verify the server */
	bool		 brief;		/* gets a fifth of the search's time */
	bool		 xml;		/* the response is XML, not JSON */
};

struct response {
	struct wbuf	body;
	long		status;
	long		retry_after_s;
};

enum lookup_result { LOOKUP_FOUND, LOOKUP_NONE, LOOKUP_AGAIN, LOOKUP_FAILED };

struct search_io {
	/* Returns NULL, or why there is no response, until the next call. */
	const char	*(*fetch)(const struct request *, struct response *);
	/* Appends the DNS response with the SRV records of a name. */
	enum lookup_result (*lookup)(const char *name, struct wbuf *);
	/* Waits, or returns false at once if the deadline comes first. */
	bool		 (*pause)(uint64_t ms);
	/* These are like file_read() and getenv(). */
	char		*(*read_file)(const char *, size_t max, size_t *len);
	char		*(*getenv)(const char *);
};

struct search {
	const struct search_io		*io;
	const struct cloud_query	*query;
	struct strs			 addrs;
	char				*error;	/* one line, without secrets */
	char				*skipped; /* See search_skip(). */
	struct strs			 secrets, strings;
	struct json			*trees;
	unsigned			 requests;
	/* This is the status of the last request, or 0 if it has none. */
	long				 status;
};

/*
 * Runs the query and fills in addrs.  Returns 0, or -1 with an error.  addrs
 * then has what was found before the error.
 */
int search_run(struct search *, const struct search_io *,
    const struct cloud_query *);
void search_clear(struct search *);

/* The providers.  Each returns 0 or -1. */
int aws_search(struct search *);
int azure_search(struct search *);
int digitalocean_search(struct search *);
int gce_search(struct search *);
int k8s_search(struct search *);
int linode_search(struct search *);
int srv_search(struct search *);

int search_fail(struct search *, const char *, ...)
    __attribute__((format(printf, 2, 3)));
/*
 * Sets the error aside, because another source of credentials is tried next.
 * If the search fails later, its error includes the first one set aside.
 */
void search_skip(struct search *);
/* Adds an IP address with an optional port.  It skips any other text. */
void search_add(struct search *, const char *ip, unsigned port);
/* The same for a host name. */
void search_add_name(struct search *, const char *name, unsigned port);

/* These return NULL for a value that is missing or empty, without an error. */
const char *search_key(const struct search *, const char *key);
const char *search_env(const struct search *, const char *name);

/* Returns a base URL without a final slash, or NULL if it has no default. */
const char *search_endpoint(struct search *, enum endpoint);
/* The same, but only from DISCO_CLOUD_*, which overrides any other setting. */
const char *search_override(struct search *, enum endpoint);
/* Returns the URL without a final slash.  NULL stays NULL. */
const char *search_base(struct search *, const char *url);
/* Keeps the text out of errors, and returns a copy.  NULL stays NULL. */
const char *search_secret(struct search *, const char *);
/* Returns the Authorization header for a token, which becomes a secret. */
const char *search_bearer(struct search *, const char *token);
const char *search_printf(struct search *, const char *, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns the text with percent escapes, for a URL or a form. */
const char *search_escape(struct search *, const char *);
/* Returns the text without white space at its end. */
const char *search_trim(struct search *, const char *, size_t len);
/* Returns the text of a file in UTF-8, trimmed.  An empty file is an error. */
const char *search_file(struct search *, const char *path);
/*
 * The same for an optional file in the home directory, whose path it stores.
 * It skips a file that cannot be read, and says nothing about a missing one.
 */
const char *search_home_file(struct search *, const char *name,
    const char **path);
/* Takes over a tree, which may be NULL, and returns it. */
const struct json *search_keep(struct search *, struct json *);

/* Waits before a further try, counted from 1.  False means to give up. */
bool search_backoff(struct search *, unsigned tries, long at_least_s);

/* The functions of request.c retry a request that is throttled. */

/* Returns the trimmed body of a successful response. */
const char *request_text(struct search *, const struct request *);
/* Returns the parsed body, in which the path must exist. */
const struct json *request_tree(struct search *, const struct request *,
    const char *path);
/* Returns the Authorization header for the access_token of an OAuth response. */
const char *request_bearer(struct search *, const struct request *);
/*
 * Requests pages, in which the path must exist, and passes each to the
 * function.  That returns 1 after it has changed the request to get the next
 * page, 0 after the last page, or -1.
 */
typedef int page_fn(struct search *, const struct json *page, struct request *,
    void *arg);
int request_pages(struct search *, struct request *, const char *path,
    page_fn *, void *arg);

#endif
