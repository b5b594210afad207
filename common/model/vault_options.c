/*
 * The settings of the Vault CA provider.  See vault_options.h.
 */
#include "common/model/vault_options.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/schema/walk.h"

#define TEXT_MAX	8192
#define PATH_CHARS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./+:@"

enum level { IN_CONFIG, IN_METHOD, IN_PARAMS, LEVELS };

#define AT(member) offsetof(struct vault_options, member)
static const struct setting {
	const char	*name;
	size_t		 offset;
	enum level	 level;
	bool		 trimmed;	/* of slashes at its ends */
} settings[] = {
	{ "Address", AT(address), IN_CONFIG, true },
	{ "Token", AT(token), IN_CONFIG, false },
	{ "Namespace", AT(space), IN_CONFIG, true },
	{ "RootPKIPath", AT(root.path), IN_CONFIG, true },
	{ "RootPKINamespace", AT(root.space), IN_CONFIG, true },
	{ "IntermediatePKIPath", AT(intermediate.path), IN_CONFIG, true },
	{ "IntermediatePKINamespace", AT(intermediate.space), IN_CONFIG, true },
	{ "TLSServerName", AT(server_name), IN_CONFIG, false },
	{ "CAFile", AT(file[VAULT_CA_FILE]), IN_CONFIG, false },
	{ "CAPath", AT(file[VAULT_CA_PATH]), IN_CONFIG, false },
	{ "CertFile", AT(file[VAULT_CERT_FILE]), IN_CONFIG, false },
	{ "KeyFile", AT(file[VAULT_KEY_FILE]), IN_CONFIG, false },
	{ "Type", AT(auth_type), IN_METHOD, false },
	{ "MountPath", AT(auth_path), IN_METHOD, true },
	{ "role_id", AT(role_id), IN_PARAMS, false },
	{ "secret_id", AT(secret_id), IN_PARAMS, false },
	{ "role_id_file_path", AT(file[VAULT_ROLE_ID_FILE]), IN_PARAMS, false },
	{ "secret_id_file_path", AT(file[VAULT_SECRET_ID_FILE]), IN_PARAMS,
	    false }
};

/* ---- the tree ---- */

bool
vault_name_equal(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, "_");
		b += strspn(b, "_");
		if (tolower((unsigned char)*a) != tolower((unsigned char)*b))
			return false;
		if (*a == '\0')
			return true;
	}
}

/* Returns the member of an object, or NULL. */
static struct json *
member(const struct json *object, const char *name)
{
	if (object == NULL || object->type != JSON_OBJECT)
		return NULL;
	for (struct json *m = object->child; m != NULL; m = m->next)
		if (vault_name_equal(str_or(m->key, ""), name))
			return m;
	return NULL;
}

/* HCL turns a block into a list of one object. */
static struct json *
block(const struct json *object, const char *name)
{
	struct json	*m = member(object, name);

	return m != NULL && m->type == JSON_ARRAY ? m->child : m;
}

/* Finds the object of each level, or NULL.  The caller frees the first. */
static void
open_levels(const struct bytes *config, struct json *level[LEVELS])
{
	level[IN_CONFIG] = config->n > 0 ? any_to_tree(config) : NULL;
	level[IN_METHOD] = block(level[IN_CONFIG], "AuthMethod");
	level[IN_PARAMS] = block(level[IN_METHOD], "Params");
}

static const char *
text_of(const struct json *value)
{
	return value != NULL && (value->type == JSON_STRING ||
	    value->type == JSON_NUMBER) ? str_or(value->str, "") : "";
}

/* ---- reading ---- */

static char **
field(const struct vault_options *o, const struct setting *s)
{
	return (char **)((uintptr_t)o + s->offset);
}

static char *
copy_value(const char *text, bool trimmed)
{
	size_t	 n;

	if (trimmed)
		text += strspn(text, "/");
	for (n = strlen(text); trimmed && n > 0 && text[n - 1] == '/'; n--)
		continue;
	return n > 0 ? xstrndup(text, n) : NULL;
}

void
vault_options_read(const struct bytes *config, struct vault_options *o)
{
	const struct setting	*s;
	const struct json	*skip;
	struct json		*level[LEVELS];

	memset(o, 0, sizeof(*o));
	open_levels(config, level);
	for (s = settings; s < settings + NELEM(settings); s++)
		*field(o, s) = copy_value(text_of(member(level[s->level],
		    s->name)), s->trimmed);
	skip = member(level[IN_CONFIG], "TLSSkipVerify");
	o->skip_verify = (skip != NULL && skip->type == JSON_BOOL &&
	    skip->truth) || strcasecmp(text_of(skip), "true") == 0 ||
	    strcmp(text_of(skip), "1") == 0;
	json_free(level[IN_CONFIG]);
}

void
vault_options_clear(struct vault_options *o)
{
	char	*text;

	for (size_t i = 0; i < NELEM(settings); i++) {
		if ((text = *field(o, &settings[i])) != NULL)
			explicit_bzero(text, strlen(text));
		free(text);
	}
	memset(o, 0, sizeof(*o));
}

/* A path becomes part of a URL, and must not lead to another endpoint. */
static bool
is_path(const char *path)
{
	return path == NULL || (path[strspn(path, PATH_CHARS)] == '\0' &&
	    strstr(path, "..") == NULL);
}

