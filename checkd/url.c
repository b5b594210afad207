/*
 * The URLs of HTTP checks and their redirects.  libcurl parses them, after this
 * file has rewritten the forms that only Go accepts.
 */
#include <bsd/string.h>
#include <curl/curl.h>
#include <idn2.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "checkd/outcome.h"
#include "checkd/target.h"

#define SCHEME_CHARS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-."

/* Appends n bytes.  It escapes those in `also`, and all beyond ASCII. */
static void
put_escaped(struct wbuf *w, const char *s, size_t n, const char *also)
{
	size_t	 i;

	for (i = 0; i < n; i++)
		if ((uint8_t)s[i] > 127 || strchr(also, s[i]) != NULL)
			wb_printf(w, "%%%02X", (uint8_t)s[i]);
		else
			wb_u8(w, (uint8_t)s[i]);
}

/* No host means this one, and an international name is converted to ASCII. */
static void
put_host(struct wbuf *w, const char *s, size_t n)
{
	char	*host = xstrndup(s, n), *ascii = NULL;
	size_t	 i = 0;

	while (i < n && (uint8_t)s[i] <= 127)
		i++;
	if (i < n && idn2_to_ascii_8z(host, &ascii,
	    IDN2_NONTRANSITIONAL) == IDN2_OK)
		wb_str(w, ascii);
	else
		wb_str(w, n == 0 && *s == ':' ? "localhost" : host);
	idn2_free(ascii);
	free(host);
}

/* Appends the authority that s starts with, and returns what follows it. */
static const char *
put_authority(struct wbuf *w, const char *s)
{
	const char	*end = s + strcspn(s, "/?#");
	const char	*at = memrchr(s, '@', (size_t)(end - s));
	size_t		 n;

	/* The last '@' counts, so a password can contain others. */
	if (at != NULL) {
		put_escaped(w, s, (size_t)(at - s), "@ ");
		wb_u8(w, '@');
		s = at + 1;
	}
	n = strcspn(s, ":/?#");
	/* Brackets are meant for IPv6, but Go drops them from any host. */
	if (n > 2 && s[0] == '[' && s[n - 1] == ']')
		put_host(w, s + 1, n - 2);
	else
		put_host(w, s, n);
	wb_bytes(w, s + n, (size_t)(end - s) - n);
	return end;
}

/* Returns an equivalent URL that libcurl accepts.  The caller frees it. */
static char *
rewritten(const char *url)
{
	struct wbuf	 w;
	size_t		 n = strspn(url, SCHEME_CHARS);

	wb_init(&w, 0);
	n = url[n] == ':' ? n + 1 : 0;
	if (strncmp(url + n, "//", 2) == 0) {
		wb_bytes(&w, url, n + 2);
		url = put_authority(&w, url + n + 2);
	}
	n = strcspn(url, "?");
	put_escaped(&w, url, n, " \"<>\\^`{|}");
	for (url += n; *url != '\0'; url++)
		put_escaped(&w, *url == ' ' ? "+" : url, 1, "");
	return wb_detach_str(&w);
}

/* Sets a URL, or follows a reference from the one that is set. */
static CURLUcode
url_set(CURLU *u, const char *url)
{
	char		*text = rewritten(url);
	const char	*p;
	CURLUcode	 code = CURLUE_OK;

	/* Older versions of libcurl would let them into the request. */
	for (p = text; *p != '\0'; p++)
		if ((uint8_t)*p < ' ' || *p == 127)
			code = CURLUE_MALFORMED_INPUT;
	if (code == CURLUE_OK)
		code = curl_url_set(u, CURLUPART_URL, text,
		    CURLU_NON_SUPPORT_SCHEME);
	free(text);
	return code;
}

static int
bad_url(const char *url, const char *why, char **err)
{
	char	*shown = url_shown(url);

	xasprintf(err, "parse \"%s\": %s", shown, why);
	free(shown);
	return -1;
}

