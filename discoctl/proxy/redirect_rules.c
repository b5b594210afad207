/*
 * The text of the rules that redirect traffic; see redirect.h.  The chains have
 * the names that Consul gives them, so these rules replace Consul's.
 */
#include <inttypes.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"
#include "common/proxy/describe.h"
#include "discoctl/proxy/ipv6_switch.h"
#include "discoctl/proxy/redirect.h"

#define CHAIN_PREFIX	"CONSUL_"
#define INBOUND		CHAIN_PREFIX "PROXY_INBOUND"
#define OUTBOUND	CHAIN_PREFIX "PROXY_OUTPUT"
#define DNS		CHAIN_PREFIX "DNS_REDIRECT"
/* With this mask, the list has at most one entry, which matches any packet. */
#define IPV6_FLAG	"-m recent --name disco_mesh_only --mask ::"
#define DIGITS		"0123456789"
#define LETTERS		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

SCHEMA_DEFINE(redirect, REDIRECT)

/* ---- validation; iptables checks the values, and these only their form ---- */

static bool
is_word(const char *text, const char *characters)
{
	return !str_empty(text) && text[strspn(text, characters)] == '\0';
}

/* Nomad can pass -1 for a port that it has not mapped. */
static bool
is_port(const char *text)
{
	return is_word(text, DIGITS ":") || str_equal(text, "-1");
}

static bool
is_user(const char *text)
{
	return is_word(text, DIGITS LETTERS "_.-") && *text != '-';
}

static bool
is_network(const char *text)
{
	struct prefix prefix;

	return is_word(text, DIGITS "abcdefABCDEF.:/") &&
	    prefix_parse(text, &prefix) == 0;
}

static char *
find_invalid(const struct strs *list, bool (*is_valid)(const char *),
    const char *what)
{
	char *why = NULL;

	for (size_t i = 0; i < list->n && why == NULL; i++)
		if (!is_valid(list->item[i]))
			xasprintf(&why, "\"%.100s\" is not %s",
			    str_or(list->item[i], ""), what);
	return why;
}

static bool
is_in_range(int64_t port)
{
	return port >= 0 && port <= UINT16_MAX;
}

char *
redirect_fault(const struct redirect *r)
{
	char *why;

	if (!is_user(r->proxy_uid))
		return xstrdup("the proxy's user is missing or invalid");
	if (r->inbound_port == 0)
		return xstrdup("the proxy's inbound port is missing");
	if (!is_in_range(r->inbound_port) || !is_in_range(r->outbound_port) ||
	    !is_in_range(r->dns_port))
		return xstrdup("a port is not between 1 and 65535");
	if (!str_empty(r->dns_ip) &&
	    (!is_word(r->dns_ip, DIGITS ".") || !addr_is_ip(r->dns_ip)))
		return xstrdup("the address for DNS is not an IPv4 address");
	why = find_invalid(&r->skip_inbound, is_port, "a port");
	if (why == NULL)
		why = find_invalid(&r->skip_outbound, is_port, "a port");
	if (why == NULL)
		why = find_invalid(&r->skip_networks, is_network, "a network");
	if (why == NULL)
		why = find_invalid(&r->skip_uids, is_user, "a user");
	return why;
}

/* ---- rules ---- */

static void
skip_ports(const char *chain, const struct strs *ports, struct wbuf *out)
{
	for (size_t i = 0; i < ports->n; i++)
		if (*ports->item[i] != '-')
			wb_printf(out, "-A %s -p tcp --dport %s -j RETURN\n",
			    chain, ports->item[i]);
}

static void
write_inbound(const struct redirect *r, struct wbuf *out)
{
	wb_str(out, ":" INBOUND " - [0:0]\n"
	    "-A PREROUTING -p tcp -j " INBOUND "\n");
	skip_ports(INBOUND, &r->skip_inbound, out);
	wb_printf(out, "-A " INBOUND " -p tcp -j REDIRECT --to-ports %" PRId64
	    "\n", r->inbound_port);
}

/*
 * With a port, only the queries to the given address change their port.  Without
 * one, all queries go to that address.
 */
static void
write_dns(const struct redirect *r, struct wbuf *out)
{
	static const char *const	 protocols[] = { "udp", "tcp" };
	const char			*ip = str_or(r->dns_ip, "127.0.0.1");

	if (str_empty(r->dns_ip) && r->dns_port == 0)
		return;
	wb_str(out, ":" DNS " - [0:0]\n");
	for (size_t i = 0; i < NELEM(protocols); i++) {
		wb_printf(out, "-A OUTPUT -p %s --dport 53 -j " DNS "\n",
		    protocols[i]);
		wb_printf(out, "-A " DNS " -p %s ", protocols[i]);
		if (r->dns_port == 0)
			wb_printf(out, "-j DNAT --to-destination %s\n", ip);
		else
			wb_printf(out, "-d %s -j DNAT --to-destination %s:%"
			    PRId64 "\n", ip, ip, r->dns_port);
	}
}

static void
skip_user(const char *user, struct wbuf *out)
{
	wb_printf(out, "-A " OUTBOUND " -m owner --uid-owner %s -j RETURN\n",
	    user);
}

