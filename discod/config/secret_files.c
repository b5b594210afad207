/*
 * The files of the configuration that hold a token or a key, and whether other
 * users can read them.
 */
#include <sys/stat.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discod/config/config_int.h"

static bool
is_secret_key(const char *path)
{
	const struct key_name	*name;
	bool			 group = false;

	for (size_t i = 0; i < KEY_MAX; i++)
		if (strcasecmp(config_keys[i].path, path) == 0)
			return (config_keys[i].flags & KF_SECRET) != 0;
	name = name_find(path, &group);
	return name != NULL && name->key != KEY_MAX &&
	    (config_keys[name->key].flags & KF_SECRET) != 0;
}

/* Services, checks and watches have a member named "token". */
bool
path_is_secret(const char *path)
{
	const char *last = strrchr(path, '.');

	if (last != NULL && (strcasecmp(last, ".token") == 0 ||
	    strcasecmp(last, ".secret_id") == 0))
		return strcasestr(path, "meta.") == NULL;
	return is_secret_key(path);
}

char *
path_of_member(const char *path, const struct json *member)
{
	char	*inner;

	xasprintf(&inner, "%s%s%s", path,
	    *path != '\0' && member->key != NULL ? "." : "",
	    str_or(member->key, ""));
	return inner;
}

/* The parsers limit the depth.  "${NAME}" only refers to a secret. */
static bool
has_secret(const struct json *j, const char *path)
{
	char	*inner;
	bool	 found = false;

	if (j->type == JSON_STRING)
		return !str_empty(j->str) && strncmp(j->str, "${", 2) != 0 &&
		    path_is_secret(path);
	for (const struct json *c = j->child; c != NULL && !found;
	    c = c->next) {
		inner = path_of_member(path, c);
		found = has_secret(c, inner);
		free(inner);
	}
	return found;
}

void
sources_with_secrets(const struct sources *s, struct strs *files)
{
	for (size_t i = 0; i < s->n; i++)
		if (s->item[i].tree != NULL && has_secret(s->item[i].tree, ""))
			strs_add(files, s->item[i].file);
}

/* Returns true if the modes of the file and its directories admit any user. */
static bool
is_public(const char *file)
{
	struct stat	 st;
	char		*path, *slash;
	bool		 public = true;

	if (file == NULL || stat(file, &st) == -1 || !S_ISREG(st.st_mode) ||
	    (st.st_mode & S_IROTH) == 0 ||
	    (path = realpath(file, NULL)) == NULL)
		return false;
	while (public && (slash = strrchr(path, '/')) != path) {
		*slash = '\0';
		public = stat(path, &st) == 0 && (st.st_mode & S_IXOTH) != 0;
	}
	free(path);
	return public;
}

static void
add_if_public(struct strs *files, const char *file)
{
	if (is_public(file))
		strs_add(files, file);
}

void
config_public_secrets(const struct config *c, struct strs *files)
{
	static const enum key keys[] = {
		KEY_KEY_FILE, KEY_RPC_KEY, KEY_HTTPS_KEY, KEY_GRPC_KEY,
		KEY_AUTO_CONFIG_FILE
	};

	for (size_t i = 0; i < c->with_secrets.n; i++)
		add_if_public(files, c->with_secrets.item[i]);
	for (size_t i = 0; i < NELEM(keys); i++)
		add_if_public(files, v_str(c->values, keys[i]));
	for (size_t i = 0; i < KEY_MAX; i++)
		add_if_public(files, c->values->v[i].file);
}
