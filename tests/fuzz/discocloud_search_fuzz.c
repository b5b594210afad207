/*
 * The providers of discocloud, with their XML, YAML, JSON and DNS parsers.  A
 * search yields only addresses, or an error of one line.
 *
 * The input has parts with a form feed between them.  The first is the query.
 * Each further one is the next file, DNS response, or HTTP response.  The last
 * kind begins with "!" for the status 403, or with "?" for 429.  The environment
 * is the lines of the second part.
 */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discocloud/search.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static const char	*rest, *end;
static char		*environment;
static size_t		 environment_len;

/* Returns the next part, which the caller frees.  At the end it is empty. */
static char *
next_part(size_t *len)
{
	const char	*stop = memchr(rest, '\f', (size_t)(end - rest));
	char		*part;

	*len = (size_t)((stop != NULL ? stop : end) - rest);
	part = xmemdup_str(rest, *len);
	rest += *len + (stop != NULL);
	return part;
}

static const char *
fake_fetch(const struct request *rq, struct response *rs)
{
	size_t	 len, skip;
	char	*part;

	if (strpbrk(str_or(rq->headers[0], ""), "\r\n") != NULL)
		abort();
	if (rest == end)
		return "no response";
	part = next_part(&len);
	rs->status = *part == '!' ? 403 : *part == '?' ? 429 : 200;
	skip = rs->status != 200;
	wb_bytes(&rs->body, part + skip, len - skip);
	free(part);
	return NULL;
}

static enum lookup_result
fake_lookup(const char *name, struct wbuf *packet)
{
	(void)name;
	wb_bytes(packet, rest, (size_t)(end - rest));
	return LOOKUP_FOUND;
}

static bool
fake_pause(uint64_t ms)
{
	return ms > 0;
}

static char *
fake_read_file(const char *path, size_t max, size_t *len)
{
	(void)path;
	(void)max;
	errno = ENOENT;
	return rest == end ? NULL : next_part(len);
}

static char *
fake_getenv(const char *name)
{
	size_t	 n = strlen(name);
	char	*p;

	for (p = environment; p < environment + environment_len;
	    p += strlen(p) + 1)
		if (strncmp(p, name, n) == 0 && p[n] == '=')
			return p + n + 1;
	return NULL;
}

static void
search(const struct cloud_query *q)
{
	static const struct search_io	io = { fake_fetch, fake_lookup,
	    fake_pause, fake_read_file, fake_getenv };
	struct search			s;
	size_t				i;

	if (search_run(&s, &io, q) == -1 &&
	    (s.error == NULL || strchr(s.error, '\n') != NULL))
		abort();
	for (i = 0; i < s.addrs.n; i++)
		if (strpbrk(s.addrs.item[i], " =\n") != NULL)
			abort();
	search_clear(&s);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct cloud_query	 q;
	char			*entry, *error;
	size_t			 i, len;

	if (n == 0)
		return 0;
	rest = (const char *)p;
	end = rest + n;
	entry = next_part(&len);
	environment = next_part(&environment_len);
	for (i = 0; i < environment_len; i++)
		if (environment[i] == '\n')
			environment[i] = '\0';
	if ((error = cloud_query_parse(entry, &q)) == NULL)
		search(&q);
	cloud_query_clear(&q);
	free(error);
	free(environment);
	free(entry);
	return 0;
}
