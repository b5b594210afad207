/*
 * info, reload, maint, status: the agent itself.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/names.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/maint_min.h"
#include "discoctl/cmd/maint_node.h"
#include "discoctl/cmd/maint_wait.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/socket.h"

#define NO_WAIT	INT64_MIN

static int
key_cmp(const void *a, const void *b)
{
	const struct json *const *x = a, *const *y = b;

	return strcmp((*x)->key, (*y)->key);
}

/* The members of an object by key; *n of them; the caller frees the array. */
static const struct json **
sorted(const struct json *obj, size_t *n)
{
	const struct json	*j, **list;
	size_t			 i = 0;

	for (*n = 0, j = obj->child; j != NULL; j = j->next)
		++*n;
	list = xreallocarray(NULL, *n + 1, sizeof(*list));
	for (j = obj->child; j != NULL; j = j->next)
		list[i++] = j;
	qsort(list, *n, sizeof(*list), key_cmp);
	return list;
}

static void
print_stats(const struct json *stats)
{
	const struct json	**section, **pair;
	size_t			  i, k, nsections, npairs;

	section = sorted(stats, &nsections);
	for (i = 0; i < nsections; i++) {
		printf("%s:\n", section[i]->key);
		pair = sorted(section[i], &npairs);
		for (k = 0; k < npairs; k++)
			printf("\t%s = %s\n", pair[k]->key,
			    pair[k]->str == NULL ? "" : pair[k]->str);
		free(pair);
	}
	free(section);
}

int
cmd_info(struct ctl *c, int argc, char **argv)
{
	const struct json	*stats;
	struct answer		 ans;
	int			 rc;

	if (options_first(c, NULL, argc, argv, &rc) == -1)
		return rc;
	if (request(c, "GET", "/v1/agent/self", NULL, "querying agent",
	    &ans) == -1)
		return 1;
	stats = ans.json == NULL ? NULL : json_get(ans.json, "Stats");
	if (stats == NULL || stats->type != JSON_OBJECT) {
		fprintf(stderr, "Agent provided no stats\n");
		answer_free(&ans);
		return 1;
	}
	if (json_wanted(c))
		print_json(stats);
	else
		print_stats(stats);
	answer_free(&ans);
	return 0;
}

int
cmd_reload(struct ctl *c, int argc, char **argv)
{
	struct answer	ans;
	int		rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "PUT", "/v1/agent/reload", NULL, "reloading",
	    &ans) == -1)
		return 1;
	printf("Configuration reload triggered\n");
	fflush(stdout);
	if (ans.warning != NULL && advice_wanted(c))
		fprintf(stderr, "Warning: %s\n",
		    installation_message(ans.warning));
	if ((rc = ans.not_applied != NULL))
		fprintf(stderr, "Error: these stricter settings are not in "
		    "force until the agent restarts: %s\n", ans.not_applied);
	answer_free(&ans);
	return rc;
}

