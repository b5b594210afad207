/*
 * What a command of a template does to a list of addresses.
 */
#include <arpa/inet.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/model/cidr.h"
#include "common/codec/regex.h"
#include "common/base/util.h"
#include "common/sockaddr/sockaddr_ops.h"
#include "common/sockaddr/special.h"

#define WHY_MAX	512

void
template_wrong(struct template *s, const char *fmt, ...)
{
	va_list	ap;

	if (s->why != NULL)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(s->why = xmalloc(WHY_MAX), WHY_MAX, fmt, ap);
	va_end(ap);
}

/* ---- addresses ---- */

size_t
addr_bytes(const struct addr *a)
{
	return a->v6 ? 16 : 4;
}

static void
ip_add(struct addr *a, int64_t n)
{
	int64_t	carry = n;
	size_t	i;

	for (i = addr_bytes(a); i-- > 0;) {
		carry += a->ip[i];
		a->ip[i] = (uint8_t)(carry & 0xff);
		carry >>= 8;
	}
}

static bool
is_within(const struct addr *a, const char *network)
{
	struct nets	net = { 0 };
	bool		rc;

	rc = nets_add(&net, network) == 0 &&
	    nets_have(&net, a->ip, addr_bytes(a));
	nets_clear(&net);
	return rc;
}

static const char *
ip_text(const struct addr *a, char buf[INET6_ADDRSTRLEN])
{
	return inet_ntop(a->v6 ? AF_INET6 : AF_INET, a->ip, buf,
	    INET6_ADDRSTRLEN);
}

/* ---- what addresses are for ---- */

/* The networks of other documents, and further ones of those above. */
static const struct {
	unsigned	 rfc;
	const char	*net;
} other_rfcs[] = {
	{ 919, "255.255.255.255/32" }, { 1112, "224.0.0.0/4" },
	{ 2765, "::ffff:0:0/96" }, { 3068, "2002:c058:6301::/120" },
	{ 3171, "224.0.0.0/4" },
	{ 3330, "0.0.0.0/8" }, { 3330, "10.0.0.0/8" }, { 3330, "127.0.0.0/8" },
	{ 3330, "169.254.0.0/16" }, { 3330, "172.16.0.0/12" },
	{ 3330, "192.0.2.0/24" }, { 3330, "192.88.99.0/24" },
	{ 3330, "192.168.0.0/16" }, { 3330, "198.18.0.0/15" },
	{ 3330, "224.0.0.0/3" }, { 4038, "::ffff:0:0/96" },
	{ 4291, "::/96" }, { 4291, "fec0::/10" }, { 4291, "ff00::/8" },
	{ 4380, "2001::/32" }, { 4773, "2001::/23" }, { 4843, "2001:10::/28" },
	{ 5735, "192.0.2.0/24" }, { 5735, "198.51.100.0/24" },
	{ 5735, "203.0.113.0/24" }, { 5735, "198.18.0.0/15" },
	{ 6333, "192.0.0.0/29" }, { 7335, "192.0.0.0/29" }
};

enum { ANY_RFC = 6890 };

static bool
is_known_rfc(unsigned long rfc)
{
	size_t	i;

	for (i = 0; special_nets[i].net != NULL; i++)
		if (special_nets[i].rfc == rfc)
			return true;
	for (i = 0; i < NELEM(other_rfcs); i++)
		if (other_rfcs[i].rfc == rfc)
			return true;
	return rfc == ANY_RFC;
}

static bool
is_of_rfc(const struct addr *a, unsigned long rfc)
{
	size_t	i;

	for (i = 0; special_nets[i].net != NULL; i++)
		if ((rfc == ANY_RFC || special_nets[i].rfc == rfc) &&
		    is_within(a, special_nets[i].net))
			return true;
	for (i = 0; i < NELEM(other_rfcs); i++)
		if (other_rfcs[i].rfc == rfc && is_within(a, other_rfcs[i].net))
			return true;
	return false;
}

static bool
is_forwardable(const struct addr *a)
{
	size_t	i;

	for (i = 0; special_nets[i].net != NULL; i++)
		if (!special_nets[i].forwardable &&
		    is_within(a, special_nets[i].net))
			return false;
	return true;
}

/* ---- include and exclude ---- */

/* Is the address of the kind that one word of a selector names? */
typedef bool is_fn(struct template *, const struct addr *, const char *word);

static bool
is_type(struct template *s, const struct addr *a, const char *word)
{
	if (strcasecmp(word, "ip") == 0)
		return true;
	if (strcasecmp(word, "ipv4") == 0)
		return !a->v6;
	if (strcasecmp(word, "ipv6") == 0)
		return a->v6;
	if (strcasecmp(word, "unix") != 0)
		template_wrong(s, "unknown type \"%s\"", word);
	return false;
}