static char *
part(CURLU *u, CURLUPart what, unsigned flags)
{
	char	*s = NULL, *copy;

	if (curl_url_get(u, what, &s, flags) != CURLUE_OK)
		return NULL;
	copy = xstrdup(s);
	curl_free(s);
	return copy;
}

static void
set_auth(CURLU *u, struct target *t)
{
	char	*user = part(u, CURLUPART_USER, CURLU_URLDECODE);
	char	*password = part(u, CURLUPART_PASSWORD, CURLU_URLDECODE);
	char	*both, *text;

	if (user != NULL || password != NULL) {
		xasprintf(&both, "%s:%s", str_or(user, ""),
		    str_or(password, ""));
		text = base64_text(both, strlen(both));
		xasprintf(&t->auth, "Basic %s", text);
		free(text);
		free(both);
	}
	free(user);
	free(password);
}

static char *
redacted(CURLU *u)
{
	char	*password = part(u, CURLUPART_PASSWORD, 0);

	if (password != NULL)
		(void)curl_url_set(u, CURLUPART_PASSWORD, "xxxxx", 0);
	free(password);
	return part(u, CURLUPART_URL, 0);
}

/* The parts that a connection needs. */
static int
url_parts(CURLU *u, struct target *t)
{
	char	*host = part(u, CURLUPART_HOST, 0);
	char	*port = part(u, CURLUPART_PORT, CURLU_DEFAULT_PORT);
	char	*path = part(u, CURLUPART_PATH, 0);
	char	*query = part(u, CURLUPART_QUERY, 0);
	char	*zone = part(u, CURLUPART_ZONEID, 0);
	int	 rc = -1;

	if (host != NULL && port != NULL && target_host(t, host) == 0 &&
	    strlcpy(t->zone, str_or(zone, ""), sizeof(t->zone)) <
	    sizeof(t->zone)) {
		t->port = (uint16_t)strtoul(port, NULL, 10);
		xasprintf(&t->path, "%s%s%s", str_or(path, "/"),
		    query != NULL ? "?" : "", str_or(query, ""));
		t->hostport = target_authority(t->host, t->port, t->tls);
		set_auth(u, t);
		t->url = redacted(u);
		rc = t->port != 0 && t->url != NULL ? 0 : -1;
	}
	free(host);
	free(port);
	free(path);
	free(query);
	free(zone);
	return rc;
}

char *
target_join(const char *base, const char *url)
{
	CURLU	*u = curl_url();
	char	*out = NULL;

	if (u != NULL && url_set(u, base) == CURLUE_OK &&
	    url_set(u, url) == CURLUE_OK)
		out = part(u, CURLUPART_URL, 0);
	curl_url_cleanup(u);
	return out;
}

static int
url_scheme(CURLU *u, const char *url, const char *method, struct target *t,
    char **err)
{
	char	*scheme = NULL, *why, *shown;
	int	 rc = -1;

	if (curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) != CURLUE_OK)
		return bad_url(url, "no scheme", err);
	t->tls = strcmp(scheme, "https") == 0;
	if (t->tls || strcmp(scheme, "http") == 0)
		rc = 0;
	else {
		xasprintf(&why, "unsupported protocol scheme \"%s\"", scheme);
		shown = url_shown(url);
		*err = http_failure(method, shown, why);
		free(shown);
		free(why);
	}
	curl_free(scheme);
	return rc;
}

int
target_url(const char *url, const char *method, struct target *t, char **err)
{
	CURLU		*u;
	CURLUcode	 code;
	int		 rc = -1;

	memset(t, 0, sizeof(*t));
	if ((u = curl_url()) == NULL)
		return bad_url(url, "out of memory", err);
	code = url_set(u, url);
	if (code != CURLUE_OK)
		(void)bad_url(url, code == CURLUE_BAD_PORT_NUMBER ?
		    "invalid port" : "invalid URL", err);
	else if (url_scheme(u, url, method, t, err) == 0) {
		if (url_parts(u, t) == 0)
			rc = 0;
		else
			(void)bad_url(url, "bad host or port", err);
	}
	curl_url_cleanup(u);
	if (rc == -1)
		target_clear(t);
	return rc;
}
