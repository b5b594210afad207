/*
 * Templates of addresses: see sockaddr.h.
 *
 *	text	  = { characters | "{{" pipeline "}}" }
 *	pipeline  = command { "|" command }
 *	command	  = NAME { "string" | `string` | number } | "(" pipeline ")" |
 *		    "."
 *
 * A command gets what stands before the "|" as its last argument.
 */
#include <ctype.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"
#include "common/sockaddr/sockaddr_ops.h"

#define ARGS_MAX	2
#define ARG_MAX		256
#define DEPTH_MAX	8	/* of parentheses */

static void
addrs_clear(struct addrs *v)
{
	free(v->item);
	free(v->text);
	memset(v, 0, sizeof(*v));
}

/* ---- commands ---- */

enum command {
	GET_ALL, GET_DEFAULT, GET_PRIVATE, GET_PUBLIC, PRIVATE_IP, PRIVATE_IPS,
	PUBLIC_IP, PUBLIC_IPS, INTERFACE_IP, INTERFACE_IPS, INCLUDE, EXCLUDE,
	SORT, UNIQUE, LIMIT, OFFSET, MATH, ATTR, JOIN
};

static const struct {
	const char	*name;
	size_t		 nargs;
	bool		 takes_list;
} commands[] = {
	[GET_ALL] = { "GetAllInterfaces", 0, false },
	[GET_DEFAULT] = { "GetDefaultInterfaces", 0, false },
	[GET_PRIVATE] = { "GetPrivateInterfaces", 0, false },
	[GET_PUBLIC] = { "GetPublicInterfaces", 0, false },
	[PRIVATE_IP] = { "GetPrivateIP", 0, false },
	[PRIVATE_IPS] = { "GetPrivateIPs", 0, false },
	[PUBLIC_IP] = { "GetPublicIP", 0, false },
	[PUBLIC_IPS] = { "GetPublicIPs", 0, false },
	[INTERFACE_IP] = { "GetInterfaceIP", 1, false },
	[INTERFACE_IPS] = { "GetInterfaceIPs", 1, false },
	[INCLUDE] = { "include", 2, true },
	[EXCLUDE] = { "exclude", 2, true },
	[SORT] = { "sort", 1, true },
	[UNIQUE] = { "unique", 1, true },
	[LIMIT] = { "limit", 1, true },
	[OFFSET] = { "offset", 1, true },
	[MATH] = { "math", 2, true },
	[ATTR] = { "attr", 1, true },
	[JOIN] = { "join", 2, true },
};

static void
run(struct template *s, enum command c, char *const arg[ARGS_MAX],
    struct addrs *v)
{
	size_t	i;

	switch (c) {
	case GET_ALL:
		addrs_all(s, v);
		break;
	case GET_DEFAULT:
		addrs_all(s, v);
		for (i = v->n; i-- > 0;)
			if (!v->item[i].on->gateway)
				memmove(v->item + i, v->item + i + 1,
				    (--v->n - i) * sizeof(*v->item));
		break;
	case GET_PRIVATE:
	case PRIVATE_IP:
		addrs_usable(s, v, true);
		break;
	case GET_PUBLIC:
	case PUBLIC_IP:
		addrs_usable(s, v, false);
		break;
	case PRIVATE_IPS:
	case PUBLIC_IPS:
		addrs_of_kind(s, v, c == PRIVATE_IPS);
		break;
	case INTERFACE_IP:
	case INTERFACE_IPS:
		addrs_of_interface(s, v, arg[0]);
		break;
	case INCLUDE:
	case EXCLUDE:
		addrs_pick(s, v, arg[0], arg[1], c == INCLUDE);
		break;
	case SORT:
		addrs_sort(s, v, arg[0]);
		break;
	case UNIQUE:
		addrs_unique(s, v, arg[0]);
		break;
	case LIMIT:
	case OFFSET:
		addrs_cut(s, v, arg[0], c == OFFSET);
		break;
	case MATH:
		for (i = 0; i < v->n; i++)
			addr_calculate(s, &v->item[i], arg[0], arg[1]);
		break;
	case ATTR:
		addrs_describe(s, v, arg[0], NULL);
		break;
	case JOIN:
		addrs_describe(s, v, arg[0], arg[1]);
		break;
	}
	if (c == PRIVATE_IP || c == PUBLIC_IP || c == INTERFACE_IP)
		addrs_describe(s, v, "address", NULL);
	else if (c == PRIVATE_IPS || c == PUBLIC_IPS || c == INTERFACE_IPS)
		addrs_describe(s, v, "address", " ");
}

