/*
 * members, join, leave, force-leave: the cluster as this agent sees it.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/codec/regex.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/response/consul_version.h"
#include "common/types/departure.h"
#include "common/types/names.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/build_tag.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/hint.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/socket.h"

#define READ_NS		(2 * NS_PER_S)	/* force-leave also runs in outages */
#define REMOVAL_NS	(10 * NS_PER_S)	/* for the removal of a stopped node */
#define POLL_US		200000

enum view { VIEW_BRIEF, VIEW_TAGS, VIEW_AGENTS };

static const char *const headings[] = {
	[VIEW_BRIEF] =
	    "Node\tAddress\tStatus\tType\tBuild\tProtocol\tDC\tSegment",
	[VIEW_TAGS] = "Node\tAddress\tStatus\tTags",
	[VIEW_AGENTS] = "Node\tAddress\tStatus\tAgent\tVersion\tTags",
};

/* Scripts find the columns by position, so they get those of Consul. */
static enum view
view_of(const struct ctl *c, bool detailed)
{
	if (!detailed)
		return VIEW_BRIEF;
	if (json_wanted(c) ||
	    (isatty(STDOUT_FILENO) == 1 && strcmp(c->prog, "consul") != 0))
		return VIEW_AGENTS;
	return VIEW_TAGS;
}

static const char *
status_name(long long status)
{
	static const char *const names[] = {
		"none", "alive", "leaving", "left", "failed"
	};

	return status < 0 || status >= (long long)NELEM(names) ? "unknown" :
	    names[status];
}

/* What is shown for the segment: all of them for a server. */
static const char *
segment_of(const struct json *tags)
{
	if (strcmp(text_of(tags, "role"), "consul") == 0)
		return "<all>";
	if (*text_of(tags, "segment") == '\0')
		return "<default>";
	return text_of(tags, "segment");
}

/* "k=v,k=v" by key; the caller frees it. */
static char *
tags_text(const struct json *tags)
{
	const struct json	*t;
	struct strs		 pairs = { 0 };
	char			*pair;

	for (t = tags == NULL ? NULL : tags->child; t != NULL; t = t->next) {
		xasprintf(&pair, "%s=%s", t->key, strcmp(t->key, "segment") == 0
		    ? segment_of(tags) : t->str == NULL ? "" : t->str);
		strs_add(&pairs, pair);
		free(pair);
	}
	pair = sorted_text(&pairs);
	strs_clear(&pairs);
	return pair;
}

/* Returns the cells Agent and Version, each with a tab, to be freed. */
static char *
agent_cells(const struct json *tags)
{
	const char	*build = text_of(tags, "build");
	char		*version = build_tag_version(build), *cells;

	xasprintf(&cells, "%s\t%s\t", build_tag_is_disco(build) ? "disco" :
	    version != NULL ? "Consul" : "unknown", str_or(version, "unknown"));
	free(version);
	return cells;
}

/*
 * Returns the cell Build, to be freed.  The number in disco's tag only selects
 * the protocol.  So a later version that the agent presents, which may be NULL,
 * takes its place.
 */
static char *
build_cell(const struct json *tags, const char *presented)
{
	const char	*build = text_of(tags, "build");
	char		*number = xstrndup(build, strcspn(build, ":"));

	if (build_tag_is_disco(build) && consul_version_valid(presented) &&
	    strverscmp(presented, number) > 0)
		str_set(&number, presented);
	return number;
}

static void
member_row(struct table *t, const struct json *m, enum view view,
    const char *presented)
{
	const struct json	*tags = json_get(m, "Tags");
	const char		*addr = text_of(m, "Addr"), *role;
	char			*where, *text, *agent;
	bool			 v6 = strchr(addr, ':') != NULL;

	xasprintf(&where, "%s%s%s:%lld", v6 ? "[" : "", addr, v6 ? "]" : "",
	    number_of(m, "Port"));
	if (view != VIEW_BRIEF) {
		agent = view == VIEW_AGENTS ? agent_cells(tags) : NULL;
		text = tags_text(tags);
		table_row(t, "%s\t%s\t%s\t%s%s", text_of(m, "Name"), where,
		    status_name(number_of(m, "Status")), str_or(agent, ""),
		    text);
		free(agent);
		free(text);
		free(where);
		return;
	}
	role = text_of(tags, "role");
	role = strcmp(role, "consul") == 0 ? "server" :
	    strcmp(role, "node") == 0 ? "client" : NULL;
	if (role == NULL) {	/* another program's: its tags say nothing */
		table_row(t, "%s\t%s\t%s\tunknown\t\t\t\t", text_of(m, "Name"),
		    where, status_name(number_of(m, "Status")));
		free(where);
		return;
	}
	text = build_cell(tags, presented);
	table_row(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s", text_of(m, "Name"),
	    where, status_name(number_of(m, "Status")), role,
	    *text == '\0' ? "< 0.3" : text, text_of(tags, "vsn"),
	    text_of(tags, "dc"), segment_of(tags));
	free(text);
	free(where);
}

