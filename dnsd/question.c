/*
 * From a question's name to what it asks for:
 *
 *	[tag.]name.service[.PORT.port][.dc].domain
 *	_name._tag.service[.dc].domain, _name._tag[.dc].domain (RFC 2782)
 *	name.connect[.dc].domain
 *	name.ingress[.dc].domain
 *	name.virtual[.dc].domain
 *	name.node[.dc].domain
 *	name.query[.dc].domain, _name._protocol.query[.dc].domain
 *	hex.addr[.dc].domain
 *	...in-addr.arpa, ...ip6.arpa
 *
 * The keyword that stands furthest right counts; tags and node names may
 * contain dots.  A service's name is one label at first, and service_name.h
 * decides whether it has more.  Another datacenter's label becomes part of the
 * name.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/question.h"

#define LABELS_MAX 128		/* DNS_NAME_MAX / 2, rounded up */

struct labels {
	const uint8_t	*at[LABELS_MAX];	/* each at its length byte */
	size_t		 n;
};

int
dns_zone_set(struct dns_zone *z, const char *domain, const char *alt,
    const char *dc)
{
	size_t	l = dc == NULL ? 0 : strlen(dc);

	memset(z, 0, sizeof(*z));
	if (domain == NULL || l == 0 || l > DNS_LABEL_MAX ||
	    (z->domain_len = dns_name_from_text(domain, z->domain)) < 2)
		return -1;
	if (!str_empty(alt) &&
	    (z->alt_len = dns_name_from_text(alt, z->alt)) < 2)
		return -1;
	z->dc[0] = (uint8_t)l;
	memcpy(z->dc + 1, dc, l);
	return 0;
}

static void
split(struct labels *l, const uint8_t *name)
{
	for (l->n = 0; *name != 0 && l->n < LABELS_MAX; name += *name + 1u)
		l->at[l->n++] = name;
}

static bool
label_is(const uint8_t *label, const char *text)
{
	size_t	i;

	for (i = 0; i < label[0]; i++)
		if (text[i] == '\0' ||
		    dns_fold(label[1 + i]) != (uint8_t)text[i])
			return false;
	return text[i] == '\0';
}

static bool
label_same(const uint8_t *a, const uint8_t *b)
{
	return dns_name_equal(a, a[0] + 1u, b, b[0] + 1u);
}

/*
 * Labels [from, to) folded, with dots; `skip` bytes of the first are left out.
 * -1 for bytes that no name in a catalog has.
 */
static int
join(const struct labels *l, size_t from, size_t to, size_t skip, char *out,
    size_t *outlen)
{
	size_t	 i, k, n = 0;
	uint8_t	 c;

	for (i = from; i < to; i++) {
		if (i > from)
			out[n++] = '.';
		for (k = i == from ? skip : 0; k < l->at[i][0]; k++) {
			c = dns_fold(l->at[i][1 + k]);
			if (c <= ' ' || c == 0x7f) {
				*out = '\0';
				return -1;
			}
			out[n++] = (char)c;
		}
	}
	out[n] = '\0';
	*outlen = n;
	return 0;
}

static void
read_service(struct question *q, const struct labels *l, size_t n)
{
	int	bad;

	if (n == 0)
		return;
	if (n >= 2 && l->at[0][0] > 1 && l->at[0][1] == '_' &&
	    l->at[n - 1][0] > 1 && l->at[n - 1][1] == '_')
		q->form = n == 2 ? FORM_SRV : FORM_SRV_DOTTED;
	if (q->form == FORM_SRV) {
		bad = join(l, 0, 1, 1, q->name, &q->name_len);
		/* _tcp says nothing; anything else is a tag */
		if (!label_is(l->at[1], "_tcp"))
			bad |= join(l, 1, 2, 1, q->tag, &q->tag_len);
	} else {
		bad = join(l, n - 1, n, 0, q->name, &q->name_len);
		bad |= join(l, 0, n - 1, 0, q->tag, &q->tag_len);
	}
	if (!bad)
		q->kind = Q_SERVICE;
}

/* As in Consul, labels before the name are ignored. */
static void
read_connect(struct question *q, const struct labels *l, size_t n)
{
	if (n > 0 && join(l, n - 1, n, 0, q->name, &q->name_len) == 0)
		q->kind = Q_CONNECT;
}

static void
read_node(struct question *q, const struct labels *l, size_t n)
{
	if (n > 0 && join(l, 0, n, 0, q->name, &q->name_len) == 0)
		q->kind = Q_NODE;
}

static void
read_query(struct question *q, const struct labels *l, size_t n)
{
	if (n > 0 && join(l, 0, n, 0, q->name, &q->name_len) == 0)
		q->kind = Q_QUERY;
}

