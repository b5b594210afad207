/*
 * Host names in advertise_addr and advertise_addr_wan.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/cidr.h"
#include "discod/config/config_int.h"
#include "discod/provision/advertise.h"
#include "discod/provision/helper_run.h"

static bool
is_name(const char *text)
{
	struct sockaddr_storage	ss;

	return addr_parse(text, 0, &ss) == -1;
}

static bool
is_loopback(const struct sockaddr_storage *ss)
{
	uint8_t	ip[16];

	return ip_is_loopback(ip, addr_to_bytes(ss, ip));
}

/* Debian's hosts file maps the host's own name to 127.0.1.1. */
static bool
is_usable(const struct sockaddr_storage *ss,
    const struct sockaddr_storage *bound)
{
	return ss->ss_family == bound->ss_family &&
	    is_loopback(ss) == is_loopback(bound);
}

static char *
resolve(const struct provision *p, const char *bind_addr, char **name)
{
	struct sockaddr_storage	 ss, bound;
	struct errand		 e = { 0 };
	char			 ip[ADDR_TEXT_MAX], *why;
	size_t			 i;

	if (!is_name(*name) || addr_parse(bind_addr, 0, &bound) == -1)
		return NULL;
	xasprintf(&why, "%s:1", *name);		/* the helper needs a port */
	strs_add(&e.state.servers, why);
	free(why);
	why = errand_run(p, PROC_DNSD, &e);
	for (i = 0; why == NULL && i < e.state.servers.n && is_name(*name); i++)
		if (addr_parse(e.state.servers.item[i], 0, &ss) == 0 &&
		    is_usable(&ss, &bound))
			str_set(name, addr_ip(&ss, ip, sizeof(ip)));
	if (why == NULL && is_name(*name))
		xasprintf(&why, "%s has only loopback addresses, or none of "
		    "the family of bind_addr (%s); check /etc/hosts and DNS",
		    *name, bind_addr);
	schema_clear(&errand_schema, &e);
	return why;
}

bool
advertise_has_name(const struct config *c)
{
	return is_name(c->agent.advertise_addr) ||
	    is_name(c->agent.advertise_addr_wan);
}

char *
advertise_resolve(const struct provision *p, struct config *c)
{
	struct conf_agent	*a = &c->agent;
	char			*why;
	bool			 same;

	same = strcmp(a->advertise_addr, a->advertise_addr_wan) == 0;
	if ((why = resolve(p, a->bind_addr, &a->advertise_addr)) != NULL)
		return why;
	if (same)
		str_set(&a->advertise_addr_wan, a->advertise_addr);
	if ((why = resolve(p, a->bind_addr, &a->advertise_addr_wan)) != NULL)
		return why;
	addr_tag_advertised(a);
	config_keep_private(c);
	free(c->http.debug_config);
	c->http.debug_config = config_debug(c->values, c);
	return NULL;
}