int
cmd_members(struct ctl *c, int argc, char **argv)
{
	bool			 detailed = false, wan = false;
	const char		*status = ".*", *segment = "_all";
	const char		*filter = NULL;
	const struct opt	 opts[] = {
		{ "detailed", OPT_FLAG, &detailed, NULL,
		  "Show each member's gossip tags. On a terminal and in JSON, "
		  "also show whether it runs disco or Consul, and which "
		  "version.", NULL },
		{ "filter", OPT_STR, &filter, "<string>",
		  "List only members that match this filter expression.",
		  NULL },
		{ "segment", OPT_STR, &segment, "<string>",
		  "Accepted for compatibility; disco has no network segments.",
		  NULL },
		{ "status", OPT_STR, &status, "<string>",
		  "List only members whose status matches this regular "
		  "expression.", NULL },
		{ "wan", OPT_FLAG, &wan, NULL,
		  "List the WAN pool, which contains the servers of all "
		  "datacenters. Works only on a server.", NULL },
		{ 0 }
	};
	const struct json	*m;
	struct answer		 ans;
	struct table		*t;
	struct regex		*re;
	const char		*state;
	char			*path, *why, *seg;
	enum view		 view;
	int			 rc, shown = 0;

	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if ((re = regex_new(status, &why)) == NULL) {
		fprintf(stderr, "Failed to compile status regexp: %s\n", why);
		free(why);
		return 1;
	}
	seg = escape(segment);
	xasprintf(&path, "/v1/agent/members?segment=%s%s", seg,
	    wan ? "&wan=1" : "");
	free(seg);
	if (!str_empty(filter))
		add_param(&path, "filter", filter);
	rc = request(c, "GET", path, NULL, "retrieving members", &ans);
	free(path);
	if (rc == -1) {
		regex_free(re);
		return 1;
	}
	t = table_new(TABLE_GAP);
	view = view_of(c, detailed);
	table_row(t, "%s", headings[view]);
	for (m = ans.json == NULL ? NULL : ans.json->child; m != NULL;
	    m = m->next) {
		state = status_name(number_of(m, "Status"));
		if (regex_match(re, state, strlen(state))) {
			member_row(t, m, view, ans.version);
			shown++;
		}
	}
	table_sort(t, true);
	if (shown > 0 || c->format != NULL)
		table_show(t, c, NULL);
	table_free(t);
	regex_free(re);
	answer_free(&ans);
	permission_warn(c, SCOPE_AGENT, "node", "");
	return shown > 0 ? 0 : 2;
}

