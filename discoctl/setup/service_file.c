/*
 * The configuration file of an installed service.  See service_file.h.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "discoctl/setup/service_file.h"

/* The agent reads it after the files of all services. */
#define MESH_FILE	"services-mesh.json"
#define MESH_TEXT	"{ \"connect\": { \"proxyd\": true } }\n"
#define NAME_CHARS	"abcdefghijklmnopqrstuvwxyz" \
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

const char *
service_file_dir(const struct local_agent *agent, const char *dir)
{
	return str_or(dir, str_or(agent->config_dir, CONFIG_DIR));
}

/* Returns true if only root can change what this resolved path refers to. */
static bool
is_stable(const char *path, uid_t owner)
{
	char *parent = xstrdup(path), *slash;
	struct stat st;
	bool stable = true;

	while (stable && (slash = strrchr(parent, '/')) != NULL) {
		*slash = '\0';
		stable = lstat(str_or(parent, "/"), &st) == 0 &&
		    S_ISDIR(st.st_mode) && st.st_uid == 0 &&
		    ((st.st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
		    (owner == 0 && (st.st_mode & S_ISVTX) != 0));
		owner = 0;
	}
	free(parent);
	return stable;
}

/*
 * The agent's user chooses its command line.  Root must not create that user's
 * files in a directory such as /etc/profile.d for that reason alone.
 */
static bool
may_write_in(const struct local_agent *agent)
{
	const char *dir = agent->config_dir;
	struct stat st;

	if (dir == NULL || agent->owner == geteuid())
		return true;
	return lstat(dir, &st) == 0 && S_ISDIR(st.st_mode) &&
	    (st.st_uid == agent->owner ||
	    (st.st_uid == 0 && strstr(dir, "consul") != NULL)) &&
	    is_stable(dir, st.st_uid);
}

bool
service_file_is_name(const char *name)
{
	return name[strspn(name, NAME_CHARS)] == '\0';
}

bool
service_file_open(struct service_file *f, struct local_agent *agent,
    const char *dir, const char *id)
{
	struct answer self;
	char why[256];
	size_t len;

	f->agent = agent;
	if (!service_file_is_name(id))
		return local_agent_fail(agent, "the name " NAME_RULE);
	if (dir == NULL && !may_write_in(agent))
		return local_agent_fail(agent, "the agent's user can choose "
		    "where its configuration directory is; name the directory "
		    "with -config-dir");
	dir = service_file_dir(agent, dir);
	xasprintf(&f->path, "%s/service-%s.json", dir, id);
	xasprintf(&f->mesh_path, "%s/" MESH_FILE, dir);
	if ((f->previous = file_read(f->path, CONFIG_FILE_MAX, &len)) != NULL)
		f->tree = json_parse(f->previous, len, why, sizeof(why));
	else if (errno != ENOENT)
		return local_agent_fail(agent, "cannot read %s: %s", f->path,
		    strerror(errno));
	if (request(agent->ctl, "GET", "/v1/agent/self", NULL, agent->what,
	    &self) == -1)
		return false;
	f->node = xstrdup(text_of(json_get(self.json, "Config"), "NodeName"));
	answer_free(&self);
	return true;
}

/* The agent ignores the temporary file, whose name begins with a dot. */
static int
write_file(const char *path, const char *text, uid_t owner)
{
	const char *base = strrchr(path, '/') + 1;
	char *hidden, *temporary;
	int rc = -1, error;

	if (text == NULL)
		return file_remove(path);
	xasprintf(&hidden, "%.*s.%s", (int)(base - path), path, base);
	temporary = file_write_temp(hidden, text, strlen(text), 0600);
	if (temporary != NULL && lchown(temporary, owner, (gid_t)-1) == 0 &&
	    rename(temporary, path) == 0)
		rc = file_sync_dir_of(path);
	error = errno;
	if (rc == -1 && temporary != NULL)
		(void)unlink(temporary);
	free(temporary);
	free(hidden);
	errno = error;
	return rc;
}

static bool
change_file(const struct service_file *f, const char *path, const char *text)
{
	return write_file(path, text, f->agent->owner) == 0 ||
	    local_agent_fail(f->agent, "cannot %s %s: %s",
	    text != NULL ? "write" : "remove", path, strerror(errno));
}

static bool
is_written(const struct service_file *f, const char *text)
{
	struct stat st;

	return text != NULL && str_equal(text, f->previous) &&
	    lstat(f->path, &st) == 0 && st.st_mode == (S_IFREG | 0600) &&
	    st.st_uid == f->agent->owner;
}

bool
service_file_replace(struct service_file *f, const char *text, bool mesh)
{
	/* Version 0.6 put this key into the file of each meshed service. */
	const struct json *proxyd = json_get(json_get(f->tree, "connect"),
	    "proxyd");

	if ((mesh || (proxyd != NULL && proxyd->truth)) &&
	    access(f->mesh_path, F_OK) == -1) {
		if (!change_file(f, f->mesh_path, MESH_TEXT))
			return false;
		f->mesh_created = true;
	}
	return is_written(f, text) || change_file(f, f->path, text);
}

static bool
reload(struct ctl *c, const char *what)
{
	struct answer response;
	int rc = request(c, "PUT", "/v1/agent/reload", NULL, what, &response);

	answer_free(&response);
	return rc == 0;
}

bool
service_file_reload(const struct service_file *f)
{
	return reload(f->agent->ctl, f->agent->what);
}

void
service_file_roll_back(struct service_file *f)
{
	if (change_file(f, f->path, f->previous) && f->mesh_created)
		(void)change_file(f, f->mesh_path, NULL);
	local_agent_release(f->agent);
	(void)reload(f->agent->ctl, NULL);
}

bool
service_file_read_catalog(const struct service_file *f, struct answer *node)
{
	char *name = escape(f->node), *path;
	int rc;

	xasprintf(&path, "/v1/catalog/node/%s?consistent", name);
	rc = request(f->agent->ctl, "GET", path, NULL, NULL, node);
	free(path);
	free(name);
	return rc == 0;
}

void
service_file_close(struct service_file *f)
{
	json_free(f->tree);
	free(f->path);
	free(f->previous);
	free(f->mesh_path);
	free(f->node);
}