/* ---- parser ---- */

static void	pipeline(struct template *, struct addrs *);

static void
spaces(struct template *s)
{
	while (isspace((unsigned char)*s->p))
		s->p++;
}

/* Whatever is missing, the end is not passed. */
static bool
take(struct template *s, char c)
{
	if (*s->p != c)
		return false;
	s->p++;
	return true;
}

/* "text", `text` or a number.  False: there is none. */
static bool
argument(struct template *s, char arg[ARG_MAX])
{
	char	quote = 0;
	size_t	n = 0;

	spaces(s);
	if (*s->p == '"' || *s->p == '`')
		quote = *s->p++;
	else if (*s->p != '+' && *s->p != '-' && !isdigit((unsigned char)*s->p))
		return false;
	while (*s->p != '\0' && n < ARG_MAX - 1 && (quote != 0 ?
	    *s->p != quote : *s->p != '|' && *s->p != ')' &&
	    !isspace((unsigned char)*s->p))) {
		if (quote == '"' && *s->p == '\\' && s->p[1] != '\0')
			s->p++;
		arg[n++] = *s->p++;
	}
	arg[n] = '\0';
	if (quote != 0 && !take(s, quote))
		template_wrong(s, "a string has no closing quote");
	return s->why == NULL;
}

static void	command(struct template *, struct addrs *, bool first);

/* In parentheses: a pipeline of its own. */
static void
parenthesis(struct template *s, struct addrs *v)
{
	s->p++;
	pipeline(s, v);
	if (s->why == NULL && !take(s, ')'))
		template_wrong(s, "a parenthesis is not closed");
}

/* Instead of standing before a "|", a list may be the last argument. */
static bool
list_argument(struct template *s, struct addrs *v)
{
	spaces(s);
	if (*s->p == '(')
		parenthesis(s, v);
	else if (take(s, '.'))
		addrs_all(s, v);
	else if (isalpha((unsigned char)*s->p) && s->depth++ < DEPTH_MAX) {
		command(s, v, true);
		s->depth--;
	} else
		return false;
	return true;
}

/* v: what stands before the "|", and then what the command makes of it. */
static void
command(struct template *s, struct addrs *v, bool first)
{
	char	 name[32], text[ARGS_MAX][ARG_MAX];
	char	*arg[ARGS_MAX] = { text[0], text[1] };
	int	 len = 0;
	size_t	 c, n;

	if (sscanf(s->p, "%31[A-Za-z]%n", name, &len) != 1) {
		template_wrong(s, "expected a function at \"%.40s\"", s->p);
		return;
	}
	s->p += len;
	for (c = 0; c < NELEM(commands); c++)
		if (strcmp(commands[c].name, name) == 0)
			break;
	if (c == NELEM(commands)) {
		template_wrong(s, "unknown function %s", name);
		return;
	}
	for (n = 0; n < commands[c].nargs; n++)
		if (!argument(s, arg[n])) {
			template_wrong(s, "%s takes %zu arguments", name,
			    commands[c].nargs);
			return;
		}
	if (commands[c].takes_list && first)
		first = !list_argument(s, v);
	if (commands[c].takes_list == first || v->text != NULL)
		template_wrong(s, "%s %s", name, commands[c].takes_list ?
		    "needs a list of addresses" : "takes no list");
	if (s->why == NULL)
		run(s, (enum command)c, arg, v);
}

