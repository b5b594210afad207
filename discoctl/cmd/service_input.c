/*
 * The reader of files with service definitions.  See service_input.h.
 */
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/charset.h"
#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "common/codec/hcl_parse.h"
#include "common/codec/loose.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_names.h"
#include "common/model/definition_file.h"
#include "discoctl/cmd/service_input.h"
#include "discoctl/lib/file_names.h"

#define FILE_MAX (4u << 20)

struct input {
	struct service_def_vec	*services;
	struct check_def_vec	*checks;	/* NULL for a deregistration */
	const char		*path;		/* the file that is being read */
	bool			 unused;	/* Something was skipped. */
	bool			 none;		/* A list of services is empty. */
};

static void
on_wrong(const struct json *at, const char *why, void *arg)
{
	const struct input	*in = arg;

	fprintf(stderr, "Error: failed to parse %s: line %u, column %u: %s\n",
	    in->path, at->line, at->col, why);
}

static void __attribute__((format(printf, 2, 3)))
warn_unused(struct input *in, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	fprintf(stderr, "Warning: %s\n", text);
	free(text);
	in->unused = true;
}

/* ---- services ---- */

/*
 * The JSON encoder omits an empty object, but an empty sidecar_service asks for a
 * sidecar.  This gives it a member with the default value.
 */
static void
keep_empty_sidecar(struct bytes *sidecar)
{
	struct rbuf	r;
	struct wbuf	w;

	rb_init(&r, sidecar->p, sidecar->n);
	if (sidecar->n == 0 || mp_peek(&r) != MP_MAP || mp_get_map(&r) > 0)
		return;
	wb_init(&w, 0);
	mp_map(&w, 1);
	mp_str(&w, "Port");
	mp_int(&w, 0);
	bytes_set(sidecar, w.p, w.len);
	wb_free(&w);
}

static int
read_service(struct input *in, struct json *j, const char *name)
{
	struct service_def	def;

	if (!service_def_read(j, name, &def, on_wrong, in))
		return -1;
	if (in->checks == NULL && str_empty(def.id) && str_empty(def.name)) {
		warn_unused(in, "%s: line %u: skipping a service that has "
		    "neither a name nor an id", in->path, j->line);
		schema_clear(&service_def_schema, &def);
		return 0;
	}
	keep_empty_sidecar(&def.connect.sidecar_service);
	*(struct service_def *)VEC_ADD(in->services) = def;
	return 0;
}

/* Reads the value of "service" or "services". */
static int
read_services(struct input *in, struct json *j)
{
	char	*name;
	size_t	 i = 0;
	int	 rc = 0;

	if (strcasecmp(j->key, "service") == 0 && !loose_has_parts(j))
		return read_service(in, j, j->key);
	if (j->type != JSON_ARRAY) {
		on_wrong(j,
		    "services: expected a list of objects, such as [{...}]", in);
		return -1;
	}
	in->none |= j->child == NULL;
	for (struct json *s = j->child; s != NULL; s = s->next) {
		xasprintf(&name, "%s[%zu]", j->key, i++);
		if (read_service(in, s, name) == -1)
			rc = -1;
		free(name);
	}
	return rc;
}

/* ---- checks beside the services ---- */

/* Returns the check's service_id, or NULL if it has none. */
static const struct json *
service_id_of(const struct json *check)
{
	for (const struct json *j = check->type == JSON_OBJECT ? check->child :
	    NULL; j != NULL; j = j->next)
		if (config_key_is(j->key, "ServiceID"))
			return j->type == JSON_NULL || (j->type == JSON_STRING &&
			    *j->str == '\0') ? NULL : j;
	return NULL;
}

static bool
has_service(const struct input *in, const char *id)
{
	for (size_t i = 0; i < in->services->n; i++) {
		const struct service_def	*def = &in->services->item[i];

		if (str_equal(str_or(def->id, def->name), id))
			return true;
	}
	return false;
}