bool
vault_is_address(const char *url)
{
	return strpbrk(url, "@?# \t\r\n") == NULL &&
	    (strncmp(url, "http://", strlen("http://")) == 0 ||
	    strncmp(url, "https://", strlen("https://")) == 0);
}

/* The first four texts are Consul's. */
static const char *
fault(const struct vault_options *o)
{
	if (o->token == NULL && o->auth_type == NULL)
		return "must provide a Vault token or configure a Vault auth "
		    "method";
	if (o->token != NULL && o->auth_type != NULL)
		return "only one of Vault token or Vault auth method can be "
		    "provided, but not both";
	if (o->root.path == NULL || !is_path(o->root.path))
		return "must provide a valid path to a root PKI backend";
	if (o->intermediate.path == NULL || !is_path(o->intermediate.path))
		return "must provide a valid path for the intermediate PKI "
		    "backend";
	if (strcmp(o->root.path, o->intermediate.path) == 0 &&
	    str_equal(str_or(o->root.space, o->space),
	    str_or(o->intermediate.space, o->space)))
		return "RootPKIPath and IntermediatePKIPath must differ";
	if (o->address != NULL && !vault_is_address(o->address))
		return VAULT_BAD_ADDRESS;
	if (!is_path(o->auth_path))
		return "the MountPath of the auth method is not a valid path";
	if (o->auth_type != NULL && o->role_id == NULL &&
	    o->file[VAULT_ROLE_ID_FILE] == NULL)
		return "AppRole needs the parameter role_id or "
		    "role_id_file_path";
	if ((o->file[VAULT_CERT_FILE] == NULL) !=
	    (o->file[VAULT_KEY_FILE] == NULL))
		return "CertFile and KeyFile must be set together";
	for (size_t i = 0; i < NELEM(settings); i++)
		if (strlen(str_or(*field(o, &settings[i]), "")) > TEXT_MAX)
			return "a setting of Vault is longer than 8192 bytes";
	return NULL;
}

int
vault_options_check(const struct vault_options *o, char *err, size_t errlen)
{
	const char	*why;

	if (o->auth_type != NULL && strcmp(o->auth_type, "approle") != 0)
		(void)snprintf(err, errlen, "disco does not support the Vault "
		    "auth method \"%.40s\"; use \"approle\" or a token",
		    o->auth_type);
	else if ((why = fault(o)) != NULL)
		(void)snprintf(err, errlen, "%s", why);
	else
		return 0;
	return -1;
}

bool
vault_options_same_root(const struct vault_options *a,
    const struct vault_options *b)
{
	return str_equal(a->address, b->address) &&
	    str_equal(a->space, b->space) &&
	    str_equal(a->root.path, b->root.path) &&
	    str_equal(a->root.space, b->root.space) &&
	    str_equal(a->auth_path, b->auth_path) &&
	    str_equal(a->server_name, b->server_name) &&
	    a->skip_verify == b->skip_verify &&
	    str_equal(a->file[VAULT_CA_FILE], b->file[VAULT_CA_FILE]) &&
	    str_equal(a->file[VAULT_CA_PATH], b->file[VAULT_CA_PATH]);
}

/* ---- credentials ---- */

/* Any parameter can be a credential, also of a method that disco lacks. */
static bool
is_credential(enum level level, const struct json *m)
{
	const char	*name = str_or(m->key, "");

	if (*text_of(m) == '\0')
		return false;
	if (level == IN_PARAMS)
		return !vault_name_equal(name, "role_id_file_path") &&
		    !vault_name_equal(name, "secret_id_file_path");
	return level == IN_CONFIG && vault_name_equal(name, "Token");
}

/*
 * Visits every block of a level, because those that open_levels() ignores can
 * have credentials too.  Returns true if it has changed one.
 */
static bool
replace_below(struct json *parent, enum level level, struct json *const *stored,
    const char *mask)
{
	const char	*inner = level == IN_CONFIG ? "AuthMethod" : "Params";
	bool		 changed = false;

	for (struct json *m = parent->child; m != NULL; m = m->next) {
		const char	*name = str_or(m->key, "");

		if (parent->type == JSON_ARRAY && m->child != NULL)
			changed |= replace_below(m, level, stored, mask);
		else if (level != IN_PARAMS && vault_name_equal(name, inner))
			changed |= replace_below(m, level + 1, stored, mask);
		else if (is_credential(level, m) &&
		    (stored == NULL || strcmp(m->str, mask) == 0)) {
			json_set_str(m, stored == NULL ? mask :
			    text_of(member(stored[level], name)));
			m->type = JSON_STRING;
			changed = true;
		}
	}
	return changed;
}

/* Masks the credentials if stored is NULL, and restores them otherwise. */
static void
replace_credentials(struct bytes *config, struct json *const *stored,
    const char *mask)
{
	struct json	*tree = config->n > 0 ? any_to_tree(config) : NULL;
	struct wbuf	 w;

	if (tree != NULL && replace_below(tree, IN_CONFIG, stored, mask)) {
		wb_init(&w, 0);
		any_from_json(tree, &w);
		free(config->p);
		*config = (struct bytes){ w.p, w.len, true };
	}
	json_free(tree);
}

void
vault_options_hide(struct bytes *config, const char *mask)
{
	replace_credentials(config, NULL, mask);
}

void
vault_options_unhide(struct bytes *config, const struct bytes *stored,
    const char *mask)
{
	struct json	*level[LEVELS];

	open_levels(stored, level);
	replace_credentials(config, level, mask);
	json_free(level[IN_CONFIG]);
}
