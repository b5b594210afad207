/*
 * tls list, tls rotate: the roots of the servers' CA, and who has a certificate of
 * which.  Hosts of a secure cluster say it in a tag (common/pki/secure_phase.h).
 * tls join-primary replaces the active root with the primary datacenter's.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/pki/x509.h"
#include "common/pki/secure_phase.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/unchanged.h"

#define DAY_LEN		10	/* "2036-12-22" */

enum { ALIVE = 1, LEFT = 3 };		/* as in /v1/agent/members */

/* "f2:8b:..." as hosts say it: "f28b...". */
static void
read_mark(const struct json *root, char mark[CRT_MARK_LEN + 1])
{
	const char	*id = text_of(root, "ID");
	size_t		 n = 0;

	for (; *id != '\0' && n < CRT_MARK_LEN; id++)
		if (*id != ':')
			mark[n++] = *id;
	mark[n] = '\0';
}

static bool
signs(const struct json *root)
{
	const struct json	*v = json_get(root, "Active");

	return v != NULL && v->truth;
}

/* Has it a certificate of that root? */
static bool
is_of(const struct json *member, const char *mark)
{
	return strncmp(text_of(json_get(member, "Tags"), TAG_ROOTS), mark,
	    CRT_MARK_LEN) == 0;
}

static void
add_root(struct table *t, const struct json *root, const struct json *members)
{
	const struct json	*m;
	char			 mark[CRT_MARK_LEN + 1];
	unsigned		 n = 0;

	read_mark(root, mark);
	for (m = first_of(members); m != NULL; m = m->next)
		n += number_of(m, "Status") != LEFT && is_of(m, mark);
	table_row(t, "%s\t%s\t%.*s\t%u", mark, signs(root) ?
	    "yes" : "no", DAY_LEN, text_of(root, "NotAfter"), n);
}

/* Hosts of a secure cluster that have no certificate of the root that signs. */
static void
say_behind(const struct json *roots, const struct json *members)
{
	const struct json	*m;
	char			 mark[CRT_MARK_LEN + 1] = "";

	for (; roots != NULL; roots = roots->next)
		if (signs(roots))
			read_mark(roots, mark);
	for (m = first_of(members); m != NULL; m = m->next)
		if (number_of(m, "Status") != LEFT && !is_of(m, mark) &&
		    *text_of(json_get(m, "Tags"), TAG_SECURE) != '\0')
			printf("%s has no certificate from the active root: "
			    "%s\n", text_of(m, "Name"), number_of(m, "Status")
			    == ALIVE ? installation_format(
			    "it should renew shortly; if it is "
			    "still listed in a minute, see its discod.log") :
			    "the node has failed");
}

int
cmd_tls_list(struct ctl *c, int argc, char **argv)
{
	const struct json	*r, *roots;
	struct answer		 ca, members;
	struct table		*t;
	int			 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "GET", "/v1/connect/ca/roots", NULL, "listing roots",
	    &ca) == -1)
		return 1;
	if (request(c, "GET", "/v1/agent/members", NULL, "listing members",
	    &members) == -1) {
		answer_free(&ca);
		return 1;
	}
	permission_warn(c, SCOPE_AGENT, "node", "");
	roots = ca.json == NULL ? NULL : first_of(json_get(ca.json, "Roots"));
	t = table_new(TABLE_GAP);
	/* Scripts depend on the JSON keys. */
	table_row(t, json_wanted(c) ? "Root\tSigns\tUntil\tHosts" :
	    "Root\tActive\tExpires\tNodes");
	for (r = roots; r != NULL; r = r->next)
		add_root(t, r, members.json);
	table_show(t, c, NULL);
	table_free(t);
	if (!json_wanted(c))
		say_behind(roots, members.json);
	answer_free(&members);
	answer_free(&ca);
	return 0;
}

int
cmd_tls_rotate(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	int		 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "PUT", "/v1/disco/ca/rotate", NULL, "rotating the CA",
	    &ans) == -1)
		return 1;
	answer_free(&ans);
	printf(installation_format(
	    "A new root is active. Nodes renew their "
	    "certificates automatically;\nrun \"discoctl tls list\" to follow "
	    "their progress.\n"));
	return 0;
}

/* The leader responds with false until the move has succeeded or failed. */
int
cmd_tls_join(struct ctl *c, int argc, char **argv)
{
	struct timespec	 pause = { 1, 0 };
	struct answer	 ans;
	bool		 valid, done, waited = false;
	int		 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	for (;;) {
		if (request(c, "PUT", "/v1/disco/ca/join-primary", NULL,
		    "joining the primary datacenter's CA", &ans) == -1)
			return 1;
		valid = ans.json != NULL && ans.json->type == JSON_BOOL;
		done = valid && ans.json->truth;
		answer_free(&ans);
		if (!valid) {
			fprintf(stderr, "Error joining the primary "
			    "datacenter's CA: the response is not a boolean\n");
			return 1;
		}
		if (done)
			break;
		waited = true;
		nanosleep(&pause, NULL);
	}
	printf("This datacenter uses the root of the primary datacenter. "
	    "Certificates are\nrenewed automatically.\n");
	if (!waited)
		puts(NOTHING_CHANGED);
	return 0;
}
