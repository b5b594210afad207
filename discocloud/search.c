/*
 * The state of a search, which all providers share.  See search.h.
 */
#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/charset.h"
#include "common/base/util.h"
#include "discocloud/search.h"

#define BACKOFF_MS	100	/* doubles with each try */
#define RETRY_AFTER_MAX	3600	/* seconds; more than any deadline */
#define ERROR_MAX	700	/* bytes; a condition has room for this */
#define SECRET_MIN	4	/* a shorter one would match ordinary words */

static int (*const providers[])(struct search *) = {
	[CLOUD_AWS] = aws_search,
	[CLOUD_AZURE] = azure_search,
	[CLOUD_DIGITALOCEAN] = digitalocean_search,
	[CLOUD_GCE] = gce_search,
	[CLOUD_K8S] = k8s_search,
	[CLOUD_LINODE] = linode_search,
	[CLOUD_SRV] = srv_search
};

static const struct {
	const char	*ours, *theirs, *url;
} endpoints[] = {
#define ENDPOINT(name, variable, url) { "DISCO_CLOUD_" #name, variable, url },
#include "discocloud/endpoint.def"
#undef ENDPOINT
};

int
search_run(struct search *s, const struct search_io *io,
    const struct cloud_query *q)
{
	size_t	i;

	*s = (struct search){ .io = io, .query = q };
	s->trees = json_new(JSON_ARRAY, NULL, 0, NULL, 0);
	for (i = 0; i < q->values.n; i++)
		if (cloud_key_is_secret(q->values.item[i].key))
			(void)search_secret(s, q->values.item[i].val);
	if (providers[q->provider](s) == 0)
		return 0;
	return s->skipped == NULL ? -1 :
	    search_fail(s, "%s; before that: %s", s->error, s->skipped);
}

void
search_clear(struct search *s)
{
	strs_clear(&s->addrs);
	strs_clear(&s->secrets);
	strs_clear(&s->strings);
	json_free(s->trees);
	free(s->error);
	free(s->skipped);
}

/* Returns the length of the longest secret with which the text begins, or 0. */
static size_t
secret_length(const struct search *s, const char *text)
{
	size_t	i, n, longest = 0;

	for (i = 0; i < s->secrets.n; i++) {
		n = strlen(s->secrets.item[i]);
		if (n > longest && strncmp(text, s->secrets.item[i], n) == 0)
			longest = n;
	}
	return longest;
}

/* A cloud's error can quote the request, including its credentials. */
int
search_fail(struct search *s, const char *format, ...)
{
	struct wbuf	 line;
	va_list		 ap;
	char		*text, *p;
	size_t		 n;

	va_start(ap, format);
	xvasprintf(&text, format, ap);
	va_end(ap);
	wb_init(&line, 0);
	for (p = text; *p != '\0' && line.len < ERROR_MAX; p += n) {
		if ((n = secret_length(s, p)) > 0)
			wb_str(&line, "(hidden)");
		else {
			wb_u8(&line, *p >= ' ' && *p <= '~' ? (uint8_t)*p : ' ');
			n = 1;
		}
	}
	free(text);
	free(s->error);
	s->error = wb_detach_str(&line);
	return -1;
}

void
search_skip(struct search *s)
{
	if (s->skipped == NULL)
		s->skipped = xstrdup(s->error);
}

static void
add_host(struct search *s, const char *host, unsigned port)
{
	bool	 v6 = strchr(host, ':') != NULL;
	char	*text;

	if (port == 0)
		text = xstrdup(host);
	else
		xasprintf(&text, v6 ? "[%s]:%u" : "%s:%u", host, port);
	if (s->addrs.n < SEARCH_ADDRS_MAX && !strs_has(&s->addrs, text))
		strs_add(&s->addrs, text);
	free(text);
}

void
search_add(struct search *s, const char *ip, unsigned port)
{
	if (addr_is_ip(ip))
		add_host(s, ip, port);
}

void
search_add_name(struct search *s, const char *name, unsigned port)
{
	if (addr_is_host_name(name) || addr_is_ip(name))
		add_host(s, name, port);
}

const char *
search_key(const struct search *s, const char *key)
{
	return strmap_get(&s->query->values, key);
}

const char *
search_env(const struct search *s, const char *name)
{
	return str_or(s->io->getenv(name), NULL);
}

