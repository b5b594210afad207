/*
 * The attributes of an address, for "attr" and "join" in a template.
 */
#include <arpa/inet.h>
#include <net/if.h>
#include <string.h>
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/sockaddr/sockaddr_ops.h"

#define DECIMAL_MAX	48	/* digits of 2^128, and more */

static void
put_ip(struct wbuf *w, const struct addr *a)
{
	char	text[INET6_ADDRSTRLEN];

	wb_str(w, inet_ntop(a->v6 ? AF_INET6 : AF_INET, a->ip, text,
	    sizeof(text)));
}

static void
put_string(struct wbuf *w, const struct addr *a)
{
	put_ip(w, a);
	if (a->bits < 8 * addr_bytes(a))
		wb_printf(w, "/%u", a->bits);
}

static void
put_name(struct wbuf *w, const struct addr *a)
{
	wb_str(w, a->on->name);
}

static void
put_type(struct wbuf *w, const struct addr *a)
{
	wb_str(w, a->v6 ? "IPv6" : "IPv4");
}

static void
put_port(struct wbuf *w, const struct addr *a)
{
	(void)a;
	wb_str(w, "0");
}

static void
put_mask_bits(struct wbuf *w, const struct addr *a)
{
	wb_printf(w, "%u", a->bits);
}

static void
put_flags(struct wbuf *w, const struct addr *a)
{
	static const struct { unsigned flag; const char *name; } flags[] = {
		{ IFF_UP, "up" }, { IFF_BROADCAST, "broadcast" },
		{ IFF_LOOPBACK, "loopback" },
		{ IFF_POINTOPOINT, "pointtopoint" },
		{ IFF_MULTICAST, "multicast" }
	};
	size_t	i, n = 0;

	for (i = 0; i < NELEM(flags); i++)
		if (a->on->flags & flags[i].flag)
			wb_printf(w, "%s%s", n++ > 0 ? "|" : "", flags[i].name);
	if (n == 0)
		wb_str(w, "0");
}

/* Writes the first or last address of the network, or the usable one. */
static void
put_edge(struct wbuf *w, const struct addr *a, bool last, bool usable)
{
	struct addr	x = *a;

	addr_to_edge(&x, last);
	if (usable && !x.v6 && x.bits < 31)
		x.ip[3] ^= 1;
	put_ip(w, &x);
}

static void
put_network(struct wbuf *w, const struct addr *a)
{
	put_edge(w, a, false, false);
}

static void
put_broadcast(struct wbuf *w, const struct addr *a)
{
	put_edge(w, a, true, false);
}

static void
put_first_usable(struct wbuf *w, const struct addr *a)
{
	put_edge(w, a, false, true);
}

static void
put_last_usable(struct wbuf *w, const struct addr *a)
{
	put_edge(w, a, true, true);
}

static void
put_netmask(struct wbuf *w, const struct addr *a)
{
	struct addr	x = *a;

	memset(x.ip, 0xff, sizeof(x.ip));
	put_network(w, &x);
}

static unsigned
bit_at(const struct addr *a, size_t i)
{
	return (a->ip[i / 8] >> (7 - i % 8)) & 1;
}

static void
put_binary(struct wbuf *w, const struct addr *a)
{
	size_t	i;

	for (i = 0; i < 8 * addr_bytes(a); i++)
		wb_printf(w, "%u", bit_at(a, i));
}

static void
put_hex(struct wbuf *w, const struct addr *a)
{
	size_t	i;

	for (i = 0; i < addr_bytes(a); i++)
		wb_printf(w, "%02x", a->ip[i]);
}

static void
put_octets(struct wbuf *w, const struct addr *a)
{
	size_t	i;

	for (i = 0; i < addr_bytes(a); i++)
		wb_printf(w, "%s%u", i > 0 ? " " : "", a->ip[i]);
}

/* Appends a bit to a number whose decimal digits begin with the lowest. */
static void
decimal_shift(uint8_t digit[DECIMAL_MAX], unsigned carry)
{
	size_t	i;

	for (i = 0; i < DECIMAL_MAX; i++) {
		carry += 2u * digit[i];
		digit[i] = (uint8_t)(carry % 10);
		carry /= 10;
	}
}

static void
put_decimal(struct wbuf *w, const uint8_t digit[DECIMAL_MAX])
{
	size_t	n = DECIMAL_MAX;

	while (n > 1 && digit[n - 1] == 0)
		n--;
	while (n-- > 0)
		wb_printf(w, "%u", digit[n]);
}

static void
put_number(struct wbuf *w, const struct addr *a)
{
	uint8_t	digit[DECIMAL_MAX] = { 0 };
	size_t	i;

	for (i = 0; i < 8 * addr_bytes(a); i++)
		decimal_shift(digit, bit_at(a, i));
	put_decimal(w, digit);
}

static void
put_size(struct wbuf *w, const struct addr *a)
{
	uint8_t	digit[DECIMAL_MAX] = { 1 };
	size_t	i;

	for (i = a->bits; i < 8 * addr_bytes(a); i++)
		decimal_shift(digit, 0);
	put_decimal(w, digit);
}

static const struct {
	const char	*name;
	void		(*put)(struct wbuf *, const struct addr *);
	size_t		 bytes;		/* only such addresses; 0: all */
} attributes[] = {
	{ "address", put_ip, 0 }, { "host", put_ip, 0 },
	{ "string", put_string, 0 }, { "name", put_name, 0 },
	{ "type", put_type, 0 }, { "port", put_port, 0 },
	{ "flags", put_flags, 0 }, { "mask_bits", put_mask_bits, 0 },
	{ "netmask", put_netmask, 0 }, { "network", put_network, 0 },
	{ "broadcast", put_broadcast, 4 },
	{ "first_usable", put_first_usable, 0 },
	{ "last_usable", put_last_usable, 0 }, { "size", put_size, 0 },
	{ "binary", put_binary, 0 }, { "hex", put_hex, 0 },
	{ "octets", put_octets, 0 }, { "uint32", put_number, 4 },
	{ "uint128", put_number, 16 }
};

static void
put_attribute(struct template *s, struct wbuf *w, const struct addr *a,
    const char *name)
{
	size_t	i;

	for (i = 0; i < NELEM(attributes); i++)
		if (strcasecmp(attributes[i].name, name) == 0 &&
		    (attributes[i].bytes == 0 ||
		    attributes[i].bytes == addr_bytes(a))) {
			attributes[i].put(w, a);
			return;
		}
	template_wrong(s, "unknown attribute \"%s\"", name);
}

void
addrs_describe(struct template *s, struct addrs *v, const char *name,
    const char *sep)
{
	struct wbuf	w;
	size_t		i;

	wb_init(&w, 0);
	for (i = 0; i < v->n && (i == 0 || sep != NULL); i++) {
		if (i > 0)
			wb_str(&w, sep);
		put_attribute(s, &w, &v->item[i], name);
	}
	v->text = wb_detach_str(&w);
}