static void
pipeline(struct template *s, struct addrs *v)
{
	bool	first = true;

	if (++s->depth > DEPTH_MAX)
		template_wrong(s, "parentheses are nested too deeply");
	do {
		s->p += !first;
		spaces(s);
		if (first && *s->p == '(')
			parenthesis(s, v);
		else if (first && take(s, '.'))
			addrs_all(s, v);
		else if (s->why == NULL)
			command(s, v, first);
		first = false;
		spaces(s);
	} while (s->why == NULL && *s->p == '|');
	s->depth--;
}

/* Appends what stands between {{ and }}. */
static void
evaluate(struct template *s, struct wbuf *w)
{
	struct addrs	v = { 0 };

	pipeline(s, &v);
	if (s->why == NULL && *s->p != '\0')
		template_wrong(s, "unexpected \"%.40s\"", s->p);
	else if (s->why == NULL && v.text == NULL)
		template_wrong(s, "the result is a list of addresses; add | "
		    "attr \"address\"");
	if (s->why == NULL)
		wb_str(w, v.text);
	addrs_clear(&v);
}

char *
template_expand(const char *text, const struct iface_vec *ifs, char **why)
{
	struct template	 s = { .ifs = ifs };
	const char	*open, *close;
	struct wbuf	 w;
	char		*body;

	wb_init(&w, 0);
	while (s.why == NULL && (open = strstr(text, "{{")) != NULL) {
		wb_bytes(&w, text, (size_t)(open - text));
		if ((close = strstr(open, "}}")) == NULL) {
			template_wrong(&s, "{{ without }}");
			break;
		}
		text = close + 2;
		/* {{- and -}} take away spaces, which do not matter here. */
		open += open[2] == '-' ? 3 : 2;
		if (close > open && close[-1] == '-')
			close--;
		s.p = body = xstrndup(open, (size_t)(close - open));
		evaluate(&s, &w);
		free(body);
	}
	*why = s.why;
	if (s.why != NULL) {
		wb_free(&w);
		return NULL;
	}
	wb_str(&w, text);
	return wb_detach_str(&w);
}

/* ---- this host ---- */

const char *
template_own_ip(const struct iface_vec *ifs, bool v6, char **several)
{
	struct template	 s = { .ifs = ifs };
	struct addrs	 v = { 0 };
	const char	*ip = NULL;
	size_t		 i;

	*several = NULL;
	addrs_usable(&s, &v, !v6);
	addrs_pick(&s, &v, "type", v6 ? "ipv6" : "ipv4", true);
	if (v6 && v.n == 0) {
		addrs_clear(&v);
		addrs_usable(&s, &v, true);
		addrs_pick(&s, &v, "rfc", "4193", true);
	}
	if (v.n == 1 || (v.n > 1 && v.item[0].on->gateway))
		ip = v.item[0].on->ip;
	for (i = 0; ip == NULL && i < v.n; i++)
		if ((v.item[i].on->flags & IFACE_DIRECT_ROUTE) != 0)
			ip = v.item[i].on->ip;
	if (ip == NULL && v.n > 1) {
		addrs_describe(&s, &v, "address", ", ");
		*several = v.text;
		v.text = NULL;
	}
	/* Nothing but loopback is a host by itself. */
	for (i = 0; i < ifs->n && ip == NULL && v.n == 0; i++)
		if ((ifs->item[i].flags & IFF_LOOPBACK) == 0)
			break;
	if (i == ifs->n && v.n == 0 && i > 0)
		ip = v6 ? "::1" : "127.0.0.1";
	addrs_clear(&v);
	return ip;
}

bool
template_is_unique_local_only(const struct iface_vec *ifs)
{
	struct template	s = { .ifs = ifs };
	struct addrs	v = { 0 };
	bool		some, only;

	addrs_all(&s, &v);
	addrs_pick(&s, &v, "flags", "forwardable", true);
	addrs_pick(&s, &v, "flags", "up", true);
	some = v.n > 0;
	addrs_pick(&s, &v, "rfc", "4193", false);
	only = some && v.n == 0;
	addrs_clear(&v);
	return only;
}