/* The bit of an interface's flag; 0: it is no such thing. */
static unsigned
interface_flag(const char *word)
{
	static const struct { const char *name; unsigned flag; } flags[] = {
		{ "broadcast", IFF_BROADCAST }, { "loopback", IFF_LOOPBACK },
		{ "multicast", IFF_MULTICAST },
		{ "point-to-point", IFF_POINTOPOINT }, { "up", IFF_UP }
	};
	size_t	i;

	for (i = 0; i < NELEM(flags); i++)
		if (strcasecmp(word, flags[i].name) == 0)
			return flags[i].flag;
	return 0;
}

static bool
is_flag(struct template *s, const struct addr *a, const char *word)
{
	if (strcasecmp(word, "down") == 0)
		return (a->on->flags & IFF_UP) == 0;
	if (strcasecmp(word, "forwardable") == 0)
		return is_forwardable(a);
	if (strcasecmp(word, "link-local unicast") == 0)
		return is_within(a, a->v6 ? "fe80::/10" : "169.254.0.0/16");
	if (strcasecmp(word, "global unicast") == 0)
		return !ip_is_loopback(a->ip, addr_bytes(a)) &&
		    !is_within(a, a->v6 ? "fe80::/10" : "169.254.0.0/16") &&
		    !is_within(a, a->v6 ? "ff00::/8" : "224.0.0.0/4");
	if (strcasecmp(word, "loopback") == 0)
		return ip_is_loopback(a->ip, addr_bytes(a));
	if (strcasecmp(word, "unspecified") == 0)
		return is_within(a, a->v6 ? "::/128" : "0.0.0.0/32");
	if (strcasecmp(word, "link-local multicast") == 0)
		return is_within(a, a->v6 ? "ff02::/16" : "224.0.0.0/24");
	if (strcasecmp(word, "interface-local multicast") == 0)
		return is_within(a, "ff01::/16");
	if (interface_flag(word) == 0)
		template_wrong(s, "unknown flag \"%s\"", word);
	return false;
}

static bool
is_in_network(struct template *s, const struct addr *a, const char *word)
{
	struct prefix	p;

	if (prefix_parse(word, &p) == -1)
		template_wrong(s, "\"%s\" is not a network in CIDR notation",
		    word);
	return is_within(a, word);
}

static bool
is_rfc(struct template *s, const struct addr *a, const char *word)
{
	unsigned long	rfc = strtoul(word, NULL, 10);

	if (!is_known_rfc(rfc))
		template_wrong(s, "unknown RFC \"%s\"", word);
	return is_of_rfc(a, rfc);
}

static bool
is_size(struct template *s, const struct addr *a, const char *word)
{
	(void)s;
	return strtoul(word, NULL, 10) == a->bits;
}

/* Those whose argument is a regular expression have no function. */
static const struct {
	const char	*name;
	is_fn		*is;
} selectors[] = {
	{ "address", NULL }, { "name", NULL }, { "port", NULL },
	{ "flag", is_flag }, { "flags", is_flag },
	{ "network", is_in_network }, { "rfc", is_rfc },
	{ "rfcs", is_rfc }, { "size", is_size }, { "type", is_type }
};

/*
 * Of several words one is enough, but for the flags of the interface, which it
 * needs to have all.
 */
static bool
is_any_of(struct template *s, const struct addr *a, is_fn *is,
    const char *words)
{
	char		*copy = xstrdup(words), *rest = copy, *word;
	bool		 found = false;
	unsigned	 flags = 0;

	while ((word = strsep(&rest, "|")) != NULL) {
		found |= is(s, a, word);
		flags |= is == is_flag ? interface_flag(word) : 0;
	}
	free(copy);
	return found || (flags != 0 && (a->on->flags & flags) == flags);
}

static bool
matches(struct regex *re, const char *text)
{
	return regex_match(re, text, strlen(text));
}

/* An address matches with or without the length of its network. */
static bool
is_like(const struct addr *a, struct regex *re, const char *what)
{
	char	ip[INET6_ADDRSTRLEN], cidr[INET6_ADDRSTRLEN + 8];

	if (strcasecmp(what, "name") == 0)
		return matches(re, a->on->name);
	if (strcasecmp(what, "port") == 0)
		return matches(re, "0");
	(void)snprintf(cidr, sizeof(cidr), "%s/%u", ip_text(a, ip), a->bits);
	return matches(re, ip) || matches(re, cidr);
}

