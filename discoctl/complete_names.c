/*
 * Completion of the names of services, nodes and keys.  See complete_names.h.
 *
 * Anyone who can register a service or write a key chooses these names, and
 * a shell may insert them without quotes.  Only names that mean nothing to a
 * shell or to discoctl are therefore offered.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discoctl/complete_names.h"

#define PATIENCE_S	2
#define NAMES_MAX	1000
#define NAME_LEN_MAX	512
#define SAFE_CHARS	"abcdefghijklmnopqrstuvwxyz" \
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./+"

enum name_kind {
	NAME_SERVICE = 1,
	NAME_NODE = 2,
	NAME_KEY = 4,
	NAME_LOCAL = 8,		/* a service ID on this agent, or on -node */
	NAME_QUERY = 16
};

/* The commands whose first arguments are names. */
static const struct {
	const char	*command;
	size_t		 count;
	unsigned	 kinds;
} arguments[] = {
	{ "acl service-token", 1, NAME_SERVICE },
	{ "force-leave", 1, NAME_NODE },
	{ "health", 1, NAME_SERVICE },
	{ "intention check", 2, NAME_SERVICE },
	{ "intention create", 2, NAME_SERVICE },
	{ "intention delete", 2, NAME_SERVICE },
	{ "intention get", 2, NAME_SERVICE },
	{ "intention match", 1, NAME_SERVICE },
	{ "kv delete", 1, NAME_KEY },
	{ "kv export", 1, NAME_KEY },
	{ "kv get", 1, NAME_KEY },
	{ "kv history", 1, NAME_KEY },
	{ "kv purge-history", 1, NAME_KEY },
	{ "kv put", 1, NAME_KEY },
	{ "kv retention delete", 1, NAME_KEY },
	{ "kv retention set", 1, NAME_KEY },
	{ "kv rollback", 1, NAME_KEY },
	{ "lock", 1, NAME_KEY },
	{ "query delete", 1, NAME_QUERY },
	{ "query set", 1, NAME_QUERY },
	{ "rtt", 2, NAME_NODE },
	{ "services install", 1, NAME_LOCAL },
	{ "services uninstall", 1, NAME_LOCAL },
	{ "why", 2, NAME_SERVICE | NAME_NODE },
};

/* The options whose values are names.  The first row that matches counts. */
static const struct {
	const char	*command;	/* NULL: any that talks to an agent */
	const char	*option;
	unsigned	 kinds;
} values[] = {
	{ "maint", "service", NAME_LOCAL },
	{ "services deregister", "id", NAME_LOCAL },
	{ "watch", "key", NAME_KEY },
	{ NULL, "near", NAME_NODE },
	{ NULL, "node", NAME_NODE },
	{ NULL, "prefix", NAME_KEY },
	{ NULL, "service", NAME_SERVICE },
	{ NULL, "sidecar-for", NAME_LOCAL },
};

static bool
is_safe(const char *name)
{
	size_t len = strspn(name, SAFE_CHARS);

	return len > 0 && len <= NAME_LEN_MAX && name[len] == '\0' &&
	    *name != '-';
}

/*
 * Adds the names in a response: the keys of an object, the strings of an array,
 * or that member of each object in an array or in "Services".  Frees the path.
 */
static void
add_names(struct ctl *c, char *path, const char *member, const char *start,
    struct strs *names)
{
	const struct json *rows;
	struct answer list;
	const char *name;

	/* Any server can respond, also during an election. */
	add_param(&path, "stale", "");
	if (!str_empty(c->target.datacenter))
		add_param(&path, "dc", c->target.datacenter);
	(void)request(c, "GET", path, NULL, NULL, &list);
	if (member == NULL || (rows = json_get(list.json, "Services")) == NULL)
		rows = list.json;
	for (const struct json *j = rows == NULL ? NULL : rows->child;
	    j != NULL; j = j->next) {
		if (rows->type == JSON_OBJECT)
			name = j->key;
		else if (member != NULL)
			name = text_of(j, member);
		else
			name = j->type == JSON_STRING ? j->str : "";
		if (strncmp(name, start, strlen(start)) == 0 && is_safe(name))
			strs_add(names, name);
	}
	answer_free(&list);
	free(path);
}

/* It lists one level, because the whole store can be large. */
static void
add_keys(struct ctl *c, const char *start, struct strs *names)
{
	char *path;

	xasprintf(&path, "/v1/kv/%s?keys&separator=/", start);
	add_names(c, path, NULL, start, names);
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* The last name is always printed, or the shell would insert too much. */
static void
print_names(struct strs *names)
{
	if (names->n > 0)
		qsort(names->item, names->n, sizeof(*names->item),
		    compare_names);
	for (size_t i = 0; i < names->n; i++)
		if ((i < NAMES_MAX - 1 || i == names->n - 1) && (i == 0 ||
		    strcmp(names->item[i], names->item[i - 1]) != 0))
			printf("%s\n", names->item[i]);
}

static void
on_alarm(int signo)
{
	(void)signo;
	_exit(0);
}

static void
complete_names(struct ctl *c, unsigned kinds, const char *node,
    const char *start)
{
	struct strs names = { 0 };
	char *path;
	int null;

	if (*start != '\0' && !is_safe(start))
		return;
	if ((null = open("/dev/null", O_WRONLY | O_CLOEXEC)) != -1) {
		(void)dup2(null, STDERR_FILENO);
		close(null);
	}
	(void)signal(SIGALRM, on_alarm);
	(void)alarm(PATIENCE_S);
	if ((c->cmd->flags & CMD_HTTP) == 0)
		c->target.addr = getenv("CONSUL_HTTP_ADDR");
	if ((kinds & NAME_LOCAL) != 0 && node != NULL && is_safe(node)) {
		xasprintf(&path, "/v1/catalog/node-services/%s", node);
		add_names(c, path, "ID", start, &names);
	} else if ((kinds & NAME_LOCAL) != 0 && node == NULL)
		add_names(c, xstrdup("/v1/agent/services"), NULL, start,
		    &names);
	if ((kinds & NAME_SERVICE) != 0)
		add_names(c, xstrdup("/v1/catalog/services"), NULL, start,
		    &names);
	if ((kinds & NAME_NODE) != 0)
		add_names(c, xstrdup("/v1/catalog/nodes"), "Node", start,
		    &names);
	if ((kinds & NAME_QUERY) != 0)
		add_names(c, xstrdup("/v1/query"), "Name", start, &names);
	if ((kinds & NAME_KEY) != 0)
		add_keys(c, start, &names);
	/* After a single candidate, the shell would add a space to a folder. */
	if (kinds == NAME_KEY && names.n == 1 &&
	    names.item[0][strlen(names.item[0]) - 1] == '/')
		add_keys(c, names.item[0], &names);
	(void)alarm(0);
	print_names(&names);
	strs_clear(&names);
}

void
complete_argument(struct ctl *c, size_t position, const char *start)
{
	for (size_t i = 0; i < NELEM(arguments); i++)
		if (strcmp(arguments[i].command, c->cmd->name) == 0 &&
		    position < arguments[i].count)
			complete_names(c, arguments[i].kinds, NULL, start);
}

void
complete_option_value(struct ctl *c, const char *option, const char *node,
    const char *start)
{
	for (size_t i = 0; i < NELEM(values); i++) {
		if (strcmp(values[i].option, option) != 0 ||
		    (c->cmd->flags & CMD_HTTP) == 0 ||
		    strcmp(str_or(values[i].command, c->cmd->name),
		    c->cmd->name) != 0)
			continue;
		complete_names(c, values[i].kinds, node, start);
		return;
	}
}