int
cmd_join(struct ctl *c, int argc, char **argv)
{
	bool			 wan = false;
	const struct opt	 opts[] = {
		{ "wan", OPT_FLAG, &wan, NULL,
		  "Join this server to the WAN pool, which connects "
		  "datacenters.", NULL },
		{ 0 }
	};
	struct answer		 ans;
	char			*path, *what, *addr;
	int			 rc, i, joined = 0;

	if ((i = options_first(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (i == argc) {
		fprintf(stderr, "At least one address to join must be "
		    "specified.\n\n");
		usage(c, opts, stderr);
		return 1;
	}
	for (; i < argc; i++) {
		addr = escape(argv[i]);
		xasprintf(&path, "/v1/agent/join/%s%s", addr,
		    wan ? "?wan=1" : "");
		xasprintf(&what, "joining address '%s'", argv[i]);
		if (request(c, "PUT", path, NULL, what, &ans) == 0) {
			joined++;
			answer_free(&ans);
		}
		free(what);
		free(path);
		free(addr);
	}
	if (joined == 0) {
		fprintf(stderr, "Failed to join any nodes.\n");
		return 1;
	}
	printf("Successfully joined cluster by contacting %d nodes.\n", joined);
	return 0;
}

int
cmd_leave(struct ctl *c, int argc, char **argv)
{
	struct answer	ans;
	int		i, rc;

	if ((i = options_first(c, NULL, argc, argv, &rc)) == -1)
		return rc;
	if (i < argc) {
		fprintf(stderr, "Error found unexpected args: [");
		for (rc = i; rc < argc; rc++)
			fprintf(stderr, "%s%s", rc > i ? " " : "", argv[rc]);
		fprintf(stderr, "]\n");
		usage(c, NULL, stdout);
		return 1;
	}
	if (request(c, "PUT", "/v1/agent/leave", NULL, "leaving", &ans) == -1)
		return 1;
	answer_free(&ans);
	printf("Graceful leave complete\n");
	return 0;
}

/* Returns true if the agent is a client that shuns all servers that are alive. */
static bool
shuns_all_servers(struct ctl *c)
{
	struct answer	ans;
	bool		shuns;

	if (request_any(c, "GET", "/v1/status/leader", NULL, NULL, &ans) == -1)
		return false;
	shuns = hint_is_shunning(ans.body);
	answer_free(&ans);
	return shuns;
}

/* Returns 0, or -1 after printing the error. */
static int
send_force_leave(struct ctl *c, const char *path)
{
	const char	*what = "force leaving";
	struct answer	 ans;
	long		 status;
	int		 rc;

	if (request_any(c, "PUT", path, NULL, what, &ans) == -1)
		return -1;
	status = ans.status;
	answer_free(&ans);
	if (status == 200)
		return 0;
	/* Such a client can look up no token until this command releases it. */
	if (status == 403 && shuns_all_servers(c))
		socket_override_environment(c);
	rc = request(c, "PUT", path, NULL, what, &ans);
	answer_free(&ans);
	return rc;
}

static bool
is_overdue(void *end_ns)
{
	return ev_hrtime() > *(const uint64_t *)end_ns;
}

/* Returns false if it cannot find out.  The name is escaped for a URL. */
static bool
is_stopped(struct ctl *c, const char *name)
{
	struct answer	 checks;
	uint64_t	 end_ns = ev_hrtime() + READ_NS;
	char		*path;
	bool		 stopped = false;

	xasprintf(&path, "/v1/health/node/%s?stale", name);
	c->target.abandoned = is_overdue;
	c->target.arg = &end_ns;
	(void)request(c, "GET", path, NULL, NULL, &checks);
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	for (const struct json *j = first_of(checks.json); j != NULL;
	    j = j->next)
		stopped |= str_equal(text_of(j, "CheckID"), SERF_HEALTH) &&
		    str_equal(text_of(j, "Output"), SERF_STOPPED);
	answer_free(&checks);
	free(path);
	return stopped;
}

/*
 * The agent's response covers only gossip, but the leader removes a stopped
 * client.  Returns 0, or -1 after printing the error.
 */
static int
await_removal(struct ctl *c, const char *name)
{
	const uint64_t	end_ns = ev_hrtime() + REMOVAL_NS;

	while (is_stopped(c, name)) {
		if (ev_hrtime() > end_ns) {
			fprintf(stderr, "The node stays in the catalog as "
			    "stopped. Its removal needs a leader, and "
			    "operator:write; run the command as root on a "
			    "server.\n");
			return -1;
		}
		usleep(POLL_US);
	}
	return 0;
}

int
cmd_force_leave(struct ctl *c, int argc, char **argv)
{
	bool			 prune = false, wan = false;
	const struct opt	 opts[] = {
		{ "prune", OPT_FLAG, &prune, NULL,
		  "Also remove the node from the member list.", NULL },
		{ "wan", OPT_FLAG, &wan, NULL,
		  "Act only on the WAN pool. NODE is NAME.DATACENTER.", NULL },
		{ 0 }
	};
	char			*path, *name;
	int			 i, rc;

	if ((i = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc - i != 1) {
		fprintf(stderr, "A single node name must be specified to force "
		    "leave.\n\n");
		usage(c, opts, stderr);
		return 1;
	}
	name = escape(argv[i]);
	xasprintf(&path, "/v1/agent/force-leave/%s%s", name,
	    prune ? "?prune" : "");
	if (wan)
		add_param(&path, "wan", "1");
	if ((rc = send_force_leave(c, path)) == 0 && !wan)
		rc = await_removal(c, name);
	free(path);
	free(name);
	return rc == -1 ? 1 : 0;
}
