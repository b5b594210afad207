/*
 * The directories and environment variables of Consul's container image.  That
 * image applies them with a shell script.  Here they are a part of loading the
 * configuration, so they also apply if a container replaces the entry point.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/image.h"
#include "common/base/mounts.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/sockaddr/sockaddr.h"
#include "discod/config/image_mode.h"

#define CONFIG_DIR	"/consul/config"
#define CONSUL_VOLUME	"/consul/data"
#define OWN_VOLUME	"/data"
#define DATA_VARIABLE	"CONSUL_DATA_DIR"
#define LOCAL_VARIABLE	"CONSUL_LOCAL_CONFIG"
#define LOCAL_FILE	"local.json"

static const struct address_option {
	enum key	 key;
	const char	*whole;		/* holds an option, such as -bind=IP */
	const char	*interface;	/* holds the name of an interface */
} address_options[] = {
	{ KEY_BIND_ADDR, "CONSUL_BIND", "CONSUL_BIND_INTERFACE" },
	{ KEY_CLIENT_ADDR, "CONSUL_CLIENT", "CONSUL_CLIENT_INTERFACE" },
};

/* Returns NULL outside the image, and for an empty value. */
static const char *
variable(const char *name)
{
	return image_active() ? str_or(getenv(name), NULL) : NULL;
}

/* Returns NULL if there is none.  A volume at /consul hides the default. */
static const char *
config_dir(void)
{
	const char *dir = variable("CONSUL_CONFIG_DIR");

	if (dir != NULL || !image_active())
		return dir;
	if (access(CONFIG_DIR, F_OK) == -1 && errno == ENOENT)
		return NULL;
	return CONFIG_DIR;
}

void
image_paths(struct strs *paths, const char *cwd)
{
	struct strs	 given = *paths;
	char		*dir = path_absolute(cwd, config_dir());

	if (dir == NULL)
		return;
	memset(paths, 0, sizeof(*paths));
	strs_add(paths, dir);
	for (size_t i = 0; i < given.n; i++)
		strs_add(paths, given.item[i]);
	strs_clear(&given);
	free(dir);
}

/* Compares a file with LOCAL_FILE in dir.  Files elsewhere come after it. */
static int
compare_with_local(const char *file, const char *dir)
{
	size_t len = strlen(dir);

	if (strncmp(file, dir, len) != 0 || file[len] != '/')
		return 1;
	return strcmp(file + len + 1, LOCAL_FILE);
}

/*
 * Consul's image writes the text to LOCAL_FILE.  It takes that file's place
 * here too, but the directory is left alone: it may be shared or read-only.
 */
void
image_local_config(struct sources *s, const struct strs *paths,
    struct problems *p)
{
	const char	*text = variable(LOCAL_VARIABLE);
	size_t		 at = 0;

	if (text == NULL)
		return;
	while (config_dir() != NULL && at < s->n) {
		int order = compare_with_local(s->item[at].file,
		    paths->item[0]);

		if (order == 0)
			sources_drop(s, at);
		if (order >= 0)
			break;
		at++;
	}
	sources_insert(s, at, text, SYNTAX_JSON, LOCAL_VARIABLE, p);
}

static void
use_interface(struct values *v, const struct address_option *option,
    const char *name, struct problems *p)
{
	struct iface_vec	 ifaces = { 0 };
	const char		*ip = NULL;

	ifaces_read(&ifaces);
	for (size_t i = 0; i < ifaces.n && ip == NULL; i++)
		if (strcmp(ifaces.item[i].name, name) == 0 &&
		    strchr(ifaces.item[i].ip, ':') == NULL)
			ip = ifaces.item[i].ip;
	if (ip != NULL)
		values_text(v, option->key, ip, option->interface, p);
	else
		problem(p, option->interface, "the container has no interface "
		    "\"%s\" with an IPv4 address; name another one, or unset "
		    "the variable", name);
	ifaces_clear(&ifaces);
}

void
image_options(struct values *v, struct problems *p)
{
	const char *dir = variable(DATA_VARIABLE);

	if (dir != NULL)
		values_text(v, KEY_DATA_DIR, dir, DATA_VARIABLE, p);
	for (size_t i = 0; i < NELEM(address_options); i++) {
		const struct address_option *option = &address_options[i];
		const char *whole = variable(option->whole);
		const char *name = variable(option->interface);

		if (whole != NULL && strchr(whole, '=') != NULL)
			whole = strchr(whole, '=') + 1;
		if (whole != NULL)
			values_text(v, option->key, whole, option->whole, p);
		else if (name != NULL)
			use_interface(v, option, name, p);
	}
}

