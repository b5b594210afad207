/*
 * The parser of resolv.conf(5) and its search rules.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "dnsd/resolver/resolv_conf.h"

#define BLANKS		" \t"
#define NDOTS_MAX	15
#define TIMEOUT_S	5
#define TIMEOUT_MAX_S	30
#define ATTEMPTS	2
#define ATTEMPTS_MAX	5

static void
add_server(struct resolv_conf *c, const char *word)
{
	struct sockaddr_storage	 ss;
	char			*ip = xstrndup(word, strcspn(word, "%"));

	if (c->servers.n < RESOLV_SERVERS_MAX &&
	    addr_parse(ip, 0, &ss) == 0 && addr_port(&ss) == 0 &&
	    (ss.ss_family == AF_INET6 || strcmp(ip, word) == 0))
		strs_add(&c->servers, word);
	free(ip);
}

static void
add_domain(struct resolv_conf *c, const char *word)
{
	char	*domain;
	size_t	 n;

	word += *word == '.';
	n = strlen(word);
	domain = xstrndup(word, n - (n > 0 && word[n - 1] == '.'));
	if (c->search.n < RESOLV_SEARCH_MAX)
		strs_add(&c->search, domain);
	free(domain);
}

/* Sets *value if the word is the prefix and a number. */
static void
number_option(const char *word, const char *prefix, long min, long max,
    unsigned *value)
{
	long	n;

	if (strncmp(word, prefix, strlen(prefix)) != 0)
		return;
	n = strtol(word + strlen(prefix), NULL, 10);
	if (n < min)
		n = min;
	*value = (unsigned)(n > max ? max : n);
}

static void
add_option(struct resolv_conf *c, const char *word)
{
	number_option(word, "ndots:", 0, NDOTS_MAX, &c->ndots);
	number_option(word, "timeout:", 1, TIMEOUT_MAX_S, &c->timeout_s);
	number_option(word, "attempts:", 1, ATTEMPTS_MAX, &c->attempts);
	c->rotate |= strcmp(word, "rotate") == 0;
	c->use_vc |= strcmp(word, "use-vc") == 0;
	c->no_aaaa |= strcmp(word, "no-aaaa") == 0;
	c->no_tld_query |= strcmp(word, "no-tld-query") == 0;
}

static void
parse_line(struct resolv_conf *c, char *line)
{
	char	*key, *word, *save;

	line[strcspn(line, "#;\r")] = '\0';
	if ((key = strtok_r(line, BLANKS, &save)) != line ||
	    (word = strtok_r(NULL, BLANKS, &save)) == NULL)
		return;
	if (strcmp(key, "nameserver") == 0)
		add_server(c, word);
	else if (strcmp(key, "domain") == 0) {
		strs_clear(&c->search);
		add_domain(c, word);
	} else if (strcmp(key, "search") == 0) {
		strs_clear(&c->search);
		for (; word != NULL; word = strtok_r(NULL, BLANKS, &save))
			add_domain(c, word);
	} else if (strcmp(key, "options") == 0)
		for (; word != NULL; word = strtok_r(NULL, BLANKS, &save))
			add_option(c, word);
}

void
resolv_conf_parse(struct resolv_conf *c, char *text, const char *hostname)
{
	const char	*domain = strchr(hostname, '.');
	char		*line;

	*c = (struct resolv_conf){
		.ndots = 1, .timeout_s = TIMEOUT_S, .attempts = ATTEMPTS
	};
	while ((line = strsep(&text, "\n")) != NULL)
		parse_line(c, line);
	if (c->search.n == 0 && domain != NULL)
		add_domain(c, domain);
}

void
resolv_conf_clear(struct resolv_conf *c)
{
	strs_clear(&c->servers);
	strs_clear(&c->search);
}

bool
resolv_conf_equal(const struct resolv_conf *a, const struct resolv_conf *b)
{
	return strs_equal(&a->servers, &b->servers) &&
	    strs_equal(&a->search, &b->search) && a->ndots == b->ndots &&
	    a->timeout_s == b->timeout_s && a->attempts == b->attempts &&
	    a->rotate == b->rotate && a->use_vc == b->use_vc &&
	    a->no_aaaa == b->no_aaaa && a->no_tld_query == b->no_tld_query;
}

static void
add_name(struct strs *names, const char *host, const char *domain)
{
	char	*name;

	xasprintf(&name, "%s%s%s", host, *domain == '\0' ? "" : ".", domain);
	if (!strs_has(names, name))
		strs_add(names, name);
	free(name);
}

void
resolv_conf_names(const struct resolv_conf *c, const char *host,
    struct strs *names)
{
	size_t	dots = 0, n, i;

	for (n = 0; host[n] != '\0'; n++)
		dots += host[n] == '.';
	if (n > 0 && host[n - 1] == '.') {
		add_name(names, host, "");
		return;
	}
	if (dots >= c->ndots)
		add_name(names, host, "");
	for (i = 0; i < c->search.n; i++)
		add_name(names, host, c->search.item[i]);
	if (dots > 0 || c->search.n == 0 || !c->no_tld_query)
		add_name(names, host, "");
}
