/*
 * Which requests of browsers are a stranger's page's.
 */
#include <stdbool.h>

#include "apid/http/csrf.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define CHROME .connection = "keep-alive", .language = "en-US,en;q=0.9"
#define FINE BROWSER_FINE
#define PAGE BROWSER_PAGE
#define HOST BROWSER_HOST

struct row {
	const char		*what;
	struct browser_head	 head;
	bool			 writes;
	enum browser_fault	 fault;
};

static const struct row rows[] = {
	/* tools */
	{ "curl", { .host = "consul.example.com" }, true, FINE },
	{ "python, by any name", { .host = "consul.example.com:8500",
	    .connection = "keep-alive" }, true, FINE },
	{ "Node's fetch()", { .host = "consul.example.com:8500",
	    .connection = "keep-alive", .language = "*", .mode = "cors" },
	    true, FINE },
	{ "HTTP/1.0 without Host", { .host = NULL }, true, FINE },

	/* the agent's own page */
	{ "on localhost", { CHROME, .host = "localhost:8500",
	    .origin = "http://localhost:8500", .site = "same-origin" }, true,
	    FINE },
	{ "on an address, over HTTP", { CHROME, .host = "10.0.0.2:8500",
	    .origin = "http://10.0.0.2:8500" }, true, FINE },
	{ "on an address, IPv6", { CHROME, .host = "[2001:db8::1]:8500",
	    .origin = "http://[2001:db8::1]:8500" }, true, FINE },
	{ "on the usual port", { CHROME, .host = "10.0.0.2",
	    .origin = "http://10.0.0.2" }, true, FINE },
	{ "on the usual port of HTTPS", { CHROME, .host = "node1:443",
	    .origin = "https://node1" }, true, FINE },
	{ "by the node's name", { CHROME, .host = "Node1:8500" }, false, FINE },
	{ "by the host's name", { CHROME, .host = "web7.example.net:8500" },
	    false, FINE },
	{ "in the DNS domain", { CHROME, .host = "consul.service.consul:8500" },
	    false, FINE },
	{ "in the other domain", { CHROME, .host = "node1.node.dc.test." },
	    false, FINE },
	{ "by a name of the list", { CHROME, .host = "disco.example.com:8500",
	    .origin = "http://disco.example.com:8500" }, true, FINE },
	{ "typed by the user", { CHROME, .host = "localhost:8500",
	    .site = "none" }, false, FINE },

	/* strangers' pages */
	{ "a form", { CHROME, .host = "localhost:8500",
	    .origin = "https://evil.example", .site = "cross-site" }, true,
	    PAGE },
	{ "a form to an address", { CHROME, .host = "10.0.0.2:8500",
	    .origin = "http://evil.example" }, true, PAGE },
	{ "a page without an origin", { CHROME, .host = "10.0.0.2:8500",
	    .origin = "null" }, true, PAGE },
	{ "an old browser's", { .host = "10.0.0.2:8500",
	    .site = "cross-site" }, true, PAGE },
	{ "another port of this host", { CHROME, .host = "localhost:8500",
	    .origin = "http://localhost:3000", .site = "same-site" }, true,
	    PAGE },
	{ "a link", { CHROME, .host = "localhost:8500", .site = "cross-site" },
	    false, FINE },
	{ "a friend's, of the list", { CHROME, .host = "localhost:8500",
	    .origin = "https://disco.example.com", .site = "cross-site" },
	    true, FINE },

	/* a name that leads to our address */
	{ "rebound, reads", { CHROME, .host = "evil.example:8500" }, false,
	    HOST },
	{ "rebound, writes", { CHROME, .host = "evil.example:8500",
	    .origin = "http://evil.example:8500" }, true, HOST },
	{ "rebound, over HTTPS", { CHROME, .host = "evil.example",
	    .site = "same-origin" }, false, HOST },
	{ "rebound, with a header of a proxy", { CHROME,
	    .host = "evil.example:8500", .forwarded_host = "localhost" },
	    false, HOST },
	{ "looks like the domain", { CHROME, .host = "evilconsul:8500" },
	    false, HOST },
	{ "looks like an address", { CHROME, .host = "127.0.0.1.evil.example" },
	    false, HOST },
	{ "no name at all", { CHROME, .host = "a:b:c:d" }, false, HOST },

	/* a reverse proxy between */
	{ "passes Host", { .host = "c.example.org", .connection = "close",
	    .language = "en", .origin = "https://c.example.org",
	    .site = "same-origin" }, true, FINE },
	{ "passes it with its own port", { .host = "c.example.org:80",
	    .language = "en", .origin = "http://c.example.org:8080" }, true,
	    FINE },
	{ "passes it without the port", { .host = "c.example.org",
	    .language = "en", .origin = "http://c.example.org:8080" }, true,
	    FINE },
	{ "keeps the connection, and says so", { .host = "c.example.org",
	    .connection = "keep-alive", .via = "1.1 proxy", .language = "en" },
	    false, FINE },
	{ "changes Host, with HTTPS before it", { .host = "127.0.0.1:8500",
	    .connection = "close", .origin = "https://c.example.org",
	    .site = "same-origin" }, true, FINE },
	{ "passes Host by another name", { .host = "127.0.0.1:8500",
	    .connection = "close", .origin = "http://c.example.org",
	    .forwarded_host = "c.example.org" }, true, FINE },
	{ "a stranger's page behind it", { .host = "c.example.org",
	    .connection = "close", .origin = "https://evil.example",
	    .site = "cross-site" }, true, PAGE },
};

static struct strs own, listed;
static struct browser_names names = {
	.domain = "consul.", .alt_domain = "dc.test.", .node = "node1",
	.own = &own, .listed = &listed
};

static void
set_up(void)
{
	if (own.n > 0)
		return;
	strs_add(&own, "web7");
	strs_add(&own, "web7.example.net");
	strs_add(&listed, "disco.example.com");
}

START_TEST(strangers_pages_are_told_from_tools_and_own_pages)
{
	size_t	i;

	set_up();
	for (i = 0; i < NELEM(rows); i++)
		ck_assert_msg(browser_judge(&rows[i].head, &names,
		    rows[i].writes) == rows[i].fault, "%s", rows[i].what);
}
END_TEST

START_TEST(pages_that_the_headers_let_in_may_do_all)
{
	const struct browser_head	 friend = {
		CHROME, .host = "consul.example.com:8500",
		.origin = "https://desk.example", .site = "cross-site"
	};
	struct browser_head		 other = friend;
	struct browser_names		 open = names;

	set_up();
	other.origin = "https://evil.example";
	open.open_to = "https://desk.example";
	ck_assert_int_eq(browser_judge(&friend, &open, true), BROWSER_FINE);
	ck_assert_int_eq(browser_judge(&other, &open, true), BROWSER_HOST);
	open.open_to = "*";
	ck_assert_int_eq(browser_judge(&other, &open, true), BROWSER_FINE);
}
END_TEST

UNIT_MAIN("apid_browser",
    strangers_pages_are_told_from_tools_and_own_pages,
    pages_that_the_headers_let_in_may_do_all)
