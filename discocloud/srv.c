/*
 * provider=srv: the targets of DNS SRV records.
 */
#include <sys/types.h>
#include <netinet/in.h>
#include <arpa/nameser.h>
#include <resolv.h>

#include "common/base/util.h"
#include "discocloud/search.h"

#define SRV_PORT_AT	4	/* after the priority and the weight */
#define SRV_TARGET_AT	6

/* Returns -1 for a malformed response, without setting an error. */
static int
add_records(struct search *s, const struct wbuf *packet)
{
	ns_msg	msg;
	ns_rr	rr;
	char	target[NS_MAXDNAME];
	int	i;

	if (packet->len < NS_HFIXEDSZ ||
	    ns_initparse(packet->p, (int)packet->len, &msg) == -1)
		return -1;
	for (i = 0; i < ns_msg_count(msg, ns_s_an); i++) {
		if (ns_parserr(&msg, ns_s_an, i, &rr) == -1)
			return -1;
		if (ns_rr_type(rr) != ns_t_srv)
			continue;
		if (ns_rr_rdlen(rr) <= SRV_TARGET_AT ||
		    dn_expand(ns_msg_base(msg), ns_msg_end(msg),
		    ns_rr_rdata(rr) + SRV_TARGET_AT, target,
		    sizeof(target)) == -1)
			return -1;
		search_add_name(s, target,
		    ns_get16(ns_rr_rdata(rr) + SRV_PORT_AT));
	}
	return 0;
}

int
srv_search(struct search *s)
{
	enum lookup_result	 result;
	struct wbuf		 packet;
	const char		*name, *why = NULL;
	unsigned		 tries = 0;

	name = search_printf(s, "_%s._%s.%s", search_key(s, "service"),
	    str_or(search_key(s, "proto"), "tcp"), search_key(s, "domain"));
	wb_init(&packet, 0);
	do
		result = s->io->lookup(name, &packet);
	while (result == LOOKUP_AGAIN && search_backoff(s, ++tries, 0));
	if (result == LOOKUP_AGAIN || result == LOOKUP_FAILED)
		why = "the name servers fail, refuse the query, or do not respond";
	else if (result == LOOKUP_FOUND && add_records(s, &packet) == -1)
		why = "the response is malformed";
	wb_free(&packet);
	return why == NULL ? 0 :
	    search_fail(s, "cannot look up %s: %s", name, why);
}
