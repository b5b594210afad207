/*
 * The comparison of two configurations; see compare.h.
 */
#include <sys/stat.h>

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "discod/config/compare.h"
#include "discod/config/config_int.h"
#include "discod/config/entry_edits.h"

#define BLANK_MAX	4096	/* A larger file does not count as empty. */

struct comparison {
	const struct config	*running, *next;
	char			*state, *kept;	/* the agent's files, or NULL */
	config_change_fn	*fn;
	void			*arg;
};

static void __attribute__((format(printf, 4, 5)))
report(const struct comparison *c, enum config_change change,
    const char *subject, const char *fmt, ...)
{
	va_list	 ap;
	char	*sentence;

	va_start(ap, fmt);
	xvasprintf(&sentence, fmt, ap);
	va_end(ap);
	c->fn(change, subject, sentence, c->arg);
	free(sentence);
}

/* The agent writes these files itself, and applies what it has written. */
static bool
is_own(const struct comparison *c, const struct value *v)
{
	return v->where != NULL && (str_equal(v->where, c->state) ||
	    str_equal(v->where, c->kept));
}

/* Reports each edited entry.  Returns true if a restart applies anything. */
static bool
compare_entries(const struct comparison *c, const struct value *old,
    const struct value *new)
{
	struct strs	edited = { 0 };
	bool		restarts;

	restarts = entry_edits_find(&old->list, &new->list, &edited);
	for (size_t i = 0; i < edited.n; i++)
		report(c, CHANGE_OF_ENTRY, str_or(new->where, ""),
		    ENTRY_EDIT_TEXT ".", edited.item[i]);
	strs_clear(&edited);
	return restarts;
}

static void
compare_key(const struct comparison *c, enum key key)
{
	const struct value	*old = &c->running->values->v[key];
	const struct value	*new = &c->next->values->v[key];
	const char		*path = config_keys[key].path;
	enum config_change	 change = config_keys[key].flags & KF_FIXED ?
				    CHANGE_RESTARTS : CHANGE_RELOADS;

	if (value_equal(old, new) || (is_own(c, old) && !new->set) ||
	    (is_own(c, new) && (!old->set || is_own(c, old))))
		return;
	if (key == KEY_CONFIG_ENTRIES && !compare_entries(c, old, new))
		return;
	if (new->set && !is_own(c, new))
		report(c, change, path, "%s has a new value from %s.", path,
		    str_or(new->file, new->where));
	else
		report(c, change, path, "%s is no longer set by %s.", path,
		    str_or(old->where, "the configuration"));
}

/* One side's services or checks, with their places. */
struct def_list {
	const char		*item;
	size_t			 n;
	const struct strs	*at;
};

/* Reports the first definition that differs. */
static void
compare_defs(const struct comparison *c, const char *kind, struct schema *s,
    struct def_list old, struct def_list new)
{
	size_t i = 0;

	while (i < old.n && i < new.n &&
	    schema_equal(s, old.item + i * s->size, new.item + i * s->size))
		i++;
	if (new.n < old.n)
		report(c, CHANGE_RELOADS, kind, "The %s that was at %s has "
		    "been removed or changed.", kind, old.at->item[i]);
	else if (i < new.n)
		report(c, CHANGE_RELOADS, kind, "The %s at %s is new or has "
		    "changed.", kind, new.at->item[i]);
}

static bool
same_certificates(const struct conf_tls *a, const struct conf_tls *b)
{
	return str_equal(a->ca, b->ca) && str_equal(a->cert, b->cert);
}

/* The certificates that the servers issue are renewed without a reload. */
static void
compare_certificates(const struct comparison *c)
{
	const struct config *old = c->running, *new = c->next;

	if (old->secured || new->secured || old->has_kept || old->https_enrolls)
		return;
	if (!same_certificates(&old->rpc.tls, &new->rpc.tls) ||
	    !same_certificates(&old->http.tls, &new->http.tls) ||
	    !same_certificates(&old->http.grpc_tls, &new->http.grpc_tls))
		report(c, CHANGE_RELOADS, "cert_file", "The certificates in "
		    "the files are not those in use.");
}

static void
compare_derived(const struct comparison *c, enum key key, const char *old,
    const char *new)
{
	if (!str_equal(old, new) && !v_set(c->running->values, key) &&
	    !v_set(c->next->values, key))
		report(c, CHANGE_OF_HOST, config_keys[key].path, "It is %s "
		    "now, and would be %s.", old, str_or(new, "a new one"));
}

/* Returns the file of a place such as "/a.json:3:7".  The caller frees it. */
static char *
file_of(const char *where)
{
	char *file = xstrdup(where), *colon;

	for (int i = 0; i < 2 && (colon = strrchr(file, ':')) != NULL; i++)
		*colon = '\0';
	return file;
}

