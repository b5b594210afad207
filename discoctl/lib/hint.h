/*
 * Hints for failed requests.  The error line itself keeps Consul's wording
 * because scripts match on it; the hint adds the cause and the next step.
 *
 * These functions return one line without a newline, which the caller frees, or
 * NULL if there is nothing to add.
 */
#ifndef DISCOCTL_LIB_HINT_H
#define DISCOCTL_LIB_HINT_H

#include <curl/curl.h>
#include <stdbool.h>

/* An HTTP response with a status other than 200.  All strings are borrowed. */
struct hint_response {
	const char	*path;		/* of the request */
	long		 status;
	const char	*body;
	bool		 body_shown;	/* the error line included the body */
	bool		 token_sent;
};

struct answer;
struct ctl;

/* Prints a response of request_any() and its hint, as request() would have. */
void print_response_error(struct ctl *, const char *what, const char *path,
    const struct answer *);
char *hint_for_response(const struct hint_response *);
/* Returns true for the error of a client that shuns all live servers. */
bool hint_is_shunning(const char *error);
/*
 * For a denial that the token's form explains.  filed is the token in the file.
 * Each argument can be NULL.
 */
char *hint_for_token(const char *token, const char *file, const char *filed);
/* For a request without a token that the agent on this host has denied. */
char *hint_for_lost_socket(void);

/*
 * For a request that got no response.  addr is the address that the user gave,
 * or NULL for the default.  error is the errno value of a failed connect(2).
 */
char *hint_for_connection(const char *addr, CURLcode, int error);

#endif
