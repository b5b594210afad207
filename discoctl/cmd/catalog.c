/*
 * catalog datacenters | nodes | services, operator raft list-peers: what the
 * servers know.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/permission.h"

/*
 * The path of all, or with a name of what belongs to it, the target's query and
 * the -node-meta filters.
 */
static char *
read_path(struct ctl *c, const char *all, const char *one, const char *name,
    const struct strs *meta)
{
	char	*path, *query = query_of(c), *pair, *escaped;
	size_t	 i;

	escaped = name != NULL ? escape(name) : NULL;
	xasprintf(&path, "%s%s%s", escaped != NULL ? one : all,
	    str_or(escaped, ""), query);
	free(escaped);
	free(query);
	for (i = 0; i < meta->n; i++) {
		pair = xstrdup(meta->item[i]);
		*strchr(pair, '=') = ':';
		add_param(&path, "node-meta", pair);
		free(pair);
	}
	return path;
}

/*
 * Returns true after an error if the list is empty, and the token can read none
 * of the names.  A NULL name stands for all of the resource's names.
 */
static bool
is_hidden(struct ctl *c, const struct answer *ans, const struct json *list,
    const char *resource, const char *name)
{
	const struct list_names	 names = { SCOPE_SERVERS, resource,
				    str_or(name, ""), str_empty(name) };

	return (list == NULL || list->child == NULL) &&
	    permission_hides_all(c, &names, ans, "Error! Nothing was listed");
}

int
cmd_catalog_datacenters(struct ctl *c, int argc, char **argv)
{
	const struct json	*j;
	struct answer		 ans;
	struct table		*t;
	int			 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "GET", "/v1/catalog/datacenters", NULL,
	    "listing datacenters", &ans) == -1)
		return 1;
	t = table_new(TABLE_GAP);
	for (j = ans.json == NULL ? NULL : ans.json->child; j != NULL;
	    j = j->next)
		table_row(t, "%s", str_or(j->str, ""));
	table_show(t, c, "Datacenter");
	table_free(t);
	answer_free(&ans);
	return 0;
}

/* "k=v, k=v" of an object, by key as they came; the caller frees it. */
static char *
pairs_text(const struct json *obj)
{
	const struct json	*j;
	struct wbuf		 b;

	wb_init(&b, 0);
	for (j = obj == NULL ? NULL : obj->child; j != NULL; j = j->next)
		wb_printf(&b, "%s%s=%s", b.len > 0 ? ", " : "", j->key,
		    j->str == NULL ? "" : j->str);
	return wb_detach_str(&b);
}

static void
node_row(struct table *t, const struct json *n, bool detailed)
{
	char	*tagged, *meta;

	if (!detailed) {
		table_row(t, "%s\t%.8s\t%s\t%s", text_of(n, "Node"),
		    text_of(n, "ID"), text_of(n, "Address"),
		    text_of(n, "Datacenter"));
		return;
	}
	tagged = pairs_text(json_get(n, "TaggedAddresses"));
	meta = pairs_text(json_get(n, json_get(n, "Meta") != NULL ? "Meta" :
	    "NodeMeta"));
	table_row(t, "%s\t%s\t%s\t%s\t%s\t%s", text_of(n, "Node"),
	    text_of(n, "ID"), text_of(n, "Address"), text_of(n, "Datacenter"),
	    tagged, meta);
	free(tagged);
	free(meta);
}

