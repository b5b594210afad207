/*
 * Any URL taken apart, by libcurl.
 */
#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "checkd/outcome.h"
#include "checkd/target.h"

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

	if (host != NULL && port != NULL && zone == NULL &&
	    target_host(t, host) == 0) {
		t->port = (uint16_t)strtoul(port, NULL, 10);
		xasprintf(&t->path, "%s%s%s", str_or(path, "/"),
		    query != NULL ? "?" : "", str_or(query, ""));
		if (t->port == (t->tls ? 443 : 80))
			t->hostport = xstrdup(host);
		else
			xasprintf(&t->hostport, "%s:%u", host, t->port);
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

static CURLUcode
url_read(CURLU *u, const char *url)
{
	int		 n = (int)strcspn(url, ":") + 3;
	char		*whole = NULL;
	CURLUcode	 code;

	/* "http://:80/": no host is this one, as in target_hostport(). */
	if (strncmp(url + n - 3, "://:", 4) == 0)
		xasprintf(&whole, "%.*slocalhost%s", n, url, url + n);
	code = curl_url_set(u, CURLUPART_URL, whole != NULL ? whole : url,
	    CURLU_NON_SUPPORT_SCHEME | CURLU_URLENCODE);
	free(whole);
	return code;
}

char *
target_join(const char *base, const char *url)
{
	CURLU	*u = curl_url();
	char	*out = NULL;

	if (u != NULL && url_read(u, base) == CURLUE_OK &&
	    curl_url_set(u, CURLUPART_URL, url,
	    CURLU_NON_SUPPORT_SCHEME | CURLU_URLENCODE) == CURLUE_OK)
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
	code = url_read(u, url);
	if (code != CURLUE_OK)
		(void)bad_url(url, curl_url_strerror(code), err);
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
