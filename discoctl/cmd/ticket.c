/*
 * ticket: the line with which another host comes into a secure cluster.  Its
 * secret is made here; the servers get the hash.
 */
#include <bsd/string.h>

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "common/codec/json.h"
#include "common/pki/ticket.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/msg.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/manual_security.h"

#define PATH	"/v1/disco/ticket"
#define ID_LEN	8	/* characters of the hash that -list shows */

struct wish {
	const char	*node, *network, *revoke, *founds;
	bool		 server, list;
	uint64_t	 uses;
	int64_t		 lasts;
};

static int
revoke_hash(struct ctl *c, const char *ticket, int shown)
{
	struct answer	 ans;
	char		*id = escape(ticket), *path;
	int		 rc;

	xasprintf(&path, PATH "/%s", id);
	rc = request(c, "DELETE", path, NULL, "revoking ticket", &ans);
	free(path);
	free(id);
	if (rc == -1)
		return 1;
	answer_free(&ans);
	printf("Ticket %.*s revoked\n", shown, ticket);
	return 0;
}

/* Accepts a ticket or its ID.  A ticket's secret is never sent or printed. */
static int
revoke(struct ctl *c, const char *text)
{
	struct ticket	 t;
	char		 hash[TICKET_HASH_TEXT], err[256];

	if (strlen(text) < TICKET_HASH_TEXT &&
	    strstr(text, TICKET_MARK) == NULL)
		return revoke_hash(c, text, TICKET_HASH_TEXT);
	if (ticket_parse(text, &t, err, sizeof(err)) == -1) {
		fprintf(stderr, "Error revoking ticket: %s\n", err);
		return 1;
	}
	ticket_hash(t.secret, hash);
	ticket_clear(&t);
	return revoke_hash(c, hash, ID_LEN);
}

/* "0 of 1", who came last, until when. */
static void
add_row(struct table *t, const struct json *j)
{
	const char	*founds = text_of(j, "NewDatacenter");

	table_row(t, "%.8s\t%s%s%s\t%lld of %lld\t%s\t%s\t%s\t%s",
	    text_of(j, "Hash"), text_of(j, "Role"), *founds != '\0' ? ":" : "",
	    founds, number_of(j, "Used"),
	    number_of(j, "Uses"), text_of(j, "UsedBy"),
	    text_of(j, "Node"), text_of(j, "Network"),
	    text_of(j, "ExpirationTime"));
}

static int
list(struct ctl *c)
{
	const struct json	*l, *j;
	struct answer		 ans;
	struct table		*t;

	if (request(c, "GET", PATH, NULL, "listing tickets", &ans) == -1)
		return 1;
	t = table_new(TABLE_GAP);
	/* Scripts depend on the JSON keys. */
	table_row(t, json_wanted(c) ?
	    "Ticket\tRole\tUsed\tLast by\tNode\tNetwork\tGood until" :
	    "Ticket\tRole\tUsed\tLast used by\tNode\tNetwork\tExpires");
	l = ans.json == NULL ? NULL : json_get(ans.json, "Tickets");
	for (j = l == NULL ? NULL : l->child; j != NULL; j = j->next)
		add_row(t, j);
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&ans);
	return 0;
}

/* What the servers are to know of it. */
static char *
body_of(const struct wish *w, const char *hash)
{
	struct jw	*jw = jw_new(false);
	char		 lasts[32], *text;
	size_t		 len;

	jw_obj(jw);
	jw_key(jw, "Hash");
	jw_str(jw, hash);
	jw_key(jw, "Role");
	jw_str(jw, w->founds != NULL ? "datacenter" :
	    w->server ? "server" : "client");
	if (w->founds != NULL) {
		jw_key(jw, "NewDatacenter");
		jw_str(jw, w->founds);
	}
	jw_key(jw, "Uses");
	jw_uint(jw, w->uses);
	jw_key(jw, "Node");
	jw_str(jw, w->node);
	jw_key(jw, "Network");
	jw_str(jw, w->network);
	jw_key(jw, "ExpirationTTL");
	dur_format(w->lasts, lasts, sizeof(lasts));
	jw_str(jw, lasts);
	jw_end_obj(jw);
	text = xstrdup(jw_text(jw, &len));
	jw_free(jw);
	return text;
}

