/*
 * How the agent on this host is installed.  See installation.h.
 */
#include <errno.h>
#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/advice.h"
#include "common/base/file.h"
#include "common/base/service_options.h"
#include "common/base/util.h"
#include "common/privsep/control.h"
#include "discoctl/lib/installation.h"

#define CONSUL_PACKAGE_FILE "/usr/lib/consul/setup"	/* see mk/packages */
#define PROC_FILE_MAX	(1 << 20)
#define SOCKETS_MAX	64	/* that are tried */
#define HTTP_PORT	8500
#define TCP_LISTENS	0x0a
#define UNIX_LISTENS	0x10000
#define UNIT_SUFFIX	".service"
#define UNIT_CHARS	"abcdefghijklmnopqrstuvwxyz" \
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@"

static bool called_consul, searched;
static char *const *arguments;

void
installation_init(const char *command, char *const *argv)
{
	arguments = argv + 1;
	called_consul = strcmp(command, "consul") == 0;
}

/* ---- a process ---- */

static char *
read_proc(pid_t pid, const char *name, size_t *len)
{
	char path[64];

	(void)snprintf(path, sizeof(path), "/proc/%ld/%s", (long)pid, name);
	return file_read(path, PROC_FILE_MAX, len);
}

static bool
is_named_consul(pid_t pid)
{
	char *name = read_proc(pid, "comm", NULL);
	bool is = str_equal(name, "consul\n");

	free(name);
	return is;
}

/* systemd starts a unit's main process as its child, in a new session. */
static bool
is_main_process(pid_t pid)
{
	char *status = read_proc(pid, "status", NULL);
	bool is = status != NULL && strstr(status, "\nPPid:\t1\n") != NULL &&
	    getsid(pid) == pid;

	free(status);
	return is;
}

/* An agent that cron or a supervisor has started is in that program's unit. */
static char *
unit_of(pid_t pid)
{
	char *groups = read_proc(pid, "cgroup", NULL), *rest = groups;
	char *line, *name, *suffix, *unit = NULL;

	while (unit == NULL && (line = strsep(&rest, "\n")) != NULL) {
		if (strstr(line, ":/system.slice/") == NULL ||
		    (suffix = strstr(line, UNIT_SUFFIX)) == NULL)
			continue;
		*suffix = '\0';
		name = strrchr(line, '/');
		if (name++ != NULL && name[strspn(name, UNIT_CHARS)] == '\0' &&
		    (strstr(name, "consul") != NULL || is_main_process(pid)))
			unit = xstrdup(name);
	}
	free(groups);
	return unit;
}

static char *
config_dir_of(pid_t pid)
{
	size_t len = 0;
	char *words = read_proc(pid, "cmdline", &len), *path, *dir = NULL;
	const char *option, *given = NULL;

	for (size_t at = 0; words != NULL && at < len;) {
		option = words + at + (strncmp(words + at, "--", 2) == 0);
		at += strlen(words + at) + 1;
		if (strncmp(option, "-config-dir=", 12) == 0)
			given = option + 12;
		else if (strcmp(option, "-config-dir") == 0 && at < len)
			given = words + at;
	}
	if (given != NULL && *given == '/')
		dir = realpath(given, NULL);
	else if (given != NULL) {
		xasprintf(&path, "/proc/%ld/cwd/%s", (long)pid, given);
		dir = realpath(path, NULL);
		free(path);
	}
	free(words);
	return dir;
}

/* ---- the sockets ---- */

/* Returns true if the user listens on the default port, and no other does. */
static bool
holds_port(uid_t user)
{
	static const char *const tables[] = {
		"/proc/net/tcp", "/proc/net/tcp6"
	};
	char line[512];
	unsigned port, state, owner, own = 0, others = 0;
	FILE *table;

	for (size_t i = 0; i < NELEM(tables); i++) {
		if ((table = fopen(tables[i], "re")) == NULL)
			continue;
		while (fgets(line, sizeof(line), table) != NULL) {
			if (sscanf(line, "%*s %*[^:]:%x %*s %x %*s %*s %*s %u",
			    &port, &state, &owner) != 3)
				continue;
			/* The listeners come first. */
			if (state != TCP_LISTENS)
				break;
			own += port == HTTP_PORT && owner == user;
			others += port == HTTP_PORT && owner != user;
		}
		(void)fclose(table);
	}
	return own > 0 && others == 0;
}

static bool
has_listener(const char *dir, struct ucred *peer)
{
	int fd = control_connect(dir, API_SOCKET, SOCK_STREAM | SOCK_NONBLOCK,
	    1, peer);

	if (fd != -1)
		close(fd);
	return fd != -1;
}

/*
 * Returns the path under which this process reaches a run directory, or NULL.
 * A unit with PrivateTmp has its own /tmp, which root can enter through /proc.
 */
static char *
reach(const char *dir, struct ucred *peer)
{
	char *path = NULL;
	glob_t processes;
	pid_t pid;

	if (has_listener(dir, peer))
		return xstrdup(dir);
	if (errno != ENOENT || geteuid() != 0 ||
	    glob("/proc/[1-9]*", GLOB_NOSORT, NULL, &processes) != 0)
		return NULL;
	for (size_t i = 0; path == NULL && i < processes.gl_pathc; i++) {
		pid = (pid_t)strtol(processes.gl_pathv[i] + strlen("/proc/"),
		    NULL, 10);
		if (!is_named_consul(pid))
			continue;
		xasprintf(&path, "%s/root%s", processes.gl_pathv[i], dir);
		if (!has_listener(path, peer) || peer->pid != pid)
			str_set(&path, NULL);
	}
	globfree(&processes);
	return path;
}