static int
read_check(struct input *in, struct json *j)
{
	const struct json	*service = service_id_of(j);
	struct check_def	 def;

	if (service == NULL) {
		warn_unused(in, "%s: line %u: skipping a check that has no "
		    "service_id, because it would apply to the whole node",
		    in->path, j->line);
		return 0;
	}
	if (in->checks == NULL) {
		if (!has_service(in, service->str))
			warn_unused(in, "%s: line %u: skipping a check, which "
			    "is removed only with its service", in->path,
			    j->line);
		return 0;
	}
	if (!check_def_read(j, "check", &def, on_wrong, in))
		return -1;
	if (str_empty(def.id))
		str_set(&def.id, def.name);
	if (str_empty(def.name))
		str_set(&def.name, def.id);
	*(struct check_def *)VEC_ADD(in->checks) = def;
	return 0;
}

static int
read_checks(struct input *in, struct json *j)
{
	int	rc = 0;

	if (j->type != JSON_ARRAY)
		return read_check(in, j);
	for (j = j->child; j != NULL; j = j->next)
		if (read_check(in, j) == -1)
			rc = -1;
	return rc;
}

/* ---- a file ---- */

enum member_kind {
	MEMBER_UNSET, MEMBER_SERVICES, MEMBER_CHECKS, MEMBER_MISPLACED,
	MEMBER_OTHER
};

static bool
has_field(const struct schema *s, const char *key)
{
	for (size_t i = 0; i < s->nfields; i++)
		if (config_key_is(key, s->fields[i].name))
			return true;
	return false;
}

/* Returns true if an object, or one in a list, has a field of the schema. */
static bool
has_member_of(const struct schema *s, const struct json *j)
{
	for (const struct json *m = j->child; m != NULL; m = m->next)
		if (m->key != NULL ? has_field(s, m->key) : has_member_of(s, m))
			return true;
	return false;
}

/* Returns true for a key that a service has, and an agent's file does not. */
static bool
is_service_key(const struct json *j)
{
	if (config_key_is(j->key, "Connect"))
		return has_member_of(&service_connect_schema, j);
	if (config_key_is(j->key, "Ports"))
		return has_member_of(&service_port_schema, j);
	return !config_key_is(j->key, "TaggedAddresses") &&
	    !config_key_is(j->key, "Locality") &&
	    has_field(&service_def_schema, j->key);
}

static enum member_kind
classify(const struct json *j)
{
	if (j->type == JSON_NULL)
		return MEMBER_UNSET;
	if (strcasecmp(j->key, "service") == 0 ||
	    strcasecmp(j->key, "services") == 0)
		return MEMBER_SERVICES;
	if (strcasecmp(j->key, "check") == 0 ||
	    strcasecmp(j->key, "checks") == 0)
		return MEMBER_CHECKS;
	return is_service_key(j) ? MEMBER_MISPLACED : MEMBER_OTHER;
}

static int
refuse_misplaced(struct input *in, const struct json *j)
{
	char	*why;

	xasprintf(&why, "\"%s\" is outside of a service; put it inside "
	    "{\"service\": {...}}", j->key);
	on_wrong(j, why, in);
	free(why);
	return -1;
}

/* An agent's file can have many other keys, so they share one line. */
static void
warn_of_other_keys(struct input *in, const struct json *root)
{
	struct wbuf	 w;
	char		*keys;

	wb_init(&w, 0);
	for (const struct json *j = root->child; j != NULL; j = j->next)
		if (classify(j) == MEMBER_OTHER)
			wb_printf(&w, "%s\"%s\"", w.len > 0 ? ", " : "", j->key);
	keys = wb_detach_str(&w);
	if (*keys != '\0')
		warn_unused(in, "%s: skipping %s; this command reads only "
		    "service, services, check and checks", in->path, keys);
	free(keys);
}

static int
read_members(struct input *in, struct json *root)
{
	int	rc = 0;

	if (root->type != JSON_OBJECT) {
		on_wrong(root,
		    "expected an object such as {\"service\": {...}}", in);
		return -1;
	}
	if (root->child == NULL)
		fprintf(stderr, "Warning: %s is empty, and defines no service\n",
		    in->path);
	for (struct json *j = root->child; j != NULL; j = j->next) {
		if (classify(j) == MEMBER_MISPLACED)
			return refuse_misplaced(in, j);
		if (classify(j) == MEMBER_SERVICES && read_services(in, j) == -1)
			rc = -1;
	}
	for (struct json *j = root->child; j != NULL; j = j->next)
		if (classify(j) == MEMBER_CHECKS && read_checks(in, j) == -1)
			rc = -1;
	warn_of_other_keys(in, root);
	return rc;
}