/* Fills in the servers and their CA.  -1: said why not. */
static int
fill(struct ctl *c, struct ticket *t)
{
	const struct json	*l, *j;
	struct answer		 ans;
	const char		*ca, *manual;
	int			 rc = -1;

	if (request(c, "GET", PATH, NULL, "creating ticket", &ans) == -1)
		return -1;
	ca = text_of(ans.json, "CA");
	l = ans.json == NULL ? NULL : json_get(ans.json, "Servers");
	for (j = l == NULL ? NULL : l->child; j != NULL; j = j->next)
		strs_add(&t->servers, j->str);
	if (strlen(ca) == 2 * TICKET_CA_LEN && t->servers.n > 0)
		rc = hex_decode(ca, strlen(ca), t->ca);
	if (*ca == '\0' && (manual = manual_security(c)) != NULL)
		fprintf(stderr, installation_format(
		    "Error creating ticket: this cluster has its "
		    "own %s. It uses no tickets; to "
		    "set up a host, see docs/guides/manual-security.md\n"),
		    manual);
	else if (rc == -1)
		fprintf(stderr, installation_format(
		    "Error creating ticket: tickets require a "
		    "secure cluster; run \"discoctl secure\" first\n"));
	answer_free(&ans);
	return rc;
}

/* A host in another datacenter reaches the servers at their WAN addresses. */
static void
use_wan_addresses(struct ctl *c, struct ticket *t)
{
	const struct json	*tags;
	struct sockaddr_storage	 a;
	struct answer		 self, members;
	struct strs		 wan = { 0 };
	char			 text[ADDR_TEXT_MAX];
	const char		*own;

	(void)request(c, "GET", "/v1/agent/self", NULL, NULL, &self);
	(void)request(c, "GET", "/v1/agent/members?wan=1", NULL, NULL,
	    &members);
	own = text_of(json_get(self.json, "Config"), "Datacenter");
	for (const struct json *m = members.json == NULL ? NULL :
	    members.json->child; m != NULL; m = m->next) {
		tags = json_get(m, "Tags");
		if (number_of(m, "Status") == MEMBER_ALIVE &&
		    strcmp(text_of(tags, "dc"), own) == 0 &&
		    addr_parse(text_of(m, "Addr"), (uint16_t)strtoul(
		    text_of(tags, "port"), NULL, 10), &a) == 0)
			strs_add(&wan, addr_text(&a, text, sizeof(text)));
	}
	if (wan.n > 0) {
		strs_clear(&t->servers);
		t->servers = wan;
	}
	answer_free(&members);
	answer_free(&self);
}

static int
make(struct ctl *c, const struct wish *w)
{
	struct ticket	 t = { 0 };
	struct answer	 ans;
	char		 hash[TICKET_HASH_TEXT], *body, *line;
	int		 rc = 1;

	if (getrandom(t.secret, sizeof(t.secret), 0) != sizeof(t.secret)) {
		fprintf(stderr, "Error reading random data\n");
		return 1;
	}
	ticket_hash(t.secret, hash);
	body = body_of(w, hash);
	if (fill(c, &t) == 0 &&
	    request(c, "PUT", PATH, body, "creating ticket", &ans) == 0) {
		answer_free(&ans);
		if (w->founds != NULL) {
			(void)strlcpy(t.founds, w->founds, sizeof(t.founds));
			use_wan_addresses(c, &t);
		}
		line = ticket_text(&t);
		printf("%s\n", line);
		free(line);
		rc = 0;
	}
	free(body);
	ticket_clear(&t);
	return rc;
}

int
cmd_ticket(struct ctl *c, int argc, char **argv)
{
	struct wish		 w = { .uses = 1, .lasts = 3600 * NS_PER_S };
	const struct opt	 opts[] = {
		{ "for", OPT_DUR, &w.lasts, "<duration>",
		  "How long the ticket is valid, at most 720h. Default: 1h.",
		  NULL },
		{ "list", OPT_FLAG, &w.list, NULL,
		  "List the existing tickets instead of creating one.", NULL },
		{ "network", OPT_STR, &w.network, "<network>",
		  "Admit only hosts in this network, such as 10.0.0.0/8.",
		  NULL },
		{ "node", OPT_STR, &w.node, "<name>",
		  "Admit only a node with this name.", NULL },
		{ "revoke", OPT_STR, &w.revoke, "<ticket>",
		  "Revoke a ticket. Give the ticket itself, or its ID as shown "
		  "by -list.", NULL },
		{ "secondary", OPT_STR, &w.founds, "<name>",
		  "Admit the first server of a new secondary datacenter with "
		  "this name.", NULL },
		{ "server", OPT_FLAG, &w.server, NULL,
		  "Admit a server. A server also receives the CA's private "
		  "key.", NULL },
		{ "uses", OPT_UINT, &w.uses, "<n>",
		  "Number of hosts that can use the ticket. Default: 1.",
		  NULL },
		{ 0 }
	};
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	return w.list ? list(c) : !str_empty(w.revoke) ? revoke(c, w.revoke) :
	    make(c, &w);
}
