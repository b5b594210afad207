/*
 * Statuses and outputs of checks.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/names.h"
#include "checkd/outcome.h"

const char	passing[] = HEALTH_PASSING;
const char	warning[] = HEALTH_WARNING;
const char	critical[] = HEALTH_CRITICAL;

void
threshold_resume(struct threshold *t, const char *status)
{
	t->begun = true;
	if (strcmp(status, critical) == 0)
		t->bad = t->need_bad;
	else if (strcmp(status, passing) == 0)
		t->good = t->need_good;
}

const char *
threshold_count(struct threshold *t, const char *status)
{
	if (!t->begun) {
		t->begun = true;
		t->good = t->need_good;
		t->bad = t->need_bad;
	}
	if (strcmp(status, critical) != 0) {
		t->bad = 0;
		return ++t->good >= t->need_good ? status : NULL;
	}
	t->good = 0;
	if (++t->bad >= t->need_bad)
		return status;
	return t->need_warn > 0 && t->bad >= t->need_warn ? warning : NULL;
}

char *
output_text(const uint8_t *p, size_t n)
{
	char	*s = xmemdup_str(p, n);
	size_t	 i;

	for (i = 0; i < n; i++)
		if (s[i] == '\0')
			s[i] = '?';
	return s;
}

const char *
error_text(int error, char *buf, size_t len)
{
	(void)snprintf(buf, len, "%s", strerror(error));
	buf[0] = (char)tolower((unsigned char)buf[0]);
	return buf;
}

/* ---- HTTP ---- */

const char *
http_status(long code)
{
	if (code >= 200 && code <= 299)
		return passing;
	return code == 429 ? warning : critical;
}

const char *
http_reason(long code)
{
	static const struct { long code; const char *text; } reasons[] = {
		{ 200, "OK" },
		{ 201, "Created" },
		{ 202, "Accepted" },
		{ 203, "Non-Authoritative Information" },
		{ 204, "No Content" },
		{ 206, "Partial Content" },
		{ 301, "Moved Permanently" },
		{ 302, "Found" },
		{ 303, "See Other" },
		{ 304, "Not Modified" },
		{ 307, "Temporary Redirect" },
		{ 308, "Permanent Redirect" },
		{ 400, "Bad Request" },
		{ 401, "Unauthorized" },
		{ 403, "Forbidden" },
		{ 404, "Not Found" },
		{ 405, "Method Not Allowed" },
		{ 406, "Not Acceptable" },
		{ 408, "Request Timeout" },
		{ 409, "Conflict" },
		{ 410, "Gone" },
		{ 413, "Request Entity Too Large" },
		{ 415, "Unsupported Media Type" },
		{ 421, "Misdirected Request" },
		{ 422, "Unprocessable Entity" },
		{ 429, "Too Many Requests" },
		{ 431, "Request Header Fields Too Large" },
		{ 500, "Internal Server Error" },
		{ 501, "Not Implemented" },
		{ 502, "Bad Gateway" },
		{ 503, "Service Unavailable" },
		{ 504, "Gateway Timeout" },
		{ 505, "HTTP Version Not Supported" },
		{ 507, "Insufficient Storage" },
	};
	size_t	 i;

	for (i = 0; i < NELEM(reasons); i++)
		if (reasons[i].code == code)
			return reasons[i].text;
	return "";
}

char *
http_output(const char *method, const char *url, const char *status,
    const struct tail *body)
{
	const uint8_t	*p;
	char		*text, *out;
	size_t		 n;

	p = tail_bytes(body, &n);
	text = output_text(p, n);
	xasprintf(&out, "HTTP %s %s: %s Output: %s", method, url, status,
	    text);
	free(text);
	return out;
}

char *
http_failure(const char *method, const char *url, const char *reason)
{
	char	*out, *name = xstrdup(method), *p;

	for (p = name; *p != '\0'; p++)
		*p = (char)(p == name ? toupper((unsigned char)*p) :
		    tolower((unsigned char)*p));
	xasprintf(&out, "%s \"%s\": %s", name, url, reason);
	free(name);
	return out;
}

/* ---- scripts ---- */

const char *
script_status(const struct msg_exited *m)
{
	if (m->end != RUN_EXIT)
		return critical;
	switch (m->code) {
	case 0:
		return passing;
	case 1:
		return warning;
	default:
		return critical;
	}
}

char *
script_output(const struct msg_exited *m, int64_t timeout_ns)
{
	char	*text, *cut = NULL, *out = NULL, dur[32];

	text = output_text(m->output.p, m->output.n);
	if (m->total > m->output.n) {
		xasprintf(&cut, "Captured %zu of %llu bytes\n...\n%s",
		    m->output.n, (unsigned long long)m->total, text);
		free(text);
		text = cut;
	}
	if (m->end == RUN_TIMEOUT) {
		xasprintf(&out, "Timed out (%s) running check%s%s",
		    dur_format(timeout_ns, dur, sizeof(dur)),
		    *text != '\0' ? "\n\n" : "", text);
		free(text);
		return out;
	}
	if (m->end == RUN_REFUSED || m->end == RUN_FAILED) {
		free(text);
		return xstrdup(str_or(m->error, "could not be started"));
	}
	return text;
}
