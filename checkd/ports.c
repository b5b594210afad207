/*
 * A copy of the services(5) database, which the sandbox hides.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "checkd/ports.h"

#define TABLE_MAX	(1u << 20)	/* IANA's whole list needs a quarter */

/* A line "\nNAME/PROTOCOL PORT" for each name. */
static char	*table;

void
ports_load(void)
{
	const struct servent	*s;
	struct wbuf		 w;
	char			**alias;
	unsigned		 port;

	wb_init(&w, 0);
	while (w.len < TABLE_MAX && (s = getservent()) != NULL) {
		port = ntohs((uint16_t)s->s_port);
		wb_printf(&w, "\n%s/%s %u", s->s_name, s->s_proto, port);
		for (alias = s->s_aliases; *alias != NULL; alias++)
			wb_printf(&w, "\n%s/%s %u", *alias, s->s_proto, port);
	}
	endservent();
	free(table);
	table = wb_detach_str(&w);
}

uint16_t
ports_lookup(const char *name, const char *protocol)
{
	const char	*line;
	char		*key;
	uint16_t	 port = 0;

	xasprintf(&key, "\n%s/%s ", name, protocol);
	if (table != NULL && (line = strcasestr(table, key)) != NULL)
		port = (uint16_t)strtoul(line + strlen(key), NULL, 10);
	free(key);
	return port;
}