/* Moves the addresses of the first word to the front, then the next word's. */
static void
order_by_word(struct template *s, struct addrs *v, is_fn *is, const char *words)
{
	char		*copy = xstrdup(words), *rest = copy, *word;
	struct addr	 a;
	size_t		 i, n = 0;

	while ((word = strsep(&rest, "|")) != NULL)
		for (i = n; i < v->n; i++) {
			if (!is(s, &v->item[i], word))
				continue;
			a = v->item[i];
			memmove(v->item + n + 1, v->item + n,
			    (i - n) * sizeof(a));
			v->item[n++] = a;
		}
	free(copy);
}

void
addrs_pick(struct template *s, struct addrs *v, const char *what,
    const char *arg, bool include)
{
	struct regex	*re = NULL;
	char		*why = NULL;
	size_t		 i, n = 0, k;
	bool		 is;

	for (k = 0; k < NELEM(selectors); k++)
		if (strcasecmp(selectors[k].name, what) == 0)
			break;
	if (k == NELEM(selectors))
		template_wrong(s, "cannot select by \"%s\"", what);
	else if (selectors[k].is == NULL && (re = regex_new(arg, &why)) == NULL)
		template_wrong(s, "%s", why);
	free(why);
	for (i = 0; i < v->n && s->why == NULL; i++) {
		is = re != NULL ? is_like(&v->item[i], re, what) :
		    is_any_of(s, &v->item[i], selectors[k].is, arg);
		if (is == include)
			v->item[n++] = v->item[i];
	}
	v->n = n;
	regex_free(re);
	if (s->why == NULL && include && (selectors[k].is == is_in_network ||
	    selectors[k].is == is_rfc))
		order_by_word(s, v, selectors[k].is, arg);
}

/* ---- sort ---- */

static int
order(long a, long b)
{
	return (a > b) - (a < b);
}

/* By one criterion: below 0 if a comes first. */
static int
compare(struct template *s, const struct addr *a, const struct addr *b,
    const char *by)
{
	int	sign = *by == '-' ? -1 : 1;

	by += *by == '-' || *by == '+';
	if (strcasecmp(by, "address") == 0)
		return a->v6 != b->v6 ? 0 : sign * memcmp(a->ip, b->ip,
		    addr_bytes(a));
	if (strcasecmp(by, "default") == 0)
		return sign * order(b->on->gateway, a->on->gateway);
	if (strcasecmp(by, "name") == 0)
		return sign * strcmp(a->on->name, b->on->name);
	if (strcasecmp(by, "private") == 0)
		return sign * order(is_of_rfc(b, ANY_RFC),
		    is_of_rfc(a, ANY_RFC));
	if (strcasecmp(by, "size") == 0)
		return a->v6 != b->v6 ? 0 : sign * order(a->bits, b->bits);
	if (strcasecmp(by, "type") == 0)
		return sign * order(a->v6, b->v6);
	if (strcasecmp(by, "port") != 0)
		template_wrong(s, "cannot sort by \"%s\"", by);
	return 0;
}

static int
compare_all(struct template *s, const struct addr *a, const struct addr *b,
    const char *by)
{
	char	*copy = xstrdup(by), *rest = copy, *one;
	int	 rc = 0;

	while (rc == 0 && (one = strsep(&rest, ", ")) != NULL)
		if (*one != '\0')
			rc = compare(s, a, b, one);
	free(copy);
	return rc;
}

/* Equal ones keep their order; a host has few addresses. */
void
addrs_sort(struct template *s, struct addrs *v, const char *by)
{
	struct addr	a;
	size_t		i, j;

	for (i = 1; i < v->n; i++) {
		a = v->item[i];
		for (j = i; j > 0 && compare_all(s, &v->item[j - 1], &a,
		    by) > 0; j--)
			v->item[j] = v->item[j - 1];
		v->item[j] = a;
	}
}

/* ---- math ---- */

void
addr_to_edge(struct addr *a, bool last)
{
	size_t	i;
	uint8_t	host;

	for (i = 0; i < addr_bytes(a); i++) {
		host = a->bits >= 8 * (i + 1) ? 0 : a->bits <= 8 * i ? 0xff :
		    (uint8_t)(0xff >> (a->bits - 8 * i));
		a->ip[i] = last ? a->ip[i] | host : a->ip[i] & (uint8_t)~host;
	}
}

/* Wraps the address around into the network of another. */
static void
keep_network(struct addr *a, const struct addr *of)
{
	struct addr	own = *a, other = *of;
	size_t		i;

	addr_to_edge(&own, false);
	addr_to_edge(&other, false);
	for (i = 0; i < addr_bytes(a); i++)
		a->ip[i] ^= own.ip[i] ^ other.ip[i];
}

