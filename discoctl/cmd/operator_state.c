/*
 * operator autopilot state and operator usage instances: reports about the
 * servers and the size of the catalog.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

/* ---- autopilot state ---- */

struct line {
	const char	*label, *key;
};

static const struct line state_lines[] = {
	{ "Healthy:", "Healthy" },
	{ "Failure Tolerance:", "FailureTolerance" },
	{ "Optimistic Failure Tolerance:", "OptimisticFailureTolerance" },
	{ "Leader:", "Leader" }, { NULL, NULL }
}, server_lines[] = {
	{ "Name:", "Name" }, { "Address:", "Address" },
	{ "Version:", "Version" }, { "Status:", "Status" },
	{ "Node Type:", "NodeType" }, { "Node Status:", "NodeStatus" },
	{ "Healthy:", "Healthy" }, { "Last Contact:", "LastContact" },
	{ "Last Term:", "LastTerm" }, { "Last Index:", "LastIndex" },
	{ NULL, NULL }
};

static void
print_lines(const struct line *l, const struct json *object, int indent,
    int width)
{
	const struct json	*v;

	for (; l->label != NULL; l++) {
		printf("%*s%-*s ", indent, "", width, l->label);
		v = json_get(object, l->key);
		if (v != NULL && v->type == JSON_BOOL)
			puts(v->truth ? "true" : "false");
		else
			puts(text_of(object, l->key));
	}
}

static void
print_ids(const char *title, const struct json *id)
{
	if (id != NULL)
		puts(title);
	for (; id != NULL; id = id->next)
		printf("   %s\n", str_or(id->str, ""));
}

static void
print_state(const struct json *state)
{
	const struct json	*s;

	print_lines(state_lines, state, 0, 29);
	print_ids("Voters:", first_of(json_get(state, "Voters")));
	print_ids("Read Replicas:", first_of(json_get(state, "ReadReplicas")));
	puts("Servers:");
	for (s = first_of(json_get(state, "Servers")); s != NULL; s = s->next) {
		printf("   %s\n", text_of(s, "ID"));
		print_lines(server_lines, s, 6, 15);
	}
}

int
cmd_autopilot_state(struct ctl *c, int argc, char **argv)
{
	struct answer	ans;
	int		rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", AUTOPILOT_STATE_PATH, NULL,
	    "checking Autopilot state", &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else if (ans.json != NULL)
		print_state(ans.json);
	answer_free(&ans);
	return 0;
}

/* ---- usage ---- */

static void
print_billable(const struct json *usage)
{
	printf("Billable Service Instances Total: %lld\n"
	    "Unique Services: %lld\nNodes: %lld\n",
	    number_of(usage, "BillableServiceInstances"),
	    number_of(usage, "Services"), number_of(usage, "Nodes"));
}

static void
print_connect(const struct json *usage)
{
	const struct json	*kinds, *k;
	struct table		*t = table_new(TABLE_GAP);

	kinds = json_get(usage, "ConnectServiceInstances");
	table_row(t, "Type\tService instances");
	for (k = kinds == NULL ? NULL : kinds->child; k != NULL; k = k->next)
		if (k->key != NULL)
			table_row(t, "%s\t%lld", k->key,
			    number_of(kinds, k->key));
	puts("Connect Services");
	table_print(t, stdout);
	table_free(t);
}

static void
print_usage(const struct json *response, bool billable, bool connect)
{
	const struct json	*u;

	for (u = first_of(json_get(response, "Usage")); u != NULL; u = u->next) {
		if (billable)
			print_billable(u);
		if (billable && connect)
			putchar('\n');
		if (connect)
			print_connect(u);
	}
}

int
cmd_usage_instances(struct ctl *c, int argc, char **argv)
{
	bool			 billable = false, connect = false;
	const struct opt	 opts[] = {
		{ "billable", OPT_FLAG, &billable, NULL,
		  "Show only the counts without proxies and gateways.", NULL },
		{ "connect", OPT_FLAG, &connect, NULL,
		  "Show only the counts of proxies and gateways.", NULL },
		{ 0 }
	};
	struct answer		 ans;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (billable && connect) {
		fprintf(stderr, "Specify only one of -billable and -connect\n");
		return 1;
	}
	if (request_target(c, "GET", "/v1/operator/usage", NULL,
	    "fetching usage information", &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else
		print_usage(ans.json, !connect, !billable);
	answer_free(&ans);
	return 0;
}