static void
skip_outbound(const struct redirect *r, bool ipv6, struct wbuf *out)
{
	skip_user(r->proxy_uid, out);
	for (size_t i = 0; i < r->skip_uids.n; i++)
		skip_user(r->skip_uids.item[i], out);
	skip_ports(OUTBOUND, &r->skip_outbound, out);
	for (size_t i = 0; i < r->skip_networks.n; i++)
		if ((strchr(r->skip_networks.item[i], ':') != NULL) == ipv6)
			wb_printf(out, "-A " OUTBOUND " -d %s -j RETURN\n",
			    r->skip_networks.item[i]);
}

static void
write_outbound(const struct redirect *r, struct wbuf *out)
{
	wb_str(out, ":" OUTBOUND " - [0:0]\n"
	    "-A OUTPUT -p tcp -j " OUTBOUND "\n"
	    "-A " OUTBOUND " -d 127.0.0.0/8 -j RETURN\n");
	skip_outbound(r, false, out);
	wb_printf(out, "-A " OUTBOUND " -p tcp -j REDIRECT --to-ports %" PRId64
	    "\n", r->outbound_port != 0 ? r->outbound_port :
	    SIDECAR_OUTBOUND_PORT);
}

/* Returns true if the n bytes at name are a chain of ours or of Consul's. */
static bool
is_our_chain(const char *name, size_t n)
{
	static const char *const chains[] = {
		INBOUND, OUTBOUND, DNS, CHAIN_PREFIX "PROXY_IN_REDIRECT",
		CHAIN_PREFIX "PROXY_REDIRECT"
	};

	for (size_t i = 0; i < NELEM(chains); i++)
		if (strlen(chains[i]) == n && memcmp(chains[i], name, n) == 0)
			return true;
	return false;
}

enum line_kind { LINE_OTHER, LINE_CHAIN, LINE_RULE, LINE_JUMP };

/* Recognizes our chains, their rules, and the jumps to them. */
static enum line_kind
classify(const char *line, size_t n)
{
	const char *last = memrchr(line, ' ', n);

	if (*line == ':' && is_our_chain(line + 1, strcspn(line + 1, " \n")))
		return LINE_CHAIN;
	if (strncmp(line, "-A ", 3) != 0)
		return LINE_OTHER;
	if (is_our_chain(line + 3, strcspn(line + 3, " \n")))
		return LINE_RULE;
	if ((strncmp(line, "-A PREROUTING ", 14) == 0 ||
	    strncmp(line, "-A OUTPUT ", 10) == 0) &&
	    strncmp(last - 3, " -j", 3) == 0 &&
	    is_our_chain(last + 1, n - (size_t)(last + 1 - line)))
		return LINE_JUMP;
	return LINE_OTHER;
}

/* Removes our rules that the text has.  Declaring a chain empties it. */
static void
remove_ours(const char *text, struct wbuf *out)
{
	size_t n;

	for (const char *p = text; *p != '\0'; p += n + (p[n] == '\n')) {
		n = strcspn(p, "\n");
		if (classify(p, n) == LINE_CHAIN)
			wb_printf(out, "%.*s\n", (int)n, p);
		else if (classify(p, n) == LINE_JUMP)
			wb_printf(out, "-D%.*s\n", (int)n - 2, p + 2);
	}
}

static void
copy_ours(const char *text, struct wbuf *out)
{
	size_t n;

	for (const char *p = text; *p != '\0'; p += n + (p[n] == '\n')) {
		n = strcspn(p, "\n");
		if (classify(p, n) != LINE_OTHER)
			wb_printf(out, "%.*s\n", (int)n, p);
	}
}

/*
 * Virtual addresses are IPv4, so only inbound IPv6 is redirected.  It would
 * otherwise reach an application that listens on all addresses.
 */
void
redirect_rules(const struct redirect *r, bool ipv6, const char *saved,
    struct wbuf *out)
{
	wb_str(out, "*nat\n");
	remove_ours(saved, out);
	write_inbound(r, out);
	if (!ipv6) {
		write_dns(r, out);
		write_outbound(r, out);
	}
	wb_str(out, "COMMIT\n");
}

static void
write_switch(const struct redirect *r, int port, const char *action,
    struct wbuf *out)
{
	wb_printf(out, "-A " OUTBOUND " -d ::1 -p udp --dport %d -m owner "
	    "--uid-owner %s " IPV6_FLAG " %s -j DROP\n", port, r->proxy_uid,
	    action);
}

/*
 * The jump comes first, so that no rule of the host accepts a packet before it.
 * The last packets of a closed socket have no owner, and may be the proxy's.
 */
void
redirect_ipv6_filter(const struct redirect *r, const char *saved,
    struct wbuf *out)
{
	wb_str(out, "*filter\n");
	remove_ours(saved, out);
	wb_str(out, ":" OUTBOUND " - [0:0]\n-I OUTPUT -j " OUTBOUND "\n");
	write_switch(r, IPV6_SWITCH_BLOCK_PORT, "--set", out);
	write_switch(r, IPV6_SWITCH_ALLOW_PORT, "--remove", out);
	wb_str(out, "-A " OUTBOUND " -o lo -j RETURN\n"
	    "-A " OUTBOUND " -m owner ! --socket-exists -j RETURN\n");
	skip_outbound(r, true, out);
	wb_str(out, "-A " OUTBOUND " -p tcp -m conntrack --ctdir ORIGINAL "
	    IPV6_FLAG " --rcheck -j REJECT --reject-with tcp-reset\nCOMMIT\n");
}

void
redirect_undo(const char *applied, const char *saved, struct wbuf *out)
{
	wb_str(out, "*nat\n");
	remove_ours(applied, out);
	copy_ours(saved, out);
	wb_str(out, "COMMIT\n");
}