static void
read_addr(struct question *q, const struct labels *l, size_t n)
{
	size_t	len;

	if (n != 1)
		return;
	len = l->at[0][0];
	if (len / 2 != 4 && len / 2 != 16) {
		q->kind = Q_ADDR;
		return;
	}
	if (len % 2 != 0 ||
	    hex_decode((const char *)l->at[0] + 1, len, q->addr) == -1)
		return;
	q->kind = Q_ADDR;
	q->addr_len = len / 2;
}

typedef void read_fn(struct question *, const struct labels *, size_t);
static const struct keyword {
	const char	*word;
	read_fn		*read;
	bool		 any_dc;
} keywords[] = {
	{ "service",	read_service,	false },
	{ "connect",	read_connect,	false },
	{ "node",	read_node,	false },
	{ "query",	read_query,	false },
	{ "addr",	read_addr,	true },
};

/* What was read is of that datacenter. */
static void
set_dc(struct question *q, const struct labels *l, size_t at)
{
	size_t	n;

	/* both are out of one name, so that there is room */
	if (q->kind == Q_NOTHING)
		return;
	if (join(l, at, at + 1, 0, q->name + q->name_len + 1, &n) == -1) {
		q->kind = Q_NOTHING;
		return;
	}
	q->name[q->name_len] = ' ';
	q->name_len += 1 + n;
	q->other_dc = true;
}

static bool
underlined(const struct labels *l, size_t i)
{
	return i < l->n && l->at[i][1] == '_';
}

/*
 * From that label on there is nothing more, or a datacenter.  Another one than
 * ours is there if it has the service of its servers.  With more labels before
 * it, as in "_web._tcp", the name has SRV records alone, or is above one.
 */
static void
read_above(struct question *q, const struct dns_zone *z,
    const struct labels *l, size_t from)
{
	bool	other = l->n == from + 1 && !label_same(l->at[from], z->dc);

	if (l->n > from + 1)
		return;
	q->kind = Q_ABOVE;
	if (from >= 2 && underlined(l, 0))
		(void)join(l, 0, from - 1, 1, q->name, &q->name_len);
	else if (other) {
		memcpy(q->name, "consul", 7);
		q->name_len = 6;
	}
	if (other)
		set_dc(q, l, from);
}

static const struct keyword *
keyword_of(const uint8_t *label)
{
	for (size_t i = 0; i < NELEM(keywords); i++)
		if (label_is(label, keywords[i].word))
			return &keywords[i];
	return NULL;
}

/*
 * Returns true if the last label is the "dc" of "DATACENTER.dc".  After a
 * keyword or the protocol of an SRV name, it names a datacenter instead.
 */
static bool
ends_in_dc_marker(const struct labels *l)
{
	if (l->n == 0 || !label_is(l->at[l->n - 1], "dc"))
		return false;
	return l->n == 1 || (keyword_of(l->at[l->n - 2]) == NULL &&
	    !underlined(l, l->n - 2));
}

/* Counts the labels up to a "port" that only a datacenter follows, or is 0. */
static size_t
labels_through_port(const struct labels *l)
{
	size_t	n = l->n;

	if (n >= 3 && label_is(l->at[n - 1], "dc") &&
	    label_is(l->at[n - 3], "port"))
		n--;
	if (n >= 1 && label_is(l->at[n - 1], "port") &&
	    (n < 3 || !label_is(l->at[n - 2], "port") ||
	    label_is(l->at[n - 3], "service")))
		return n;
	return n >= 2 && label_is(l->at[n - 2], "port") &&
	    keyword_of(l->at[n - 1]) == NULL && !underlined(l, n - 1) ?
	    n - 1 : 0;
}

/*
 * Removes "PORT.port" after a service's name, and from the names above it.
 * After a keyword, "port" is otherwise the name of a datacenter.
 */
static void
take_port(struct question *q, struct labels *l)
{
	size_t	end = labels_through_port(l), start = end > 2 ? end - 2 : 0;

	if (end == 0 || (start > 0 && !label_is(l->at[start - 1], "service")))
		return;
	if (start > 0)
		q->port = l->at[start];
	memmove(l->at + start, l->at + end, (l->n - end) * sizeof(*l->at));
	l->n -= end - start;
}

/*
 * After a keyword or the protocol of an SRV name, "virtual" and "ingress" are
 * names of datacenters.
 */
static bool
has_keyword(const struct labels *l)
{
	for (size_t i = 1; i < l->n; i++)
		if (keyword_of(l->at[i]) != NULL || underlined(l, i))
			return true;
	return false;
}

/*
 * Reads "NAME.virtual" and the name above it, in this datacenter only.  Returns
 * false for any other name.
 */