int
cmd_catalog_nodes(struct ctl *c, int argc, char **argv)
{
	bool			 detailed = false;
	const char		*filter = NULL, *near = NULL, *service = NULL;
	struct strs		 meta = { 0 };
	const struct opt	 opts[] = {
		{ "detailed", OPT_FLAG, &detailed, NULL,
		  "Also show full IDs, tagged addresses and metadata.", NULL },
		{ "filter", OPT_STR, &filter, "<string>",
		  "List only nodes that match this filter expression; see "
		  "disco-api(7).", NULL },
		{ "near", OPT_STR, &near, "<string>",
		  "Sort by estimated round-trip time from this node. _agent "
		  "stands for the agent's own node.", NULL },
		{ "node-meta", OPT_PAIRS, &meta, "<key=value>",
		  "List only nodes with this metadata.", NULL },
		{ "service", OPT_STR, &service, "<id or name>",
		  "List only nodes that provide this service.", NULL },
		{ 0 }
	};
	const struct json	*n;
	struct answer		 ans;
	struct table		*t;
	char			*path;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	path = read_path(c, "/v1/catalog/nodes", "/v1/catalog/service/",
	    service, &meta);
	strs_clear(&meta);
	if (near != NULL)
		add_param(&path, "near", near);
	if (filter != NULL)
		add_param(&path, "filter", filter);
	rc = request(c, "GET", path, NULL, "listing nodes", &ans);
	free(path);
	if (rc == -1)
		return 1;
	if (is_hidden(c, &ans, ans.json, "node", NULL) || (!str_empty(service) &&
	    is_hidden(c, &ans, ans.json, "service", service))) {
		answer_free(&ans);
		return 1;
	}
	if (str_empty(service))
		permission_warn(c, SCOPE_SERVERS, "node", "");
	else
		permission_warn_instances(c, SCOPE_SERVERS, service);
	if (c->format == NULL &&
	    (ans.json == NULL || ans.json->child == NULL)) {
		fprintf(stderr, "No nodes match the given query - try "
		    "expanding your search.\n");
		answer_free(&ans);
		return 0;
	}
	t = table_new(TABLE_GAP);
	table_row(t, detailed ? "Node\tID\tAddress\tDC\tTaggedAddresses\tMeta" :
	    "Node\tID\tAddress\tDC");
	for (n = ans.json == NULL ? NULL : ans.json->child; n != NULL;
	    n = n->next)
		node_row(t, n, detailed);
	if (near == NULL)
		table_sort(t, true);
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&ans);
	return 0;
}

/* What Consul leaves between a service and its tags. */
#define TAGS_GAP 6

static void
service_row(struct table *t, const char *name, const struct json *tags,
    bool with_tags)
{
	const struct json	*g;
	struct strs		 sorted = { 0 };
	char			*text;

	if (!with_tags) {
		table_row(t, "%s", name);
		return;
	}
	for (g = tags == NULL ? NULL : tags->child; g != NULL; g = g->next)
		strs_add(&sorted, str_or(g->str, ""));
	text = sorted_text(&sorted);
	strs_clear(&sorted);
	table_row(t, "%s\t%s", name, text);
	free(text);
}

int
cmd_catalog_services(struct ctl *c, int argc, char **argv)
{
	bool			 with_tags = false;
	const char		*node = NULL;
	struct strs		 meta = { 0 };
	const struct opt	 opts[] = {
		{ "node", OPT_STR, &node, "<id or name>",
		  "List only the services of this node.", NULL },
		{ "node-meta", OPT_PAIRS, &meta, "<key=value>",
		  "List only services on nodes with this metadata.", NULL },
		{ "tags", OPT_FLAG, &with_tags, NULL,
		  "Also show the tags.", NULL },
		{ 0 }
	};
	const struct json	*s, *list;
	struct answer		 ans;
	struct table		*t;
	char			*path;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	path = read_path(c, "/v1/catalog/services", "/v1/catalog/node/", node,
	    &meta);
	strs_clear(&meta);
	rc = request(c, "GET", path, NULL, "listing services", &ans);
	free(path);
	if (rc == -1)
		return 1;
	list = ans.json;
	if (node != NULL)
		list = list == NULL || list->type != JSON_OBJECT ? NULL :
		    json_get(list, "Services");
	/* The node can be given by its ID, which no rule names. */
	if (is_hidden(c, &ans, list, "service", NULL) ||
	    (node != NULL && is_hidden(c, &ans, list, "node", NULL))) {
		answer_free(&ans);
		return 1;
	}
	if (node == NULL)
		permission_warn(c, SCOPE_SERVERS, "service", "");
	else
		permission_warn_instances(c, SCOPE_SERVERS, NULL);
	if (c->format == NULL && (list == NULL || list->child == NULL)) {
		fprintf(stderr, "No services match the given query - try "
		    "expanding your search.\n");
		answer_free(&ans);
		return 0;
	}
	t = table_new(TAGS_GAP);
	for (s = list == NULL ? NULL : list->child; s != NULL; s = s->next)
		service_row(t, node == NULL ? s->key : text_of(s, "Service"),
		    node == NULL ? s : json_get(s, "Tags"), with_tags);
	table_sort(t, false);
	table_show(t, c, "Service\tTags");
	table_free(t);
	answer_free(&ans);
	return 0;
}