static bool
has_entry(const char *dir, const char *name)
{
	char	*path;
	bool	 found;

	xasprintf(&path, "%s/%s", dir, name);
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

/* Agents of both disco and Consul create this subdirectory. */
static bool
holds_data(const char *dir)
{
	return has_entry(dir, "serf");
}

static bool
is_consul_volume(const char *dir)
{
	struct stat a, b;

	return strncmp(dir, CONSUL_VOLUME, strlen(CONSUL_VOLUME)) == 0 ||
	    (stat(dir, &a) == 0 && stat(CONSUL_VOLUME, &b) == 0 &&
	    a.st_dev == b.st_dev && a.st_ino == b.st_ino);
}

/* Returns true for a volume that is the user's choice, and not the image's. */
static bool
consul_volume_mounted(void)
{
	char		*table = mounts_read();
	enum mount_kind	 kind = mounts_kind(str_or(table, ""), CONSUL_VOLUME);

	free(table);
	return kind != MOUNT_NONE &&
	    !(kind == MOUNT_ANONYMOUS && image_is_consul());
}

static void
supply_data_dir(struct values *v, struct problems *p)
{
	bool own = holds_data(OWN_VOLUME), consul = holds_data(CONSUL_VOLUME);

	if (own && consul && !is_consul_volume(OWN_VOLUME))
		problem(p, NULL, "both " OWN_VOLUME " and " CONSUL_VOLUME
		    " hold an agent's data; choose one with -data-dir");
	values_text(v, KEY_DATA_DIR,
	    consul || (!own && consul_volume_mounted()) ? CONSUL_VOLUME :
	    OWN_VOLUME, NULL, p);
}

static bool
is_option(const char *where)
{
	return where != NULL &&
	    (where[0] == '-' || strcmp(where, DATA_VARIABLE) == 0);
}

/*
 * Returns true if CONSUL_VOLUME is empty and the directory is not, or if only
 * the directory has been used by disco.  Consul obeys a file's data_dir in a
 * container that replaces the entry point, so its data counts too.
 */
static bool
has_newer_data(const char *dir)
{
	return dir != NULL && !has_entry(CONSUL_VOLUME, "catalog") &&
	    (has_entry(dir, "catalog") ||
	    (holds_data(dir) && !holds_data(CONSUL_VOLUME)));
}

/* Overrides a file's data_dir, as the entry point of Consul's image does. */
static void
impose_consul_volume(struct values *v, struct strs *warnings,
    struct problems *p)
{
	const char *dir = v_str(v, KEY_DATA_DIR);
	const char *other = has_newer_data(dir) ? dir : OWN_VOLUME;

	if (has_newer_data(other))
		problem(p, NULL, "%s holds an agent's data, but this image's "
		    "data_dir is " CONSUL_VOLUME "; add -data-dir=%s to use "
		    "that data, or -data-dir=" CONSUL_VOLUME " to ignore it",
		    other, shell_word(other).text);
	else if (dir != NULL && !is_consul_volume(dir))
		warning(warnings, v_where(v, KEY_DATA_DIR), "data_dir is "
		    "ignored, because this image keeps its data in "
		    CONSUL_VOLUME "; to change that, use -data-dir");
	values_text(v, KEY_DATA_DIR, CONSUL_VOLUME, NULL, p);
}

void
image_data_dir(struct values *v, struct strs *warnings, struct problems *p)
{
	const char *dir = v_str(v, KEY_DATA_DIR);

	if (!image_active())
		return;
	if (image_is_consul() &&
	    (dir == NULL || !is_option(v_where(v, KEY_DATA_DIR)))) {
		impose_consul_volume(v, warnings, p);
		return;
	}
	if (dir == NULL) {
		supply_data_dir(v, p);
		dir = v_str(v, KEY_DATA_DIR);
	}
	if (is_consul_volume(dir) || v_str(v, KEY_RESTORE) != NULL)
		return;
	/* Consul's image overrides a file's data_dir, which may be stale. */
	if (holds_data(CONSUL_VOLUME) && !holds_data(dir) &&
	    !is_option(v_where(v, KEY_DATA_DIR)))
		problem(p, v_where(v, KEY_DATA_DIR), "data_dir is %s, but the "
		    "agent's data is in " CONSUL_VOLUME "; remove the key, or "
		    "choose a directory with -data-dir", dir);
	else if (consul_volume_mounted())
		warning(warnings, v_where(v, KEY_DATA_DIR), "the volume at "
		    CONSUL_VOLUME " is not used, because the data directory "
		    "is %s", dir);
}

void
image_check_default(const struct flags *f, const struct values *v,
    struct strs *warnings)
{
	bool is_default = image_is_consul() ? f->nval == 0 :
	    f->nval == 1 && f->val[0].key == KEY_DATA_DIR;

	if (!image_active() || !is_default || f->ticket != NULL ||
	    v_bool(v, KEY_SERVER) ||
	    v->v[KEY_START_JOIN].list.n + v->v[KEY_RETRY_JOIN].list.n > 0)
		return;
	warning(warnings, NULL, "this agent is a client with no address to "
	    "join; for the open development server that Consul's image starts "
	    "by default, use the command \"agent -dev -client=0.0.0.0\"");
}