/*
 * It is normal to override a file with a later one.  It is probably a mistake
 * if the first was edited after that, or if an option overrides it.
 */
static bool
is_lost_edit(const char *loser, const char *winner)
{
	char		*lost = file_of(loser), *won = file_of(winner);
	struct stat	 a, b;
	bool		 found = strcmp(lost, won) != 0 && *lost == '/' &&
			    stat(lost, &a) == 0;

	if (found && *won == '/' && stat(won, &b) == 0)
		found = a.st_mtim.tv_sec != b.st_mtim.tv_sec ?
		    a.st_mtim.tv_sec > b.st_mtim.tv_sec :
		    a.st_mtim.tv_nsec > b.st_mtim.tv_nsec;
	free(lost);
	free(won);
	return found;
}

static void
find_overrides(const struct comparison *c)
{
	const struct strmap	*repeated = &c->next->repeated;
	const struct value	*v;

	for (size_t i = 0; i < KEY_MAX; i++) {
		v = &c->next->values->v[i];
		if (v->overridden != NULL && v->where != NULL &&
		    is_lost_edit(v->overridden, v->where))
			report(c, CHANGE_OVERRIDDEN, v->overridden, "%s gets "
			    "another value from %s%s.", config_keys[i].path,
			    *v->where == '-' ? "the option " : "", v->where);
	}
	for (size_t i = 0; i < repeated->n; i++)
		report(c, CHANGE_OVERRIDDEN, repeated->item[i].key, "The "
		    "definition at %s has the same ID, and is read later.",
		    repeated->item[i].val);
}

/* A template that fails often leaves a newline. */
static bool
is_blank(const char *file)
{
	size_t	 len;
	char	*text = *file == '/' ? file_read(file, BLANK_MAX, &len) : NULL;
	bool	 blank = text != NULL && strspn(text, " \t\r\n") == len;

	free(text);
	return blank;
}

/* Reports the file of a place if it is empty, and is not in the list yet. */
static void
report_if_emptied(const struct comparison *c, const char *where,
    const char *kind, const char *name, struct strs *reported)
{
	char *file = file_of(where);

	if (!strs_has(reported, file) && is_blank(file)) {
		report(c, CHANGE_EMPTIED, file, "The running agent has the %s "
		    "%s from it.", kind, name);
		strs_add(reported, file);
	}
	free(file);
}

static void
find_emptied(const struct comparison *c)
{
	const struct config	*old = c->running;
	const struct value	*v;
	struct strs		 reported = { 0 };

	for (size_t i = 0; i < old->services.n; i++)
		report_if_emptied(c, old->service_at.item[i], "service",
		    old->services.item[i].id, &reported);
	for (size_t i = 0; i < old->checks.n; i++)
		report_if_emptied(c, old->check_at.item[i], "check",
		    old->checks.item[i].id, &reported);
	for (size_t i = 0; i < KEY_MAX; i++) {
		v = &old->values->v[i];
		if (v->where != NULL && !value_equal(v, &c->next->values->v[i]))
			report_if_emptied(c, v->where, "key",
			    config_keys[i].path, &reported);
	}
	strs_clear(&reported);
}

void
config_list_emptied(const struct config *c, struct strs *files)
{
	char *file;

	for (size_t i = 0; i < KEY_MAX; i++) {
		if (c->values->v[i].where == NULL)
			continue;
		file = file_of(c->values->v[i].where);
		if (!strs_has(files, file) && is_blank(file))
			strs_add(files, file);
		free(file);
	}
}

#define DEF_LIST(vec, at) \
	(struct def_list){ (const char *)(vec).item, (vec).n, &(at) }

void
config_compare(const struct config *old, const struct config *new,
    config_change_fn *fn, void *arg)
{
	struct comparison c = { old, new, NULL, NULL, fn, arg };

	if (old->data_dir != NULL) {
		c.state = config_secure_path(old->data_dir, SECURE_STATE_FILE);
		c.kept = config_kept_path(old->data_dir);
	}
	for (size_t i = 0; i < KEY_MAX; i++)
		compare_key(&c, (enum key)i);
	compare_defs(&c, "service", &service_def_schema,
	    DEF_LIST(old->services, old->service_at),
	    DEF_LIST(new->services, new->service_at));
	compare_defs(&c, "check", &check_def_schema,
	    DEF_LIST(old->checks, old->check_at),
	    DEF_LIST(new->checks, new->check_at));
	compare_certificates(&c);
	compare_derived(&c, KEY_NODE_NAME, old->agent.node_name,
	    new->agent.node_name);
	if (old->data_dir != NULL && str_equal(old->data_dir, new->data_dir))
		compare_derived(&c, KEY_NODE_ID, old->agent.node_id,
		    new->agent.node_id);
	find_overrides(&c);
	find_emptied(&c);
	free(c.state);
	free(c.kept);
}