int
cmd_dns_log(struct ctl *c, int argc, char **argv)
{
	uint64_t	 every = 1;
	const struct opt opts[] = {
		{ "every", OPT_UINT, &every, "<number>",
		  "Log only one in this many queries. Default: 1.", NULL },
		{ NULL, 0, NULL, NULL, NULL, NULL }
	};
	struct answer	 ans;
	char		 path[64];
	int		 i, rc;

	if ((i = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc - i != 1 || (strcmp(argv[i], "on") != 0 &&
	    strcmp(argv[i], "off") != 0)) {
		fprintf(stderr, "%s dns log: specify \"on\" or \"off\"\n",
		    c->prog);
		return 1;
	}
	if (strcmp(argv[i], "off") == 0)
		every = 0;
	snprintf(path, sizeof(path), "/v1/disco/dns/log?every=%llu",
	    (unsigned long long)every);
	if (request(c, "PUT", path, NULL, "changing DNS query logging",
	    &ans) == -1)
		return 1;
	answer_free(&ans);
	if (every == 0)
		printf("DNS query logging is off\n");
	else if (every == 1)
		printf("DNS query logging is on\n");
	else
		printf("DNS query logging is on for 1 in %llu queries\n",
		    (unsigned long long)every);
	return 0;
}

/* What is in maintenance: the checks that say so. */
static int
maint_show(struct ctl *c)
{
	static const char	 node[] = NODE_MAINTENANCE,
				 service[] = SERVICE_MAINTENANCE;
	const struct json	**checks;
	struct answer		 ans;
	struct table		*t;
	const char		*id, *reason;
	size_t			 i, n;
	char			*name;
	bool			 whole;

	if (request(c, "GET", "/v1/agent/self", NULL, "querying Consul agent",
	    &ans) == -1)
		return 1;
	name = xstrdup(text_of(ans.json == NULL ? NULL :
	    json_get(ans.json, "Config"), "NodeName"));
	answer_free(&ans);
	if (request(c, "GET", "/v1/agent/checks", NULL, "getting checks",
	    &ans) == -1) {
		free(name);
		return 1;
	}
	permission_warn_instances(c, SCOPE_AGENT, NULL);
	n = 0;
	checks = ans.json == NULL ? NULL : sorted(ans.json, &n);
	t = table_new(TABLE_GAP);
	for (i = 0; i < n; i++) {
		id = text_of(checks[i], "CheckID");
		reason = text_of(checks[i], "Notes");
		whole = strcmp(id, node) == 0;
		if (!whole && strncmp(id, service, sizeof(service) - 1) != 0)
			continue;
		id = text_of(checks[i], "ServiceID");
		if (json_wanted(c))
			table_row(t, "%s\t%s\t%s", name, id, reason);
		else if (whole)
			printf("Node:\n  Name:   %s\n  Reason: %s\n\n", name,
			    reason);
		else
			printf("Service:\n  ID:     %s\n  Reason: %s\n\n", id,
			    reason);
	}
	table_show(t, c, "Node\tService\tReason");
	table_free(t);
	free(checks);
	free(name);
	answer_free(&ans);
	return 0;
}

static bool
is_in_maintenance(struct ctl *c, const char *escaped_id)
{
	struct answer	 ans;
	char		*path;
	int		 rc;

	xasprintf(&path, "/v1/disco/checks/" SERVICE_MAINTENANCE "%s",
	    escaped_id);
	rc = request(c, "GET", path, NULL, NULL, &ans);
	answer_free(&ans);
	free(path);
	return rc == 0;
}

/* Does the service have a maintenance that -restart did not begin? */
static bool
has_other_maintenance(struct ctl *c, const char *service)
{
	const struct json	*check = NULL;
	struct answer		 ans;
	char			*id;
	bool			 found;

	xasprintf(&id, SERVICE_MAINTENANCE "%s", service);
	if (request(c, "GET", "/v1/agent/checks", NULL, NULL, &ans) == 0 &&
	    ans.json != NULL)
		check = json_get(ans.json, id);
	found = check != NULL &&
	    !str_equal(text_of(check, "Notes"), RESTART_NOTES);
	answer_free(&ans);
	free(id);
	return found;
}

static void
print_maintenance_stays(const char *service)
{
	printf("Service maintenance stays enabled for \"%s\", because it was "
	    "not begun with -restart\n", service);
}

static int
maint_set(struct ctl *c, const char *service, bool enable, const char *reason,
    int64_t lasts, bool restart)
{
	struct answer	 ans;
	const char	*flag;
	char		*path, *id, *why, *what, dur[32], end[48] = "";
	int		 rc;

	/* Consul's agents ignore ?restart, so apply its rules here too. */
	if (restart && has_other_maintenance(c, service)) {
		print_maintenance_stays(service);
		return 0;
	}
	if (restart)
		reason = enable ? RESTART_NOTES : NULL;
	if (lasts > 0)
		snprintf(end, sizeof(end), "&for=%s", dur_format(lasts, dur,
		    sizeof(dur)));
	why = escape(str_or(reason, ""));
	flag = enable ? "true&reason=" : "false";
	id = escape(str_or(service, ""));
	if (service != NULL)
		xasprintf(&path, "/v1/agent/service/maintenance/%s?enable=%s"
		    "%s%s", id, flag, why, end);
	else
		xasprintf(&path, "/v1/agent/maintenance?enable=%s%s%s", flag,
		    why, end);
	if (restart)
		add_param(&path, "restart", "true");
	xasprintf(&what, "%s %s maintenance", enable ? "enabling" :
	    "disabling", service != NULL ? "service" : "node");
	rc = request(c, "PUT", path, NULL, what, &ans);
	if (rc == 0 && restart && !enable && is_in_maintenance(c, id))
		print_maintenance_stays(service);
	else if (rc == 0 && service != NULL)
		printf("Service maintenance is now %s for \"%s\"\n",
		    enable ? "enabled" : "disabled", service);
	else if (rc == 0)
		printf("Node maintenance is now %s\n",
		    enable ? "enabled" : "disabled");
	answer_free(&ans);
	free(what);
	free(path);
	free(id);
	free(why);
	return rc == 0 ? 0 : 1;
}

static int
maint_other(struct ctl *c, const struct maint_change *m, int64_t wait_ns)
{
	if (wait_ns != NO_WAIT && maint_node_wait(c, m, wait_ns) == -1)
		return 1;
	return maint_node_set(c, m);
}

/* Returns true if -reason is among the options before that argument. */
static bool
follows_reason(char *const *argv, const char *argument)
{
	const char	*name;

	for (; *argv != argument; argv++) {
		name = *argv + strspn(*argv, "-");
		if (name != *argv && strncmp(name, "reason", 6) == 0)
			return true;
	}
	return false;
}

/*
 * Takes the argument argv[a] as the ID of a service.  After -reason, arguments
 * are the rest of a reason without quotes, and "-enable true" is a flag with
 * its value.  Returns false after an error.
 */
static bool
take_service(int argc, char **argv, int a, const char **service)
{
	if (a == argc || follows_reason(argv, argv[a]))
		return true;
	if (strcasecmp(argv[a], "true") == 0 && ++a == argc)
		return true;
	if (argc - a > 1) {
		fprintf(stderr, "Too many arguments (expected 1, got %d); give "
		    "one service ID, and a reason with -reason\n", argc - a);
		return false;
	}
	*service = argv[a];
	return true;
}

int
cmd_maint(struct ctl *c, int argc, char **argv)
{
	bool			 enable = false, disable = false;
	bool			 restart = false;
	const char		*reason = NULL, *service = NULL, *bad = NULL;
	const char		*node = NULL;
	int64_t			 lasts = 0, wait = NO_WAIT;
	uint64_t		 min = 0;
	const struct opt	 opts[] = {
		{ "disable", OPT_FLAG, &disable, NULL,
		  "End the maintenance.", NULL },
		{ "enable", OPT_FLAG, &enable, NULL,
		  "Start the maintenance.", NULL },
		{ "for", OPT_DUR, &lasts, "<duration>",
		  "With -enable, end the maintenance automatically after this "
		  "time.", NULL },
		{ "min", OPT_UINT, &min, "<n>",
		  "With -enable, refuse with status 2 if a service would have "
		  "fewer healthy instances than this. Default: 0.", NULL },
		{ "node", OPT_STR, &node, "<name>",
		  "Apply to this node, through the servers, and wait until its "
		  "agent confirms.", NULL },
		{ "reason", OPT_STR, &reason, "<string>",
		  "With -enable, record this explanation.", NULL },
		{ "restart", OPT_FLAG, &restart, NULL,
		  "Start or end the maintenance of a planned restart, and "
		  "leave any other maintenance of the service unchanged.", NULL },
		{ "service", OPT_STR, &service, "<string>",
		  "Apply to the service with this ID instead of the whole "
		  "node.", NULL },
		{ "wait", OPT_DUR, &wait, "<duration>",
		  "With -disable, first wait up to this long until each check "
		  "of the service, or of the -node, has succeeded again. With "
		  "-restart, the agent continues to wait after that time.", NULL },
		{ 0 }
	};
	int			 a, rc;

	if ((a = options_names(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (service == NULL && (enable || disable) &&
	    !take_service(argc, argv, a, &service))
		return 1;
	if (enable && disable)
		bad = "Only one of -enable or -disable may be provided";
	else if (!enable && reason != NULL)
		bad = "Reason may only be provided with -enable";
	else if (!enable && lasts != 0)
		bad = "The -for option requires -enable";
	else if (!enable && min != 0)
		bad = "The -min option requires -enable";
	else if (lasts < 0)
		bad = "The -for option requires a positive duration";
	else if (!enable && !disable && service != NULL)
		bad = "Service requires either -enable or -disable";
	else if (wait != NO_WAIT &&
	    (!disable || (str_empty(service) && node == NULL)))
		bad = "The -wait option requires -disable and -service or -node";
	else if (wait != NO_WAIT && wait <= 0)
		bad = "The -wait option requires a positive duration";
	else if (restart && (str_empty(service) || reason != NULL))
		bad = "The -restart option requires -service, and no -reason";
	else if (node == NULL && !str_empty(c->target.datacenter))
		bad = "The -datacenter option requires -node";
	else if (node != NULL && restart)
		bad = "The -restart option does not work with -node; run the "
		    "command on that node";
	else if (node != NULL && (*node == '\0' ||
	    (service != NULL && *service == '\0')))
		bad = "The -node and -service options require a name";
	else if (c->target.stale && (enable || disable || node == NULL))
		bad = "The -stale option applies only to the list of a -node";
	if (bad != NULL) {
		fprintf(stderr, "%s\n", bad);
		return 1;
	}
	if (!enable && !disable)
		return node != NULL ? maint_node_show(c, node) : maint_show(c);
	if (wait == NO_WAIT && restart)
		socket_override_environment(c);
	if (min > 0 && (rc = (int)maint_min_test(c, node, str_or(service, ""),
	    min)) != HEALTHY_YES)
		return rc;
	if (node != NULL)
		return maint_other(c, &(struct maint_change){ node,
		    str_or(service, ""), reason, lasts, enable }, wait);
	if (wait != NO_WAIT && maint_wait(c, service, wait, restart) == -1)
		return 1;
	return maint_set(c, service, enable, reason, lasts, restart);
}

/* "3.4 MB": figures of memory as a person reads them. */
static const char *
megabytes(long long bytes, char *buf, size_t len)
{
	snprintf(buf, len, "%.1f MB", (double)bytes / 1e6);
	return buf;
}

/* Where answers come from at the moment; nothing where that may not be seen. */
static void
show_source(struct ctl *c)
{
	const struct json	*stats = NULL;
	struct answer		 ans;
	const char		*last;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &ans) == -1)
		return;
	if (ans.json != NULL && (stats = json_get(ans.json, "Stats")) != NULL)
		stats = json_get(stats, "consul");
	if (stats != NULL && json_get(stats, "follows_gossip") == NULL)
		printf("\nQueries are sent to the servers.\n");
	else if (stats != NULL) {
		last = text_of(stats, "last_leader");
		printf("\nDegraded mode: no leader is reachable%s%s%s.\n"
		    "Queries are answered from the last known state%s.\n",
		    *last == '\0' ? "" : " (last seen ", last,
		    *last == '\0' ? "" : ")",
		    strcmp(text_of(stats, "follows_gossip"), "true") == 0 ?
		    ", updated with gossiped health state" : "");
	}
	answer_free(&ans);
}

/* Returns a figure such as "1.5 ms", or "-" for none. */
static const char *
milliseconds(long long ns, char *buf, size_t len)
{
	if (ns == 0)
		return "-";
	snprintf(buf, len, "%.1f ms", (double)ns / NS_PER_MS);
	return buf;
}

static void
show_conditions(struct ctl *c)
{
	struct strs	lines = { 0 };
	size_t		i;

	fflush(stdout);
	conditions_brief(c, &lines);
	if (lines.n > 0)
		printf(installation_format(
		    "\n" CONDITIONS_HEADING "\n"));
	for (i = 0; i < lines.n; i++)
		printf("  %s\n", lines.item[i]);
	strs_clear(&lines);
}

int
cmd_status(struct ctl *c, int argc, char **argv)
{
	const struct json	*d, *list;
	struct answer		 ans;
	struct table		*t;
	char			 up[32], pss[32], anon[32], lag[32], sync[32];
	int			 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "GET", "/v1/disco/status", NULL, "getting status",
	    &ans) == -1)
		return 1;
	t = table_new(TABLE_GAP);
	table_row(t, "Daemon\tPID\tUser\tState\tRestarts\tUptime\tPSS\t"
	    "Anonymous\tLag\tSync\tSandbox");
	list = ans.json == NULL ? NULL : json_get(ans.json, "Daemons");
	for (d = list == NULL ? NULL : list->child; d != NULL; d = d->next)
		table_row(t, "%s\t%lld\t%s\t%s\t%lld\t%s\t%s\t%s\t%s\t%s\t%s",
		    text_of(d, "Name"), number_of(d, "Pid"),
		    text_of(d, "User"), text_of(d, "State"),
		    number_of(d, "Restarts"),
		    dur_format(number_of(d, "Uptime") / NS_PER_S * NS_PER_S,
		    up, sizeof(up)),
		    megabytes(number_of(d, "Memory"), pss, sizeof(pss)),
		    megabytes(number_of(d, "Anonymous"), anon, sizeof(anon)),
		    milliseconds(number_of(d, "LoopLag"), lag, sizeof(lag)),
		    milliseconds(number_of(d, "SyncLatency"), sync,
		    sizeof(sync)), text_of(d, "Sandbox"));
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&ans);
	if (!json_wanted(c)) {
		show_source(c);
		show_conditions(c);
	}
	return 0;
}
