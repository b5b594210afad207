/*
 * The gate for HTTP/1; see gate.h.  It accepts only the plainest form of a
 * request.  The response passes unchanged, and is parsed only to find its end.
 */
#include <bsd/stdlib.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/codec/h1.h"
#include "common/proxy/gate_int.h"
#include "common/proxy/gate_rules.h"

#define HEAD_END	"\r\n\r\n"

enum stage { READING_HEAD, READING_BODY, FORWARDED, RESPONDING };

struct gate_h1 {
	struct gate	 gate;
	enum stage	 stage;
	struct wbuf	 in;		/* the request head received so far */
	struct wbuf	 request;	/* the request for the application */
	long long	 body_left;	/* -1 without a Content-Length */
	struct h1	 response;
};

static void
refuse(struct gate_h1 *g, enum gate_status status)
{
	const char *text = "Bad Request";

	if (status == GATE_NOT_FOUND)
		text = "Not Found";
	else if (status == GATE_LENGTH_REQUIRED)
		text = "Length Required";
	else if (status == GATE_TOO_LARGE)
		text = "Content Too Large";
	else if (status == GATE_BAD_GATEWAY)
		text = "Bad Gateway";
	wb_printf(&g->gate.to_caller, "HTTP/1.1 %d %s\r\nContent-Length: 0\r\n"
	    "Connection: close" HEAD_END, (int)status, text);
	g->gate.done = true;
}

/* Cuts off the next line, or returns NULL after the last one. */
static char *
next_line(char **rest)
{
	char *line = *rest, *end = strstr(line, "\r\n");

	if (end == NULL)
		return NULL;
	*end = '\0';
	*rest = end + strlen("\r\n");
	return line;
}

static enum gate_status
read_length(struct gate_h1 *g, const char *value)
{
	const char *error;

	if (g->body_left != -1 || *value < '0' || *value > '9' ||
	    value[strspn(value, "0123456789")] != '\0')
		return GATE_BAD_REQUEST;
	g->body_left = strtonum(value, 0, GATE_BODY_MAX, &error);
	return error == NULL ? GATE_PASSES : GATE_TOO_LARGE;
}

static enum gate_status
read_field(struct gate_h1 *g, char *line)
{
	const char	*name = strsep(&line, ":");
	char		*end;

	if (line == NULL)
		return GATE_BAD_REQUEST;
	line += strspn(line, " \t");
	end = line + strlen(line);
	while (end > line && (end[-1] == ' ' || end[-1] == '\t'))
		*--end = '\0';
	if (!gate_field_is_valid(name, line))
		return GATE_BAD_REQUEST;
	if (strcasecmp(name, "transfer-encoding") == 0)
		return GATE_LENGTH_REQUIRED;
	if (strcasecmp(name, "content-length") == 0)
		return read_length(g, line);
	if (!gate_drops_field(&g->gate, name))
		wb_printf(&g->request, "%s: %s\r\n", name, line);
	return GATE_PASSES;
}

/* Parses and re-encodes the head. Each line of the text ends with CRLF. */
static enum gate_status
read_head(struct gate_h1 *g, char *text)
{
	char			*version = next_line(&text), *line;
	const char		*method = strsep(&version, " ");
	const char		*target = strsep(&version, " ");
	enum gate_status	 status = GATE_PASSES;

	if (method == NULL || target == NULL ||
	    (!str_equal(version, "HTTP/1.1") && !str_equal(version, "HTTP/1.0")))
		return GATE_BAD_REQUEST;
	wb_printf(&g->request, "%s %s %s\r\n", method, target, version);
	while (status == GATE_PASSES && (line = next_line(&text)) != NULL)
		status = read_field(g, line);
	if (status != GATE_PASSES)
		return status;
	if (g->body_left != -1)
		wb_printf(&g->request, "Content-Length: %lld\r\n", g->body_left);
	else
		g->body_left = 0;
	wb_str(&g->request, "Connection: close" HEAD_END);
	h1_init(&g->response, strcmp(method, "HEAD") == 0);
	return gate_judge(g->gate.path, method, target, g->body_left > 0);
}

/* Returns the number of bytes that belong to the head. */
static size_t
take_head(struct gate_h1 *g, const uint8_t *p, size_t n)
{
	const size_t		 end = strlen(HEAD_END);
	enum gate_status	 status = GATE_PASSES;
	size_t			 i = 0;

	while (i < n && status == GATE_PASSES && g->stage == READING_HEAD) {
		if (p[i] == '\0')
			status = GATE_BAD_REQUEST;
		wb_u8(&g->in, p[i++]);
		if (g->in.len > GATE_HEAD_MAX)
			status = GATE_TOO_LARGE;
		if (status != GATE_PASSES || g->in.len < end ||
		    memcmp(g->in.p + g->in.len - end, HEAD_END, end) != 0)
			continue;
		g->in.p[g->in.len - strlen("\r\n")] = '\0';
		status = read_head(g, (char *)g->in.p);
		g->stage = READING_BODY;
	}
	if (status != GATE_PASSES)
		refuse(g, status);
	return i;
}

/* Whatever follows the request is dropped. */
static void
from_caller(struct gate *gate, const uint8_t *p, size_t n)
{
	struct gate_h1	*g = (struct gate_h1 *)gate;
	const size_t	 head = gate->done ? 0 : take_head(g, p, n);

	if (gate->done || g->stage != READING_BODY)
		return;
	n -= head;
	if (n > (size_t)g->body_left)
		n = (size_t)g->body_left;
	wb_bytes(&g->request, p + head, n);
	g->body_left -= (long long)n;
	if (g->body_left > 0)
		return;
	wb_bytes(&gate->to_app, g->request.p, g->request.len);
	g->stage = FORWARDED;
}

static void
ignore_body(const uint8_t *p, size_t n, void *arg)
{
	(void)p;
	(void)n;
	(void)arg;
}

static void
from_app(struct gate *gate, const uint8_t *p, size_t n)
{
	struct gate_h1 *g = (struct gate_h1 *)gate;

	if (gate->done || g->stage < FORWARDED)
		return;
	g->stage = RESPONDING;
	wb_bytes(&gate->to_caller, p, n);
	h1_feed(&g->response, p, n, ignore_body, NULL);
	gate->done = g->response.state == H1_DONE || g->response.state == H1_BAD;
}

static void
app_closed(struct gate *gate)
{
	struct gate_h1 *g = (struct gate_h1 *)gate;

	if (!gate->done && g->stage != RESPONDING)
		refuse(g, GATE_BAD_GATEWAY);
	gate->done = true;
}

static void
clear(struct gate *gate)
{
	struct gate_h1 *g = (struct gate_h1 *)gate;

	wb_free(&g->in);
	wb_free(&g->request);
	h1_clear(&g->response);
}

struct gate *
gate_h1_new(void)
{
	static const struct gate_ops	 ops = {
		from_caller, from_app, app_closed, clear
	};
	struct gate_h1			*g = xcalloc(1, sizeof(*g));

	g->gate.ops = &ops;
	g->body_left = -1;
	wb_init(&g->in, 0);
	wb_init(&g->request, 0);
	return &g->gate;
}
