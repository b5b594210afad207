/*
 * HTTP/1 answers (RFC 9112).  Lines may end in LF alone; a head that is no
 * head, or too long, is bad, and so is a length that is no number.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/codec/h1.h"
#include "common/base/util.h"

#define LENGTH_MAX	(UINT64_C(1) << 62)

static const char	malformed[] = "malformed HTTP response";

bool
http_is_token(const char *s)
{
	if (*s == '\0')
		return false;
	for (; *s != '\0'; s++)
		if (*s <= ' ' || *s >= 127 ||
		    strchr("()<>@,;:\\\"/[]?={}", *s) != NULL)
			return false;
	return true;
}

bool
http_is_field_value(const char *s)
{
	for (; *s != '\0'; s++)
		if (((unsigned char)*s < ' ' && *s != '\t') || *s == 127)
			return false;
	return true;
}

void
h1_request(const struct request *r, struct wbuf *out)
{
	size_t	 i;

	wb_printf(out, "%s %s HTTP/1.1\r\nHost: %s\r\n", r->method, r->path,
	    r->authority);
	for (i = 0; i < r->nfields; i++)
		wb_printf(out, "%s: %s\r\n", r->fields[i].name,
		    r->fields[i].value);
	wb_str(out, "Connection: close\r\n\r\n");
	if (r->body_len > 0)
		wb_bytes(out, r->body, r->body_len);
}

void
h1_init(struct h1 *h, bool to_head)
{
	memset(h, 0, sizeof(*h));
	h->to_head = to_head;
}

void
h1_clear(struct h1 *h)
{
	free(h->response.location);
	free(h->line);
	memset(h, 0, sizeof(*h));
}

static void
bad(struct h1 *h, const char *why)
{
	h->state = H1_BAD;
	h->error = why;
}

/* ---- lines ---- */

static bool
is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* "HTTP/1.1 200 OK".  Like Go, this accepts any version and extra spaces. */
static void
status_line(struct h1 *h, const char *line)
{
	struct response	*r = &h->response;
	const char	*p;

	free(r->location);
	r->location = NULL;
	h->chunked = h->has_length = h->bad_length = false;
	if (strncmp(line, "HTTP/", 5) != 0 || !is_digit(line[5]) ||
	    line[6] != '.' || !is_digit(line[7]) || line[8] != ' ') {
		bad(h, malformed);
		return;
	}
	p = line + 8 + strspn(line + 8, " ");
	if (*p == '0' || strspn(p, "0123456789") != 3 ||
	    (p[3] != ' ' && p[3] != '\0')) {
		bad(h, malformed);
		return;
	}
	h->old = strncmp(line + 5, "1.1", 3) < 0;
	r->code = strtol(p, NULL, 10);
	/* A long reason is cut. */
	(void)snprintf(r->status, sizeof(r->status), "%s", p);
	h->state = H1_HEAD;
}

const char *
h1_field_value(const char *line, const char *name)
{
	size_t	 n = strlen(name);

	if (strncasecmp(line, name, n) != 0 || line[n] != ':')
		return NULL;
	line += n + 1;
	return line + strspn(line, " \t");
}

static void
set_length(struct h1 *h, const char *v)
{
	uint64_t	 n = 0;
	const char	*p;

	for (p = v; *p >= '0' && *p <= '9' && n < LENGTH_MAX / 16; p++)
		n = n * 10 + (uint64_t)(*p - '0');
	if (*v == '\0')
		return;
	if (p == v || *p != '\0' || (h->has_length && h->left != n)) {
		h->bad_length = true;
		return;
	}
	h->has_length = true;
	h->left = n;
}

static void
header_line(struct h1 *h, const char *line)
{
	const char	*v;

	if (h->on_field != NULL)
		h->on_field(line, h->field_arg);
	if (strchr(line, ':') == NULL)
		bad(h, "malformed MIME header line");
	else if ((v = h1_field_value(line, "Content-Length")) != NULL)
		set_length(h, v);
	else if ((v = h1_field_value(line, "Transfer-Encoding")) != NULL) {
		if (strcasecmp(v, "chunked") == 0)
			h->chunked = true;
		else if (!h->old && strcasecmp(v, "identity") != 0)
			bad(h, "unsupported transfer encoding");
	} else if ((v = h1_field_value(line, "Location")) != NULL &&
	    h->response.location == NULL)
		h->response.location = xstrdup(v);
}

static void
head_end(struct h1 *h)
{
	long	 code = h->response.code;

	if (code < 200 && code != 101) {
		h->state = H1_STATUS;
		return;
	}
	if (h->bad_length && !h->chunked) {
		bad(h, "bad Content-Length");
		return;
	}
	h->response.complete = true;
	if (h->to_head || code == 204 || code == 304)
		h->state = H1_DONE;
	else if (h->chunked)
		h->state = H1_CHUNK_SIZE;
	else if (h->has_length)
		h->state = h->left > 0 ? H1_BODY_LENGTH : H1_DONE;
	else
		h->state = H1_BODY_EOF;
}