void
addr_calculate(struct template *s, struct addr *a, const char *what,
    const char *arg)
{
	struct addr	 was = *a;
	char		*end;
	long long	 n;

	n = strtoll(arg, &end, 10);
	if (end == arg || *end != '\0') {
		template_wrong(s, "math: \"%s\" is not a number", arg);
	} else if (strcasecmp(what, "mask") == 0) {
		if (n < 0 || n > (long long)(8 * addr_bytes(a))) {
			template_wrong(s,
			    "math: \"%s\" is not a valid mask length", arg);
			return;
		}
		a->bits = (unsigned)n;
		addr_to_edge(a, false);
		if (was.bits < a->bits)
			a->bits = was.bits;
	} else if (*arg != '+' && *arg != '-') {
		template_wrong(s, "math: \"%s\" needs a sign, + or -", arg);
	} else if (strcasecmp(what, "address") == 0) {
		ip_add(a, n);
	} else if (strcasecmp(what, "network") == 0) {
		addr_to_edge(a, n < 0);
		ip_add(a, n < 0 ? n + 1 : n);
		keep_network(a, &was);
	} else
		template_wrong(s, "math: unknown operation \"%s\"", what);
}

/* ---- lists ---- */

/* A list begins with all addresses, and what they have in common is picked. */
void
addrs_all(struct template *s, struct addrs *v)
{
	struct addr	*a;
	size_t		 i;

	for (i = 0; i < s->ifs->n; i++) {
		a = VEC_ADD(v);
		a->on = &s->ifs->item[i];
		a->bits = a->on->bits;
		a->v6 = inet_pton(AF_INET, a->on->ip, a->ip) != 1;
		if (a->v6)
			(void)inet_pton(AF_INET6, a->on->ip, a->ip);
	}
}

void
addrs_usable(struct template *s, struct addrs *v, bool private)
{
	addrs_all(s, v);
	addrs_pick(s, v, "flags", "forwardable", true);
	addrs_pick(s, v, "flags", "up", true);
	addrs_sort(s, v, "default,type,size");
	addrs_pick(s, v, "rfc", "6890", private);
}

void
addrs_of_kind(struct template *s, struct addrs *v, bool private)
{
	addrs_all(s, v);
	addrs_pick(s, v, "flags", "forwardable", true);
	addrs_sort(s, v, "type,size");
	addrs_pick(s, v, "rfc", "6890", private);
}

void
addrs_of_interface(struct template *s, struct addrs *v, const char *name)
{
	size_t	i, n = 0;

	addrs_all(s, v);
	for (i = 0; i < v->n; i++)
		if (strcmp(v->item[i].on->name, name) == 0)
			v->item[n++] = v->item[i];
	/* An exact name wins, so that "eth0" does not select "veth0" too. */
	if (n > 0)
		v->n = n;
	else
		addrs_pick(s, v, "name", name, true);
	n = v->n;
	/* Who names the loopback wants it, though nobody else can reach it. */
	for (i = 0; i < n && !is_forwardable(&v->item[i]); i++)
		;
	if (i < n)
		addrs_pick(s, v, "flags", "forwardable", true);
	addrs_sort(s, v, "type,size");
}

void
addrs_cut(struct template *s, struct addrs *v, const char *arg, bool offset)
{
	char	*end;
	long	 n = strtol(arg, &end, 10);
	size_t	 skip;

	if (end == arg || *end != '\0' || (n < 0 && !offset)) {
		template_wrong(s, "\"%s\" is not a valid number of addresses",
		    arg);
	} else if (!offset) {
		if ((size_t)n < v->n)
			v->n = (size_t)n;
	} else if ((size_t)labs(n) > v->n) {
		template_wrong(s,
		    "offset %ld is out of range: there are %zu addresses", n,
		    v->n);
	} else {
		skip = n < 0 ? v->n - (size_t)-n : (size_t)n;
		v->n -= skip;
		memmove(v->item, v->item + skip, v->n * sizeof(*v->item));
	}
}

static bool
is_same(struct template *s, const struct addr *a, const struct addr *b,
    const char *by)
{
	return compare(s, a, b, by) == 0 && (strcasecmp(by, "name") == 0 ||
	    (a->v6 == b->v6 && a->bits == b->bits));
}

void
addrs_unique(struct template *s, struct addrs *v, const char *by)
{
	size_t	i, n = 0;

	if (strcasecmp(by, "address") != 0 && strcasecmp(by, "name") != 0)
		template_wrong(s, "unique: unknown attribute \"%s\"", by);
	for (i = 0; i < v->n; i++)
		if (n == 0 || !is_same(s, &v->item[n - 1], &v->item[i], by))
			v->item[n++] = v->item[i];
	v->n = n;
}