/* Returns the tree of a file, or NULL after printing an error. */
static struct json *
parse_file(const char *path)
{
	struct json	*root;
	char		*text, err[512];
	size_t		 len, n = strlen(path);
	unsigned	 odd;

	if ((text = text_read(path, FILE_MAX, &len, &odd)) == NULL) {
		fprintf(stderr, "Error: config: Open failed on %s. open %s: "
		    "%s\n", path, path, errno == ENOENT ?
		    "no such file or directory" : text_strerror(errno));
		return NULL;
	}
	if (odd > 0) {
		fprintf(stderr, "Error: failed to parse %s: line %u: " TEXT_ODD
		    "\n", path, odd);
		free(text);
		return NULL;
	}
	if (n > 4 && strcasecmp(path + n - 4, ".hcl") == 0) {
		if (hcl_lone_return(text) > 0)
			fprintf(stderr, "Warning: %s: line %u: " HCL_LONE_RETURN
			    "\n", path, hcl_lone_return(text));
		root = hcl_parse(text, len, err, sizeof(err));
	} else
		root = json_parse(text, len, err, sizeof(err));
	free(text);
	if (root == NULL)
		fprintf(stderr, "Error: failed to parse %s: %s\n", path, err);
	else
		hcl_as_lists(root, hcl_config_lists);
	return root;
}

static int
read_file(struct input *in, const char *path)
{
	struct json	*root = parse_file(path);
	int		 rc;

	in->path = path;
	rc = root != NULL ? read_members(in, root) : -1;
	in->path = NULL;
	json_free(root);
	return rc;
}

/* ---- a directory ---- */

static bool
is_directory(const char *path)
{
	struct stat	st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static bool
has_config_suffix(const char *name)
{
	const char	*suffix = strrchr(name, '.');

	return str_equal(suffix, ".json") || str_equal(suffix, ".hcl");
}

static int
is_input(const struct dirent *entry)
{
	const char	*name = entry->d_name;

	return (*name != '.' || has_config_suffix(name)) &&
	    !file_name_is_incidental(name) && !file_name_is_document(name);
}

static int
read_entry(struct input *in, const char *file, const char *name)
{
	if (is_directory(file))
		warn_unused(in, "skipping the subdirectory %s", file);
	else if (!has_config_suffix(name))
		warn_unused(in, "skipping %s, because its name does not end in "
		    ".json or .hcl", file);
	else if (*name == '.')
		warn_unused(in, "skipping hidden file %s; to use it, remove "
		    "the leading dot from its name", file);
	else
		return read_file(in, file);
	return 0;
}

static int
read_directory(struct input *in, const char *path)
{
	struct dirent	**list;
	char		 *file;
	int		  n, rc = 0;

	if ((n = scandir(path, &list, is_input, alphasort)) == -1) {
		fprintf(stderr, "Error: cannot read the directory %s: %s\n",
		    path, strerror(errno));
		return -1;
	}
	if (n == 0)
		fprintf(stderr, "Warning: %s has no .json or .hcl file\n", path);
	for (int i = 0; i < n; i++) {
		xasprintf(&file, "%s/%s", path, list[i]->d_name);
		if (rc == 0)
			rc = read_entry(in, file, list[i]->d_name);
		free(file);
		free(list[i]);
	}
	free(list);
	return rc;
}

int
service_input_read(char *const *paths, int n, struct service_def_vec *services,
    struct check_def_vec *checks)
{
	struct input	in = { .services = services, .checks = checks };

	for (int i = 0; i < n; i++)
		if ((is_directory(paths[i]) ? read_directory(&in, paths[i]) :
		    read_file(&in, paths[i])) == -1)
			return -1;
	if (!in.unused || in.none || services->n > 0 ||
	    (checks != NULL && checks->n > 0))
		return 0;
	fprintf(stderr, "Error: nothing was %sregistered, because no file "
	    "defines a service\n", checks != NULL ? "" : "de");
	return -1;
}