const char *
search_base(struct search *s, const char *url)
{
	size_t	n;

	if (str_empty(url))
		return NULL;
	n = strlen(url);
	return search_printf(s, "%.*s", (int)(n - (url[n - 1] == '/')), url);
}

const char *
search_override(struct search *s, enum endpoint e)
{
	return search_base(s, search_env(s, endpoints[e].ours));
}

const char *
search_endpoint(struct search *s, enum endpoint e)
{
	const char	*url = search_override(s, e), *usual = endpoints[e].url;

	if (url != NULL)
		return url;
	if (endpoints[e].theirs != NULL)
		url = search_env(s, endpoints[e].theirs);
	/* Some of these variables hold a host without a scheme. */
	if (url != NULL && usual != NULL && strstr(url, "://") == NULL)
		url = search_printf(s, "%.*s://%s", (int)strcspn(usual, ":"),
		    usual, url);
	return search_base(s, str_or(url, usual));
}

const char *
search_printf(struct search *s, const char *format, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, format);
	xvasprintf(&text, format, ap);
	va_end(ap);
	strs_add(&s->strings, text);
	free(text);
	return s->strings.item[s->strings.n - 1];
}

const char *
search_escape(struct search *s, const char *text)
{
	struct wbuf	 w;
	const char	*escaped;

	wb_init(&w, 0);
	wb_escaped(&w, text, "");
	wb_u8(&w, '\0');
	escaped = search_printf(s, "%s", (const char *)w.p);
	wb_free(&w);
	return escaped;
}

const char *
search_secret(struct search *s, const char *text)
{
	if (text == NULL)
		return NULL;
	if (strlen(text) >= SECRET_MIN) {
		strs_add(&s->secrets, text);
		strs_add(&s->secrets, search_escape(s, text));
	}
	return search_printf(s, "%s", text);
}

const char *
search_bearer(struct search *s, const char *token)
{
	return search_printf(s, "Authorization: Bearer %s",
	    search_secret(s, token));
}

const char *
search_trim(struct search *s, const char *text, size_t len)
{
	while (len > 0 && (unsigned char)text[len - 1] <= ' ')
		len--;
	return search_printf(s, "%.*s", (int)len, len == 0 ? "" : text);
}

/* Sets *missing to true if the file does not exist. */
static const char *
read_text(struct search *s, const char *path, bool *missing)
{
	const char	*trimmed;
	char		*text;
	size_t		 len;
	unsigned	 odd;

	if ((text = s->io->read_file(path, SEARCH_FILE_MAX, &len)) == NULL) {
		*missing = errno == ENOENT || errno == ENOTDIR;
		(void)search_fail(s, "cannot read %s: %s%s", path,
		    strerror(errno), errno != EACCES ? "" :
		    "; an agent runs the query as the user _discochk");
		return NULL;
	}
	text = text_take(text, &len, &odd);
	trimmed = search_trim(s, text, len);
	free(text);
	return trimmed;
}

const char *
search_file(struct search *s, const char *path)
{
	bool		 missing;
	const char	*text = read_text(s, path, &missing);

	if (text == NULL || *text != '\0')
		return text;
	(void)search_fail(s, "%s is empty", path);
	return NULL;
}

const char *
search_home_file(struct search *s, const char *name, const char **path)
{
	const char	*text, *home = str_or(search_env(s, "DISCO_CLOUD_HOME"),
			    search_env(s, "HOME"));
	bool		 missing = false;

	if (home == NULL)
		return NULL;
	*path = search_printf(s, "%s/%s", search_base(s, home), name);
	if ((text = read_text(s, *path, &missing)) == NULL && !missing)
		search_skip(s);
	return text;
}

const struct json *
search_keep(struct search *s, struct json *tree)
{
	if (tree != NULL)
		tree_append(s->trees, tree);
	return tree;
}

/* The delay is random because a whole fleet can start at the same moment. */
bool
search_backoff(struct search *s, unsigned tries, long at_least_s)
{
	uint32_t	ms;

	if (tries >= SEARCH_TRIES || at_least_s > RETRY_AFTER_MAX)
		return false;
	ms = BACKOFF_MS << (tries - 1);
	ms += arc4random_uniform(ms);
	return s->io->pause(ms + (at_least_s > 0 ? at_least_s * 1000 : 0));
}
