/*
 * Refuses requests whose head the HTTP library accepts, but which a proxy in
 * front of us could read in another way than we do.  The answers are those of
 * Consul's server.  Parsing is the library's: where a request ends, and what
 * its fields are.
 */
#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#include "apid/http/header_check.h"
#include "common/base/util.h"

/* The library's record of a field. */
#define FIELD_RECORD (8 * sizeof(void *))

struct fields {
	const char	*fault;
	unsigned	 status;
	const char	*length;	/* the first Content-Length */
	size_t		 nhosts;
};

/*
 * A path with %00 is refused: the library and we would see only the part before
 * the NUL, and that names another key.
 */
enum head_uri
head_uri(const char *uri, size_t *len)
{
	const unsigned char	*p = (const unsigned char *)uri;
	enum head_uri		 found = URI_GOOD;
	bool			 in_path = true;

	for (; *p != '\0'; p++) {
		if (*p <= ' ' || *p == 0x7f)
			found = URI_BAD;
		else if (*p == '?')
			in_path = false;
		else if (*p != '%' || found == URI_BAD)
			continue;
		else if (p[1] == '0' && p[2] == '0')
			found = URI_CUT;
		else if (in_path && (!isxdigit(p[1]) || !isxdigit(p[2])))
			found = URI_BAD;
	}
	*len = (size_t)(p - (const unsigned char *)uri);
	return found;
}

/* The path of http://host/path, the form that targets have for proxies. */
const char *
head_path(const char *url)
{
	size_t	n = strncasecmp(url, "http://", 7) == 0 ? 7 :
		    strncasecmp(url, "https://", 8) == 0 ? 8 : 0;

	if (n == 0)
		return url;
	return str_or(strchr(url + n, '/'), "/");
}

struct head_extent {
	uintptr_t	 end;		/* of the last line so far */
	size_t		 nfields;
};

/*
 * Skips what is not new text: the field of hide_cookies() in server.c, and the
 * last header field, which version 0.9 can list again in the trailer.
 */
static enum MHD_Result
extend_head(void *arg, enum MHD_ValueKind kind, const char *name,
    size_t name_len, const char *value, size_t len)
{
	struct head_extent	*e = arg;

	(void)kind;
	(void)name;
	(void)name_len;
	if ((uintptr_t)value > e->end) {
		e->end = (uintptr_t)value + len;
		e->nfields++;
	}
	return MHD_YES;
}

/* The library's own figure lacks the trailer, and is wrong in old versions. */
size_t
head_size(struct MHD_Connection *conn, const char *uri, size_t uri_len)
{
	struct head_extent	e = {
		.end = (uintptr_t)uri + uri_len + strlen(" HTTP/1.1")
	};

	MHD_get_connection_values_n(conn, MHD_HEADER_KIND | MHD_FOOTER_KIND,
	    extend_head, &e);
	return e.end - (uintptr_t)uri + strlen("\r\n\r\n") +
	    e.nfields * FIELD_RECORD;
}

static void
fault(struct fields *f, unsigned status, const char *text)
{
	if (f->fault != NULL)
		return;
	f->fault = text;
	f->status = status;
}

static bool
is_name(const char *name, size_t len)
{
	size_t	i;

	for (i = 0; i < len; i++)
		if (!isgraph((unsigned char)name[i]))
			return false;
	return true;
}

static bool
is_value(const char *value, size_t len)
{
	return memchr(value, '\0', len) == NULL &&
	    memchr(value, '\r', len) == NULL;
}

/*
 * A proxy may not see a Content-Length that is folded onto a second line.
 * Before version 1.0, the library appends that line to a copy of the field's
 * name, which lies behind the value.  Since then it overwrites the line break
 * with spaces, which leaves a wider gap than ": " between name and value.
 */
static bool
is_folded(const char *name, const char *value)
{
	static const char *const	framing[] = {
		"Content-Length", "Transfer-Encoding"
	};
	size_t				i, n;

	for (i = 0; i < NELEM(framing); i++) {
		n = strlen(framing[i]);
		if (strncasecmp(name, framing[i], n) != 0)
			continue;
		if (name[n] != '\0' || (uintptr_t)value < (uintptr_t)name)
			return true;
		return MHD_get_version()[0] != '0' &&
		    (uintptr_t)value - (uintptr_t)name > n + strlen(": ");
	}
	return false;
}

static enum MHD_Result
on_field(void *arg, enum MHD_ValueKind kind, const char *name, size_t name_len,
    const char *value, size_t len)
{
	struct fields	*f = arg;

	(void)kind;
	if (!is_name(name, name_len) || is_folded(name, value))
		fault(f, 400, "400 Bad Request: invalid header name");
	else if (value == NULL || !is_value(value, len))
		fault(f, 400, "400 Bad Request: invalid header value");
	else if (strcasecmp(name, "Host") == 0)
		f->nhosts++;
	else if (strcasecmp(name, "Content-Length") == 0) {
		if (f->length != NULL && strcmp(f->length, value) != 0)
			fault(f, 400, "400 Bad Request");
		f->length = value;
	} else if (strcasecmp(name, "Transfer-Encoding") == 0 &&
	    strcasecmp(value, "chunked") != 0)
		fault(f, 501, "Unsupported transfer encoding");
	return f->fault == NULL ? MHD_YES : MHD_NO;
}

unsigned
head_fault(struct MHD_Connection *conn, const char *version, const char **text)
{
	struct fields	f = { 0 };

	MHD_get_connection_values_n(conn, MHD_HEADER_KIND, on_field, &f);
	if (f.nhosts > 1)
		fault(&f, 400, "400 Bad Request: too many Host headers");
	else if (f.nhosts == 0 && strcmp(version, "HTTP/1.0") != 0)
		fault(&f, 400,
		    "400 Bad Request: missing required Host header");
	*text = f.fault;
	return f.status;
}