/* Lists the directories in which this network namespace has an API socket. */
static void
list_run_dirs(struct strs *dirs)
{
	FILE *table = fopen("/proc/net/unix", "re");
	char line[512], *path, *name;
	unsigned flags;

	if (table == NULL)
		return;
	while (dirs->n < SOCKETS_MAX &&
	    fgets(line, sizeof(line), table) != NULL) {
		if (sscanf(line, "%*s %*s %*s %x", &flags) != 1 ||
		    flags != UNIX_LISTENS ||
		    (path = strstr(line, " /")) == NULL)
			continue;
		name = strrchr(path, '/');
		if (strcmp(name, "/" API_SOCKET "\n") != 0)
			continue;
		*name = '\0';
		/* Advice shows this path, and any user can choose one. */
		if (path[1 + strspn(path + 1, UNIT_CHARS "/")] == '\0' &&
		    !strs_has(dirs, path + 1))
			strs_add(dirs, path + 1);
	}
	(void)fclose(table);
}

static bool
is_trusted(uid_t user, const char *unit)
{
	const struct passwd *account;

	return user == 0 || user == geteuid() ||
	    (unit != NULL && strstr(unit, "consul") != NULL) ||
	    ((account = getpwnam("consul")) != NULL && account->pw_uid == user);
}

/* Returns true if the directory is an agent's, and then replaces *agent. */
static bool
examine(const char *dir, struct consul_agent *agent)
{
	struct ucred peer;
	char *path = reach(dir, &peer), *unit;
	bool found = path != NULL && is_named_consul(peer.pid), trusted;

	unit = found ? unit_of(peer.pid) : NULL;
	trusted = found && is_trusted(peer.uid, unit);
	if ((found = trusted || (found && holds_port(peer.uid)))) {
		str_set(&agent->run_dir, path);
		str_set(&agent->unit, unit);
		free(agent->address);
		xasprintf(&agent->address, "unix://%s/" API_SOCKET, path);
		free(agent->config_dir);
		agent->config_dir = config_dir_of(peer.pid);
		agent->user = peer.uid;
		agent->trusted = trusted;
	}
	free(unit);
	free(path);
	return found;
}

const struct consul_agent *
installation_agent(void)
{
	static struct consul_agent agent;
	static size_t count;
	struct strs dirs = { 0 };
	struct ucred peer;

	if (!searched)
		count = 0;
	if (!searched && !(has_listener(CONTROL_RUN_DIR, &peer) &&
	    !is_named_consul(peer.pid)))
		list_run_dirs(&dirs);
	searched = true;
	for (size_t i = 0; i < dirs.n; i++)
		count += examine(dirs.item[i], &agent);
	strs_clear(&dirs);
	return count == 1 ? &agent : NULL;
}

void
installation_expire(void)
{
	searched = false;
}

char *
installation_lost_socket(void)
{
	struct strs dirs = { 0 };
	struct ucred peer;
	char *path = NULL;

	if (geteuid() != 0 || installation_agent() != NULL ||
	    has_listener(CONTROL_RUN_DIR, &peer))
		return NULL;
	list_run_dirs(&dirs);
	if (dirs.n == 1 && !has_listener(dirs.item[0], &peer) &&
	    errno == ENOENT)
		xasprintf(&path, "%s/" API_SOCKET, dirs.item[0]);
	strs_clear(&dirs);
	return path;
}

/* ---- advice ---- */

static bool
has_unit(const char *name)
{
	static const char *const dirs[] = {
		"/etc", "/run", "/usr/lib", "/lib"
	};
	char path[64];

	for (size_t i = 0; i < NELEM(dirs); i++) {
		(void)snprintf(path, sizeof(path),
		    "%s/systemd/system/%s" UNIT_SUFFIX, dirs[i], name);
		if (access(path, F_OK) == 0)
			return true;
	}
	return false;
}

bool
installation_is_consul(void)
{
	if (installation_agent() != NULL)
		return true;
	return !has_unit("disco") && access(INIT_SCRIPT, F_OK) == -1 &&
	    (called_consul || access(CONSUL_PACKAGE_FILE, F_OK) == 0);
}

static const char *
consul_unit(void)
{
	const struct consul_agent *agent = installation_agent();

	if (agent != NULL)
		return agent->unit;
	return service_has_systemd() && has_unit("consul") ? "consul" : NULL;
}

static char *
translate(const char *text, bool has_names)
{
	char *result, *step;

	result = advice_names_service(text) && installation_is_consul() ?
	    advice_for_service(text, consul_unit()) : xstrdup(text);
	if (!called_consul)
		return result;
	step = advice_for_command(result);
	free(result);
	result = advice_for_manual(step, has_names);
	free(step);
	return result;
}

char *
installation_advice(const char *text)
{
	return translate(text, false);
}

/* UNIT_CHARS has no percent sign, so the conversions stay the same. */
const char *
installation_format(const char *fmt)
{
	static char *last;

	free(last);
	return last = translate(fmt, false);
}

/* Returns true if the text repeats an argument that looks like our advice. */
static bool
repeats_argument(const char *text, const char *arg)
{
	char *changed;
	bool differs;

	if (*arg == '-' && strchr(arg, '=') != NULL)
		arg = strchr(arg, '=') + 1;
	if (strstr(text, arg) == NULL)
		return false;
	changed = translate(arg, true);
	differs = strcmp(changed, arg) != 0;
	free(changed);
	return differs;
}

void
installation_translate(char **text)
{
	char *old = *text;

	if (old == NULL)
		return;
	for (char *const *arg = arguments; arg != NULL && *arg != NULL; arg++)
		if (repeats_argument(old, *arg))
			return;
	*text = translate(old, true);
	free(old);
}

const char *
installation_message(const char *text)
{
	static char *last;

	str_set(&last, text);
	installation_translate(&last);
	return last;
}