int
cmd_raft_leader(struct ctl *c, int argc, char **argv)
{
	struct answer	ans;
	int		rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request(c, "GET", "/v1/status/leader", NULL, "getting the leader",
	    &ans) == -1)
		return 1;
	rc = ans.json == NULL || ans.json->type != JSON_STRING ||
	    str_empty(ans.json->str);
	if (rc == 0)
		printf("%s\n", ans.json->str);
	else
		fprintf(stderr, "The cluster has no leader.\n");
	answer_free(&ans);
	return rc;
}

/* Returns the two cells of -detailed, which the caller frees. */
static char *
progress_cells(const struct json *state, const char *id)
{
	const struct json	*all = json_get(state, "Servers");
	const struct json	*own, *leader;
	long long		 index, behind;
	char			*cells;

	own = json_get(all, id);
	leader = json_get(all, text_of(state, "Leader"));
	if (own == NULL || leader == NULL)
		return xstrdup("\t-\t-");
	index = number_of(own, "LastIndex");
	behind = number_of(leader, "LastIndex") - index;
	if (own == leader)
		xasprintf(&cells, "\t%lld\t-", index);
	else
		xasprintf(&cells, "\t%lld\t%lld commit%s", index,
		    behind > 0 ? behind : 0, behind == 1 ? "" : "s");
	return cells;
}

int
cmd_list_peers(struct ctl *c, int argc, char **argv)
{
	const struct json	*s, *list;
	struct answer		 ans, state = { 0 };
	struct table		*t;
	bool			 leader, voter, detailed = false;
	const struct opt	 opts[] = {
		{ "detailed", OPT_FLAG, &detailed, NULL,
		  "Also show how far each server's log is behind the leader's.",
		  NULL },
		{ 0 }
	};
	char			*more;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", "/v1/operator/raft/configuration", NULL,
	    "getting peers: Failed to retrieve raft configuration", &ans) ==
	    -1)
		return 1;
	if (detailed && request_target(c, "GET", AUTOPILOT_STATE_PATH, NULL,
	    "getting the state of the peers", &state) == -1) {
		answer_free(&ans);
		return 1;
	}
	t = table_new(TABLE_GAP);
	table_row(t, "Node\tID\tAddress\tState\tVoter\tRaftProtocol%s",
	    state.json != NULL ? "\tCommit Index\tTrails Leader By" : "");
	list = ans.json == NULL ? NULL : json_get(ans.json, "Servers");
	for (s = list == NULL ? NULL : list->child; s != NULL; s = s->next) {
		leader = json_get(s, "Leader") != NULL &&
		    json_get(s, "Leader")->truth;
		voter = json_get(s, "Voter") != NULL &&
		    json_get(s, "Voter")->truth;
		more = state.json == NULL ? NULL :
		    progress_cells(state.json, text_of(s, "ID"));
		table_row(t, "%s\t%s\t%s\t%s\t%s\t%s%s", text_of(s, "Node"),
		    text_of(s, "ID"), text_of(s, "Address"),
		    leader ? "leader" : "follower", voter ? "true" : "false",
		    text_of(s, "ProtocolVersion"), str_or(more, ""));
		free(more);
	}
	answer_free(&state);
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&ans);
	return 0;
}
