/*
 * services uninstall and services list.  Both rely on the agent's record of
 * where each service is defined.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "discoctl/lib/unchanged.h"
#include "discoctl/setup/cmd.h"
#include "discoctl/setup/service_file.h"

#define ORIGINS_PATH	"/v1/disco/services"

struct uninstall {
	struct local_agent	 agent;
	struct service_file	 file;
	const char		*name;
	bool			 unconfirmed;	/* no leader has responded */
};

static const struct json *
first_row(const struct answer *list)
{
	return list->json == NULL ? NULL : list->json->child;
}

int
cmd_services_list(struct ctl *c, int argc, char **argv)
{
	struct answer list;
	struct table *t;
	int status;

	if (!options_only(c, NULL, argc, argv, &status))
		return status;
	if (request(c, "GET", ORIGINS_PATH, NULL, "listing services",
	    &list) == -1)
		return 1;
	t = table_new(TABLE_GAP);
	table_row(t, "ID\tService\tPort\tSource\tFile");
	for (const struct json *s = first_row(&list); s != NULL; s = s->next)
		table_row(t, "%s\t%s\t%lld\t%s\t%s", text_of(s, "ID"),
		    text_of(s, "Service"), number_of(s, "Port"),
		    text_of(s, "Source"), text_of(s, "File"));
	table_show(t, c, NULL);
	table_free(t);
	answer_free(&list);
	return 0;
}

/* Returns an instance that was installed with -id, if the name has no file. */
static const struct json *
find_by_name(const struct uninstall *u, const struct answer *list)
{
	const struct json *s = u->file.previous == NULL ? first_row(list) : NULL;
	bool found = false;
	char *base;

	for (; s != NULL; s = s->next) {
		xasprintf(&base, "/service-%s.json", text_of(s, "ID"));
		found = strcmp(text_of(s, "Service"), u->name) == 0 &&
		    str_equal(strrchr(text_of(s, "File"), '/'), base);
		free(base);
		if (found)
			break;
	}
	return s;
}

/* Returns false, with advice on how to remove it, if the agent has the ID. */
static bool
agent_lacks_service(const struct uninstall *u)
{
	const struct json *s;
	struct answer list;
	bool lacks;

	if (request(u->agent.ctl, "GET", ORIGINS_PATH, NULL, u->agent.what,
	    &list) == -1)
		return false;
	for (s = first_row(&list); s != NULL; s = s->next)
		if (strcmp(text_of(s, "ID"), u->name) == 0)
			break;
	if (s == NULL)
		lacks = (s = find_by_name(u, &list)) == NULL ||
		    local_agent_fail(&u->agent, "\"%s\" was installed with -id; "
		    "run \"discoctl services uninstall %s\"", u->name,
		    shell_word(text_of(s, "ID")).text);
	else if (strcmp(text_of(s, "Source"), "file") == 0)
		lacks = local_agent_fail(&u->agent, "\"%s\" is defined in %s; "
		    "remove it there, and run \"discoctl reload\"", u->name,
		    text_of(s, "File"));
	else if (strcmp(text_of(s, "Source"), "container") == 0)
		lacks = local_agent_fail(&u->agent, "\"%s\" comes from the "
		    "labels of a container; stop that container", u->name);
	else
		lacks = local_agent_fail(&u->agent, "\"%s\" was registered "
		    "through the API; run \"discoctl services deregister "
		    "-id=%s\"", u->name, shell_word(u->name).text);
	answer_free(&list);
	return lacks;
}

/* An administrator may have added settings that must not vanish with it. */
static bool
has_only_the_service(const struct service_file *f)
{
	for (const struct json *j = f->tree == NULL ? NULL : f->tree->child;
	    j != NULL && j->key != NULL; j = j->next) {
		if (strcmp(j->key, "service") == 0 ||
		    (strcmp(j->key, "connect") == 0 &&
		    json_get(j, "proxyd") != NULL && j->child->next == NULL))
			continue;
		return local_agent_fail(f->agent, "%s also sets \"%s\"; remove "
		    "the service from that file, and run \"discoctl reload\"",
		    f->path, j->key);
	}
	return true;
}

static bool
has_left_catalog(struct ctl *c, void *arg)
{
	struct uninstall *u = arg;
	struct answer node;
	bool gone;

	(void)c;
	u->unconfirmed = !service_file_read_catalog(&u->file, &node);
	gone = json_get(json_get(node.json, "Services"), u->name) == NULL;
	answer_free(&node);
	return gone;
}

static bool
uninstall(struct uninstall *u)
{
	if (u->file.previous == NULL) {
		if (!agent_lacks_service(u))
			return false;
		printf("This agent has no service \"%s\".\n", u->name);
		puts(NOTHING_CHANGED);
		return true;
	}
	if (!has_only_the_service(&u->file) ||
	    !service_file_replace(&u->file, NULL, false))
		return false;
	if (!service_file_reload(&u->file) || !agent_lacks_service(u)) {
		service_file_roll_back(&u->file);
		return false;
	}
	if (!local_agent_wait(&u->agent, "the service has left the catalog",
	    has_left_catalog, u))
		return false;
	if (u->unconfirmed)
		fprintf(stderr, "Note: the servers do not respond; the agent "
		    "removes the service from the catalog when they do\n");
	printf("Uninstalled %s, and removed %s\n", u->name, u->file.path);
	return true;
}

int
cmd_services_uninstall(struct ctl *c, int argc, char **argv)
{
	struct uninstall u = { 0 };
	const char *dir = NULL, *run_dir = NULL;
	const struct opt opts[] = {
		CONFIG_DIR_OPTION(&dir), LOCAL_AGENT_OPTION(&run_dir), { 0 }
	};
	int first, status;
	bool ok;

	if ((first = options(c, opts, argc, argv, &status)) == -1)
		return status;
	if (argc - first != 1 || *argv[first] == '\0') {
		fprintf(stderr, "Specify exactly one service name\n");
		return 1;
	}
	u.name = argv[first];
	ok = local_agent_open(&u.agent, c, run_dir,
	    "uninstalling the service") &&
	    service_file_open(&u.file, &u.agent, dir, u.name) && uninstall(&u);
	local_agent_close(&u.agent);
	service_file_close(&u.file);
	return ok ? 0 : 1;
}
