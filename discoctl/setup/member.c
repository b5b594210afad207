/*
 * The steps that the cluster commands share.  See member.h.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/acl/template.h"
#include "common/base/charset.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/msg.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/unchanged.h"
#include "discoctl/setup/member.h"

bool
member_set_name(const struct local_agent *a, const char *name,
    struct control_request *q)
{
	char host[HOST_NAME_MAX + 1] = "";

	if (name != NULL && !acl_node_identity_fits(name))
		return local_agent_fail(a, "a node name must consist of "
		    "letters, digits, '-', '_' and '.', and begin and end with "
		    "a letter or digit");
	str_set(&q->node, name);
	if (gethostname(host, sizeof(host) - 1) == 0)
		str_set(&q->hostname, host);
	return true;
}

bool
member_add_ticket(const struct local_agent *a, const char *path,
    struct control_request *q, char founds[TICKET_NAME_MAX + 1])
{
	struct ticket ticket;
	char why[256];

	if (path != NULL && strstr(path, TICKET_MARK) != NULL &&
	    strchr(path, '/') == NULL)
		return local_agent_fail(a, "other users can see arguments, so "
		    "pass the ticket in a file or on standard input");
	if ((q->ticket = secret_input(path, "ticket")) == NULL)
		return local_agent_fail(a, "cannot read the ticket's file: %s",
		    text_strerror(errno));
	if (*q->ticket == '\0' && q->action == CONTROL_RENAME)
		return local_agent_fail(a, "a client needs a ticket for its "
		    "new name; run \"discoctl ticket\" on a server, and pass "
		    "its output on standard input");
	if (ticket_parse(q->ticket, &ticket, why, sizeof(why)) == -1)
		return local_agent_fail(a, "%s", why);
	memcpy(founds, ticket.founds, sizeof(ticket.founds));
	ticket_clear(&ticket);
	return true;
}

void
member_clear_node(struct own_node *n)
{
	free(n->name);
	free(n->id);
	free(n->datacenter);
}

static bool
is_true(const struct json *j, const char *key)
{
	return (j = json_get(j, key)) != NULL && j->truth;
}

/* Does the agent know a server?  Agents without one form no cluster. */
static bool
knows_server(const struct local_agent *a)
{
	struct answer members;
	bool found = false;

	if (!a->was_running || request(a->ctl, "GET", "/v1/agent/members", NULL,
	    NULL, &members) == -1)
		return false;
	for (const struct json *m = first_of(members.json); m != NULL;
	    m = m->next)
		found |= number_of(m, "Status") != MEMBER_LEFT && strcmp(
		    text_of(json_get(m, "Tags"), "role"), "consul") == 0;
	answer_free(&members);
	return found;
}

bool
member_read_node(struct ctl *c, const char *what, struct own_node *n)
{
	const struct json *config, *tags;
	struct answer self;

	if (request(c, "GET", "/v1/agent/self", NULL, what, &self) == -1)
		return false;
	config = json_get(self.json, "Config");
	tags = json_get(json_get(self.json, "Member"), "Tags");
	n->name = xstrdup(text_of(config, "NodeName"));
	n->id = xstrdup(text_of(config, "NodeID"));
	n->datacenter = xstrdup(text_of(config, "Datacenter"));
	n->server = is_true(config, "Server");
	n->voter = n->server && json_get(tags, "nonvoter") == NULL;
	answer_free(&self);
	return true;
}

/* The ID distinguishes this node from an earlier one with its name. */
static bool
is_in_catalog(struct ctl *c, void *arg)
{
	struct own_node *n = arg;
	struct answer node;
	char *name, *path;
	bool found;

	if (n->name == NULL && !member_read_node(c, NULL, n))
		return false;
	name = escape(n->name);
	xasprintf(&path, "/v1/catalog/node/%s?consistent", name);
	found = request_any(c, "GET", path, NULL, NULL, &node) == 0 &&
	    strcmp(text_of(json_get(node.json, "Node"), "ID"), n->id) == 0;
	n->token_unknown = node.status == 403 &&
	    err_is_acl_not_found(node.body);
	answer_free(&node);
	free(path);
	free(name);
	return found;
}

static bool
is_in_catalog_or_refused(struct ctl *c, void *arg)
{
	const struct own_node *n = arg;

	return is_in_catalog(c, arg) || n->token_unknown;
}

/*
 * A token that was just issued may not have reached every server.  If the agent
 * has kept its token, waiting cannot help.
 */
static bool
wait_for_catalog(struct local_agent *a, const struct control_request *q,
    struct own_node *n)
{
	if (!local_agent_wait(a, "this node is in the catalog",
	    a->changed ? is_in_catalog : is_in_catalog_or_refused, n))
		return false;
	/* On a server, root's request does not use the agent's token. */
	if (n->server && !a->changed && q->action == CONTROL_JOIN)
		n->token_unknown = conditions_agent_token_is_invalid(a->ctl);
	return !n->token_unknown || local_agent_fail(a, "the servers do not "
	    "recognize this agent's token; to replace it, remove any "
	    "acl.tokens.agent from the configuration, and join with a ticket "
	    "from \"discoctl ticket%s -node=%s\"", n->server ? " -server" : "",
	    shell_word(n->name).text);
}

static bool
is_voter(struct ctl *c, void *arg)
{
	const struct own_node *n = arg;
	struct answer raft;
	bool found = false;

	if (request(c, "GET", "/v1/operator/raft/configuration", NULL, NULL,
	    &raft) == -1)
		return false;
	for (const struct json *s = first_of(json_get(raft.json, "Servers"));
	    s != NULL; s = s->next)
		found |= strcmp(text_of(s, "ID"), n->id) == 0 &&
		    is_true(s, "Voter");
	answer_free(&raft);
	return found;
}

bool
member_become(struct local_agent *a, struct control_request *q,
    struct own_node *n)
{
	q->knows_server = knows_server(a);
	return local_agent_request(a, q) && wait_for_catalog(a, q, n) &&
	    (!n->voter || q->action == CONTROL_CREATE ||
	    local_agent_wait(a, "this server is a voter", is_voter, n));
}

int
member_finish(struct local_agent *a, struct control_request *q,
    struct own_node *n, bool ok)
{
	if (ok && !a->changed)
		puts(NOTHING_CHANGED);
	local_agent_close(a);
	schema_clear(&control_request_schema, q);
	member_clear_node(n);
	return ok ? 0 : 1;
}
