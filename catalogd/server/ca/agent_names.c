/*
 * Additional names in an agent's certificate.  See agent_names.h.
 *
 * A node chooses its own address in gossip and in the catalog, so neither
 * proves that the address is the node's.  Only the servers' configuration can
 * allow one.  A name that is not allowed is left out instead of being refused,
 * because the agent needs the certificate to reach the servers at all.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/ca/agent_names.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_term.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/model/cidr.h"

#define NODE_VARIABLE	"${node}"

struct address_search {
	const char		*node;		/* whose own row is skipped */
	struct sockaddr_storage	 address;
	bool			 found;
};

/* Compares a DNS name with a pattern, ignoring case and trailing dots. */
static bool
name_matches(const char *name, const char *pattern, const char *node)
{
	size_t variable_len = strlen(NODE_VARIABLE), node_len = strlen(node);

	while (*pattern != '\0' && strcmp(pattern, ".") != 0) {
		if (strncmp(pattern, NODE_VARIABLE, variable_len) == 0) {
			if (strncasecmp(name, node, node_len) != 0)
				return false;
			name += node_len;
			pattern += variable_len;
		} else if (strncasecmp(name++, pattern++, 1) != 0)
			return false;
	}
	return *name == '\0' || strcmp(name, ".") == 0;
}

static bool
dns_is_allowed(const struct server *srv, const char *name, const char *node)
{
	const struct strs *patterns = &srv->conf.ca.allow_dns;
	const char *domain = str_or(srv->agent.domain, "consul");
	char *local, *qualified;
	bool allowed;

	xasprintf(&local, NODE_VARIABLE ".node.%s", domain);
	xasprintf(&qualified, NODE_VARIABLE ".node.%s.%s",
	    str_or(srv->agent.datacenter, ""), domain);
	allowed = name_matches(name, local, node) ||
	    name_matches(name, qualified, node);
	for (size_t i = 0; !allowed && i < patterns->n; i++)
		allowed = name_matches(name, patterns->item[i], node);
	free(local);
	free(qualified);
	return allowed;
}

static bool
find_address(const struct node *node, void *arg)
{
	struct address_search *search = arg;
	struct sockaddr_storage address;

	search->found = strcasecmp(node->node, search->node) != 0 &&
	    addr_parse(str_or(node->address, ""), 0, &address) == 0 &&
	    addr_equal_ip(&address, &search->address);
	return !search->found;
}

static bool
ip_is_allowed(const struct server *srv, const char *ip, const char *node)
{
	struct address_search search = { .node = node };
	struct term address = { TERM_NODE_ADDRESS, NULL, ip };
	struct nets networks = { 0 };
	bool allowed;

	(void)nets_set(&networks, &srv->conf.ca.allow_ip);
	allowed = addr_parse(ip, 0, &search.address) == 0 &&
	    nets_have_addr(&networks, &search.address);
	nets_clear(&networks);
	if (allowed)
		store_each_node_with(srv->store, &address, find_address,
		    &search);
	return allowed && !search.found;
}

void
agent_names_select(const struct server *srv, const struct ca_request *request,
    struct strs *dns, struct strs *ip)
{
	const char *node = request->id.name, *omitted = NULL;

	for (size_t i = 0; i < request->dns.n; i++)
		if (dns_is_allowed(srv, request->dns.item[i], node))
			strs_add(dns, request->dns.item[i]);
		else
			omitted = request->dns.item[i];
	if (omitted != NULL)
		log_warnx("connect: left %s out of the certificate of node %s; "
		    "to allow it, set auto_encrypt.allow_dns_san on the "
		    "servers", omitted, node);
	omitted = NULL;
	for (size_t i = 0; i < request->ip.n; i++)
		if (ip_is_allowed(srv, request->ip.item[i], node))
			strs_add(ip, request->ip.item[i]);
		else
			omitted = request->ip.item[i];
	if (omitted != NULL)
		log_warnx("connect: left %s out of the certificate of node %s; "
		    "the address is not in auto_encrypt.allow_ip_san, or "
		    "another node has it", omitted, node);
}