/* "1a;extension" */
static void
chunk_size(struct h1 *h, const char *line)
{
	uint64_t	 n = 0;
	const char	*p;
	int		 d;

	for (p = line; n < LENGTH_MAX / 16; p++) {
		if (*p >= '0' && *p <= '9')
			d = *p - '0';
		else if ((*p | 32) >= 'a' && (*p | 32) <= 'f')
			d = (*p | 32) - 'a' + 10;
		else
			break;
		n = n * 16 + (uint64_t)d;
	}
	if (p == line || (*p != '\0' && *p != ';' && *p != ' ')) {
		bad(h, "invalid chunk");
		return;
	}
	h->left = n;
	h->state = n > 0 ? H1_CHUNK : H1_TRAILER;
}

static void
on_line(struct h1 *h, const char *line)
{
	switch (h->state) {
	case H1_STATUS:
		status_line(h, line);
		break;
	case H1_HEAD:
		if (*line == '\0')
			head_end(h);
		else
			header_line(h, line);
		break;
	case H1_CHUNK_SIZE:
		chunk_size(h, line);
		break;
	case H1_CHUNK_END:
		if (*line == '\0')
			h->state = H1_CHUNK_SIZE;
		else
			bad(h, "invalid chunk");
		break;
	case H1_TRAILER:
		if (*line == '\0')
			h->state = H1_DONE;
		break;
	case H1_BODY_LENGTH:
	case H1_BODY_EOF:
	case H1_CHUNK:
	case H1_DONE:
	case H1_BAD:
		break;
	}
}

/* Keeps a part of a line; the number of bytes taken. */
static size_t
feed_line(struct h1 *h, const uint8_t *p, size_t n)
{
	const uint8_t	*nl = memchr(p, '\n', n);
	size_t		 k = nl != NULL ? (size_t)(nl - p) + 1 : n, kept = k;
	bool		 folded;

	/* Of a body each line counts by itself. */
	if (h->state == H1_CHUNK_SIZE || h->state == H1_CHUNK_END)
		h->head_len = h->line_len;
	if ((h->head_len += k) > RESPONSE_HEAD_MAX) {
		bad(h, "server response headers are too long");
		return n;
	}
	if (h->line_len + k > RESPONSE_FIELD_MAX)
		kept = RESPONSE_FIELD_MAX - h->line_len;
	if (h->line_len + kept + 1 > h->line_cap) {
		h->line_cap = h->line_len + kept + 256;
		h->line = xrealloc(h->line, h->line_cap);
	}
	memcpy(h->line + h->line_len, p, kept);
	h->line_len += kept;
	if (nl == NULL)
		return k;
	/* RFC 9112, 5.2: nothing that is looked for goes on in such a line. */
	folded = h->state == H1_HEAD && (h->line[0] == ' ' ||
	    h->line[0] == '\t');
	h->line_len--;
	while (h->line_len > 0 && (h->line[h->line_len - 1] == '\r' ||
	    h->line[h->line_len - 1] == ' ' ||
	    h->line[h->line_len - 1] == '\t'))
		h->line_len--;
	h->line[h->line_len] = '\0';
	if (memchr(h->line, '\0', h->line_len) != NULL)
		bad(h, malformed);
	else if (!folded)
		on_line(h, h->line);
	h->line_len = 0;
	return k;
}

static size_t
feed_body(struct h1 *h, const uint8_t *p, size_t n, body_fn *fn, void *arg)
{
	size_t	 k = n;

	if (h->state != H1_BODY_EOF && k > h->left)
		k = (size_t)h->left;
	if (h->state != H1_BODY_EOF && (h->left -= k) == 0)
		h->state = h->state == H1_CHUNK ? H1_CHUNK_END : H1_DONE;
	fn(p, k, arg);
	return k;
}

void
h1_feed(struct h1 *h, const uint8_t *p, size_t n, body_fn *fn, void *arg)
{
	size_t	 k = 0;

	while (n > 0) {
		switch (h->state) {
		case H1_BODY_LENGTH:
		case H1_BODY_EOF:
		case H1_CHUNK:
			k = feed_body(h, p, n, fn, arg);
			break;
		case H1_STATUS:
		case H1_HEAD:
		case H1_CHUNK_SIZE:
		case H1_CHUNK_END:
		case H1_TRAILER:
			k = feed_line(h, p, n);
			break;
		case H1_DONE:
		case H1_BAD:
			return;
		}
		p += k;
		n -= k;
	}
}

void
h1_eof(struct h1 *h)
{
	if (h->state == H1_BODY_EOF)
		h->state = H1_DONE;
	else if (h->state != H1_DONE && h->state != H1_BAD)
		bad(h, h->state == H1_STATUS && h->line_len == 0 &&
		    h->response.code == 0 ? "EOF" : "unexpected EOF");
}