static bool
read_virtual(struct question *q, const struct dns_zone *z,
    const struct labels *l)
{
	size_t	n = l->n;

	if (n >= 2 && label_same(l->at[n - 1], z->dc))
		n--;
	if (n == 0 || !label_is(l->at[--n], "virtual") || has_keyword(l))
		return false;
	if (n == 0)
		q->kind = Q_ABOVE;
	else if (join(l, 0, n, 0, q->name, &q->name_len) == 0)
		q->kind = Q_VIRTUAL;
	return true;
}

/*
 * Reads "NAME.ingress" and the name above it.  Returns false for any other
 * name.  As in Consul, labels before the name are ignored.
 */
static bool
read_ingress(struct question *q, const struct dns_zone *z,
    const struct labels *l)
{
	size_t	n = l->n;

	if (n >= 2 && !label_is(l->at[n - 1], "ingress"))
		n--;
	if (n == 0 || !label_is(l->at[--n], "ingress") || has_keyword(l))
		return false;
	if (n == 0) {
		read_above(q, z, l, 1);
		return true;
	}
	if (join(l, n - 1, n, 0, q->name, &q->name_len) == 0)
		q->kind = Q_INGRESS;
	if (n + 1 < l->n && !label_same(l->at[n + 1], z->dc))
		set_dc(q, l, n + 1);
	return true;
}

/* Reads "_NAME._PROTOCOL" as a prepared query, or a name that is above one. */
static void
read_srv_query(struct question *q, const struct labels *l, size_t n)
{
	if (n < 2 || !underlined(l, 0) || l->at[0][0] == 1) {
		q->form = FORM_SRV_DOTTED;
		read_query(q, l, n);
	} else if (join(l, 0, n - 1, 1, q->name, &q->name_len) == 0) {
		q->form = FORM_SRV;
		q->kind = Q_QUERY;
		q->protocol = l->at[n - 1];
	}
}

/* Labels left of the domain. */
static void
read_ours(struct question *q, const struct dns_zone *z, struct labels *l,
    uint16_t qtype)
{
	const struct keyword	*k = NULL;
	read_fn			*fn;
	size_t			 i, rest;
	bool			 other;

	take_port(q, l);
	if (ends_in_dc_marker(l))
		l->n--;
	if (read_virtual(q, z, l) || read_ingress(q, z, l))
		return;
	for (i = l->n; i-- > 0; ) {
		if ((k = keyword_of(l->at[i])) != NULL)
			break;
		/* an SRV question may leave out "service" */
		if (qtype == DNS_T_SRV && underlined(l, i))
			break;
	}
	if (i == (size_t)-1) {
		i = l->n;
		while (i > 0 && !underlined(l, i - 1))
			i--;
		read_above(q, z, l, i);
		return;
	}
	if (k != NULL)
		q->part_off = (size_t)(l->at[i] - l->at[0]);
	if (k != NULL && i == 0) {
		if (k->any_dc && l->n == 2)
			q->kind = Q_ABOVE;
		else
			read_above(q, z, l, 1);
		return;
	}
	fn = k != NULL ? k->read : read_service;
	if (fn == read_query && underlined(l, i - 1))
		fn = read_srv_query;
	rest = l->n - i - 1;
	if (rest > 1)
		return;
	other = rest == 1 && (k == NULL || !k->any_dc) &&
	    !label_same(l->at[l->n - 1], z->dc);
	fn(q, l, k != NULL ? i : i + 1);
	if (other)
		set_dc(q, l, l->n - 1);
}

/* "1" to "255", without leading zeros. */
static int
octet(const uint8_t *label)
{
	int	v = 0;
	size_t	i;

	if (label[0] == 0 || label[0] > 3 || (label[0] > 1 && label[1] == '0'))
		return -1;
	for (i = 1; i <= label[0]; i++) {
		if (label[i] < '0' || label[i] > '9')
			return -1;
		v = v * 10 + label[i] - '0';
	}
	return v > 255 ? -1 : v;
}

static bool
reverse_v4(const struct labels *l, uint8_t *addr)
{
	size_t	i;
	int	v;

	for (i = 0; i < 4; i++) {
		if ((v = octet(l->at[i])) == -1)
			return false;
		addr[3 - i] = (uint8_t)v;
	}
	return true;
}

static bool
reverse_v6(const struct labels *l, uint8_t *addr)
{
	size_t	i;
	int	v;

	memset(addr, 0, 16);
	for (i = 0; i < 32; i++) {
		if (l->at[i][0] != 1 || (v = hex_value(l->at[i][1])) == -1)
			return false;
		addr[15 - i / 2] |= (uint8_t)(i % 2 == 0 ? v : v << 4);
	}
	return true;
}

