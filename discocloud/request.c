/*
 * Requests to a cloud's API: retries, errors and pages.  See search.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "discocloud/search.h"

#define FIELD_MAX	65536	/* bytes of a URL, a form or a header */

/* The paths at which the clouds put the code and the text of an error. */
static const struct {
	const char	*code, *text;
} error_paths[] = {
	{ "0.Errors.Error.Code", "0.Errors.Error.Message" },	/* EC2 */
	{ "0.Error.Code", "0.Error.Message" },			/* STS */
	{ "error", "error_description" },			/* OAuth */
	{ "error.errors.0.reason", "error.message" },		/* Google */
	{ "error.code", "error.message" },			/* Azure */
	{ "reason", "message" },				/* Kubernetes */
	{ "id", "message" },				/* DigitalOcean */
	{ "Code", "Message" },				/* AWS metadata */
	{ "errors.0.reason", "errors.0.field" }			/* Linode */
};

/* Some clouds throttle with status 400 or 403 and one of these codes. */
static const char *const throttle_codes[] = {
	"RequestLimitExceeded", "Throttling", "rateLimitExceeded",
	"userRateLimitExceeded"
};

static int
request_fail(struct search *s, const struct request *rq, const char *why)
{
	char	*origin = url_origin(rq->url), *path = strstr(origin, "/hidden");

	if (path != NULL && strcmp(path, "/hidden") == 0)
		*path = '\0';
	(void)search_fail(s, "cannot %s at %s: %s", rq->what, origin, why);
	free(origin);
	return -1;
}

static struct json *
parse_body(const struct response *rs, bool xml, char *err, size_t errlen)
{
	const char	*text = rs->body.len > 0 ? (const char *)rs->body.p : "";

	return (xml ? tree_from_xml : json_parse)(text, rs->body.len, err,
	    errlen);
}

/* Sets the error for a response.  Returns true if a retry may succeed. */
static bool
read_error(struct search *s, const struct request *rq,
    const struct response *rs)
{
	struct json	*tree;
	const char	*code = "", *text = "";
	char		 err[128], *why;
	size_t		 i;
	bool		 again;

	tree = parse_body(rs, rq->xml, err, sizeof(err));
	for (i = 0; i < NELEM(error_paths) && *code == '\0'; i++) {
		code = tree_text(tree, error_paths[i].code);
		text = str_or(tree_text(tree, error_paths[i].text), text);
	}
	xasprintf(&why, "status %ld%s%s%s%s", rs->status,
	    *code == '\0' ? "" : ": ", code, *text == '\0' ? "" : ": ", text);
	(void)request_fail(s, rq, why);
	free(why);
	again = rs->status == 429 || (rs->status >= 500 && rs->status <= 504);
	for (i = 0; i < NELEM(throttle_codes); i++)
		again |= strcmp(code, throttle_codes[i]) == 0;
	json_free(tree);
	return again;
}

/* Tokens come from files and responses, and must not be able to add headers. */
static bool
is_valid_field(const char *text)
{
	return text == NULL ||
	    (strlen(text) <= FIELD_MAX && strpbrk(text, "\r\n") == NULL);
}

/* Gets a successful response.  The caller always frees its body. */
static int
fetch(struct search *s, const struct request *rq, struct response *rs)
{
	const char	*why;
	unsigned	 tries = 0;

	wb_init(&rs->body, SEARCH_BODY_MAX);
	s->status = 0;
	if (strncmp(rq->url, "http://", 7) != 0 &&
	    strncmp(rq->url, "https://", 8) != 0)
		return search_fail(s, "cannot %s: the endpoint must begin with "
		    "https:// or http://", rq->what);
	if (!is_valid_field(rq->url) || !is_valid_field(rq->form) ||
	    !is_valid_field(rq->headers[0]) || !is_valid_field(rq->headers[1]) ||
	    !is_valid_field(rq->aws_id))
		return request_fail(s, rq, "a token or another value is too "
		    "long, or has several lines");
	do {
		if (++s->requests > SEARCH_REQUESTS_MAX)
			return request_fail(s, rq, "the result has too many "
			    "pages");
		wb_reset(&rs->body);
		rs->status = rs->retry_after_s = 0;
		why = s->io->fetch(rq, rs);
		s->status = rs->status;
		if (why != NULL)
			return request_fail(s, rq, why);
		if (rs->status == 200)
			return 0;
	} while (read_error(s, rq, rs) &&
	    search_backoff(s, ++tries, rs->retry_after_s));
	return -1;
}

/* Returns a tree that the caller frees, or NULL. */
static struct json *
fetch_tree(struct search *s, const struct request *rq, const char *path)
{
	struct response	 rs;
	struct json	*tree = NULL;
	char		 err[128];

	if (fetch(s, rq, &rs) == 0) {
		/* The parser's message could quote a part of a token. */
		if ((tree = parse_body(&rs, rq->xml, err, sizeof(err))) == NULL)
			(void)request_fail(s, rq, rq->xml ?
			    "the response is not valid XML" :
			    "the response is not valid JSON");
		else if (tree_at(tree, path) == NULL) {
			(void)request_fail(s, rq, search_printf(s,
			    "the response has no \"%s\"", path));
			json_free(tree);
			tree = NULL;
		}
	}
	wb_free(&rs.body);
	return tree;
}

const char *
request_text(struct search *s, const struct request *rq)
{
	struct response	 rs;
	const char	*text = NULL;

	if (fetch(s, rq, &rs) == 0)
		text = search_trim(s, (const char *)rs.body.p, rs.body.len);
	wb_free(&rs.body);
	return text;
}

const struct json *
request_tree(struct search *s, const struct request *rq, const char *path)
{
	return search_keep(s, fetch_tree(s, rq, path));
}

const char *
request_bearer(struct search *s, const struct request *rq)
{
	const struct json	*tree = request_tree(s, rq, "access_token");

	return tree == NULL ? NULL :
	    search_bearer(s, tree_text(tree, "access_token"));
}

int
request_pages(struct search *s, struct request *rq, const char *path,
    page_fn *fn, void *arg)
{
	struct json	*page;
	int		 rc;

	do {
		if ((page = fetch_tree(s, rq, path)) == NULL)
			return -1;
		rc = fn(s, page, rq, arg);
		json_free(page);
	} while (rc == 1);
	return rc;
}
