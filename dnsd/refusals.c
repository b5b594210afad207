/*
 * The conditions of failed queries; see refusals.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/types/lease.h"
#include "dnsd/refusals.h"

static bool all_denied;	/* The current rules deny everything. */

/* Returns false for a query that is malformed or is not of the class IN. */
static bool
read_question(struct question *q, const struct answer_conf *conf,
    const uint8_t *query, size_t len)
{
	uint8_t	name[DNS_NAME_MAX];
	size_t	name_len;
	size_t	end = dns_name_read(query, len, DNS_HEADER, name, &name_len);

	if (end == 0 || len - end < 4 || dns_get16(query + end + 2) != DNS_C_IN)
		return false;
	question_read(q, &conf->zone, name, name_len, dns_get16(query + end));
	return true;
}

/* Removes the datacenter, and the bytes that a report should not contain. */
static void
make_printable(char *name)
{
	name[strcspn(name, " ")] = '\0';
	for (; *name != '\0'; name++)
		if (!isgraph((unsigned char)*name))
			*name = '?';
}

/* The servers omit an instance silently if the token may not read its node. */
static void
note_hidden_nodes(const struct acl *acl, const char *service, const char *own)
{
	char	leases[sizeof(LEASE_NODE_PREFIX) + DNS_NAME_MAX];
	char	example[sizeof(leases) + 64] = "";

	(void)snprintf(leases, sizeof(leases), LEASE_NODE_PREFIX "%s", service);
	if (!acl_allows(acl, ACL_NODE, MAY_READ, own))
		(void)snprintf(example, sizeof(example), ", including %s", own);
	else if (!acl_allows(acl, ACL_NODE, MAY_READ, leases))
		(void)snprintf(example, sizeof(example), ", including %s, "
		    "which would have its leases", leases);
	condition_set(CONDITION_DNS_DENIED, "", "The last one found no "
	    "instance of %s. The token lacks node:read on some nodes%s.",
	    service, example);
}

static void
note_grant(enum acl_resource resource, bool prefix, const char *name,
    const char *level, void *arg)
{
	bool *reads = arg;

	(void)prefix;
	(void)name;
	if (strcmp(level, "deny") != 0)
		reads[resource] = true;
}

/*
 * Returns true if the token may read no service, or no node to put one on.  The
 * empty name stands for all that have no rule.
 */
static bool
denies_all(const struct acl *acl)
{
	bool reads[ACL_RESOURCES] = { false };

	acl_each_rule(acl, note_grant, reads);
	return (!reads[ACL_SERVICE] &&
	    !acl_allows(acl, ACL_SERVICE, MAY_READ, "")) ||
	    (!reads[ACL_NODE] && !acl_allows(acl, ACL_NODE, MAY_READ, ""));
}

void
refusals_note_rules(const struct acl *acl)
{
	all_denied = acl != NULL && denies_all(acl);
	condition_clear(CONDITION_DNS_DENIED, NULL);
	if (!all_denied)
		condition_clear(CONDITION_DNS_DENIES_ALL, NULL);
}

void
refusals_note_empty(const struct acl *acl, const struct answer_conf *conf,
    const uint8_t *query, size_t len)
{
	struct question		q;
	enum acl_resource	resource;

	if (!read_question(&q, conf, query, len) ||
	    (q.kind != Q_SERVICE && q.kind != Q_CONNECT && q.kind != Q_NODE &&
	    q.kind != Q_VIRTUAL && q.kind != Q_INGRESS))
		return;
	make_printable(q.name);
	if (all_denied && q.kind != Q_NODE)
		condition_set(CONDITION_DNS_DENIES_ALL, "", "A query for a "
		    "service has found nothing, because the token may read no "
		    "service, or no node.");
	resource = q.kind == Q_NODE ? ACL_NODE : ACL_SERVICE;
	if (!acl_allows(acl, resource, MAY_READ, q.name))
		condition_set(CONDITION_DNS_DENIED, "", "The last one needed "
		    "%s:read on \"%s\".", acl_resource_names[resource], q.name);
	else if (q.kind != Q_NODE && q.kind != Q_VIRTUAL &&
	    !acl_reads_prefix(acl, ACL_NODE, ""))
		note_hidden_nodes(acl, q.name, str_or(conf->node, ""));
}

void
refusals_note_recursion(const struct answer_conf *conf, const uint8_t *query,
    size_t len, const uint8_t *ip, size_t ip_len)
{
	struct sockaddr_storage	 from;
	struct question		 q;
	char			 text[ADDR_TEXT_MAX];

	if (read_question(&q, conf, query, len) && q.kind == Q_FOREIGN &&
	    addr_from_bytes(ip, ip_len, 0, &from) == 0)
		condition_set(CONDITION_RECURSION_REFUSED, "", "The last one "
		    "came from %s, which is not in dns_config.recursion_acl.",
		    addr_ip(&from, text, sizeof(text)));
}