static void
read_reverse(struct question *q, const struct labels *l)
{
	const char	*s = NULL;
	uint8_t		 a[16];

	if (l->n < 2 || !label_is(l->at[l->n - 1], "arpa"))
		return;
	if (label_is(l->at[l->n - 2], "in-addr")) {
		q->kind = Q_REVERSE;
		if (l->n == 6 && reverse_v4(l, a))
			s = inet_ntop(AF_INET, a, q->name, sizeof(q->name));
	} else if (label_is(l->at[l->n - 2], "ip6")) {
		q->kind = Q_REVERSE;
		if (l->n == 34 && reverse_v6(l, a))
			s = inet_ntop(AF_INET6, a, q->name, sizeof(q->name));
	}
	q->name_len = s == NULL ? 0 : strlen(s);
}

/* Where the domain starts in the name, if it ends with it. */
static bool
below(const uint8_t *qname, size_t len, const uint8_t *domain, size_t dlen,
    size_t *off)
{
	size_t	at = 0;

	if (dlen == 0 || dlen > len)
		return false;
	while (at < len - dlen)
		at += qname[at] + 1u;
	if (at != len - dlen ||
	    !dns_name_equal(qname + at, dlen, domain, dlen))
		return false;
	*off = at;
	return true;
}

void
question_read(struct question *q, const struct dns_zone *z,
    const uint8_t *qname, size_t len, uint16_t qtype)
{
	struct labels	 l;
	size_t		 off, alt;
	bool		 main_zone, alt_zone;

	q->kind = Q_FOREIGN;
	q->form = FORM_PLAIN;
	q->name_len = q->tag_len = q->addr_len = 0;
	q->name[0] = q->tag[0] = '\0';
	q->other_dc = q->apex = q->alt = false;
	q->port = q->protocol = NULL;
	main_zone = below(qname, len, z->domain, z->domain_len, &off);
	alt_zone = below(qname, len, z->alt, z->alt_len, &alt);
	if (!main_zone && !alt_zone) {
		split(&l, qname);
		read_reverse(q, &l);
		return;
	}
	if (!main_zone || (alt_zone && alt < off)) {
		off = alt;		/* the longer one counts */
		q->alt = true;
	}
	q->kind = Q_NOTHING;
	q->part_off = off;
	q->apex = off == 0;
	split(&l, qname);
	while (l.n > 0 && l.at[l.n - 1] >= qname + off)
		l.n--;
	read_ours(q, z, &l, qtype);
}

/* From "_tcp dc2" with the tag "_a.b" to "a.b dc2" without one. */
static void
widen_srv(struct question *q)
{
	char	last[DNS_NAME_MAX + 1];
	size_t	n = strcspn(q->name, " "), dc_len = q->name_len - n;

	memcpy(last, q->name, q->name_len + 1);
	memcpy(q->name, q->tag + 1, q->tag_len - 1);
	memcpy(q->name + q->tag_len - 1, last + n, dc_len + 1);
	q->name_len = q->tag_len - 1 + dc_len;
	q->tag_len = n == 4 && memcmp(last, "_tcp", 4) == 0 ? 0 : n - 1;
	memcpy(q->tag, last + 1, q->tag_len);
	q->tag[q->tag_len] = '\0';
	q->form = FORM_SRV;
}

bool
question_widen(struct question *q)
{
	const char	*dot;
	size_t		 start, n;

	if (q->tag_len == 0 || q->form == FORM_SRV)
		return false;
	if (q->form == FORM_SRV_DOTTED) {
		widen_srv(q);
		return true;
	}
	dot = memrchr(q->tag, '.', q->tag_len);
	start = dot == NULL ? 0 : (size_t)(dot - q->tag) + 1;
	n = q->tag_len - start;
	/* Name and tag are out of one DNS name, so there is room. */
	memmove(q->name + n + 1, q->name, q->name_len + 1);
	memcpy(q->name, q->tag + start, n);
	q->name[n] = '.';
	q->name_len += n + 1;
	q->tag_len = start == 0 ? 0 : start - 1;
	q->tag[q->tag_len] = '\0';
	return true;
}

bool
question_take_literally(struct question *q)
{
	const struct labels	 l = { .at = { q->protocol }, .n = 1 };
	char			 protocol[DNS_LABEL_MAX + 1];
	char			*name;
	size_t			 len;
	const size_t		 n = strcspn(q->name, " ");

	if (q->protocol == NULL || join(&l, 0, 1, 0, protocol, &len) == -1)
		return false;
	xasprintf(&name, "_%.*s.%s%s", (int)n, q->name, protocol, q->name + n);
	/* All parts are out of one DNS name, so there is room. */
	q->name_len = strlen(name);
	memcpy(q->name, name, q->name_len + 1);
	free(name);
	q->protocol = NULL;
	return true;
}
