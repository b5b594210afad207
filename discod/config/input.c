/*
 * The merging of files and options; see input.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "discod/config/data_dir.h"
#include "discod/config/denial.h"
#include "discod/config/environment.h"
#include "discod/config/image_mode.h"
#include "discod/config/input.h"
#include "discod/config/protections.h"
#include "discod/config/template.h"

struct input {
	const struct flags	*flags;
	struct sources		 files, texts;	/* The texts are those of -hcl. */
	struct last_run		 last;
	struct config		*config;
	struct defs		*defs;
	struct problems		*problems;
};

/* ---- the last run ---- */

/* Sets only data_dir, and leaves the trees as they are. */
static void
apply_data_dir(const struct input *in, const struct sources *s, struct values *v,
    struct problems *p)
{
	const struct json	*m, *value;
	struct json		*copy;
	struct strmap		 empty = { 0 };

	for (size_t i = 0; i < s->n; i++) {
		m = s->item[i].tree != NULL ? s->item[i].tree->child : NULL;
		for (; m != NULL; m = m->next) {
			value = m->type == JSON_ARRAY ? m->last : m;
			if (strcasecmp(str_or(m->key, ""), "data_dir") != 0 ||
			    value == NULL || value->type != JSON_STRING)
				continue;
			copy = json_new(JSON_STRING, NULL, 0, value->str,
			    value->len);
			if (in->flags->environment)
				environment_expand(copy, getenv, "", &empty, p);
			values_text(v, KEY_DATA_DIR, copy->str, s->item[i].file,
			    p);
			json_free(copy);
		}
	}
	strmap_clear(&empty);
}

/* Returns the data directory of the sources so far, or NULL.  Free it. */
static char *
find_data_dir(const struct input *in)
{
	const struct flags	*f = in->flags;
	struct values		*v = xcalloc(1, sizeof(*v));
	struct problems		 ignored = { 0 };
	char			*dir;

	values_copy(v, in->config->values);
	apply_data_dir(in, &in->files, v, &ignored);
	image_options(v, &ignored);
	for (size_t i = 0; i < f->nval; i++)
		if (f->val[i].key == KEY_DATA_DIR)
			values_text(v, KEY_DATA_DIR, f->val[i].text, "-data-dir",
			    &ignored);
	apply_data_dir(in, &in->texts, v, &ignored);
	image_data_dir(v, &ignored.line, &ignored);
	dir = f->dev ? NULL : xstrdup(v_str(v, KEY_DATA_DIR));
	strs_clear(&ignored.line);
	values_clear(v);
	free(v);
	return dir;
}

/* Finds out what ran last, and returns true if the host has a server's data. */
static bool
recall(struct input *in, const struct config *running)
{
	char	*dir;
	bool	 has_log;

	if (running != NULL) {
		in->last.agent = LAST_RECORDED;
		schema_copy(&config_record_schema, &in->last.record,
		    running->record);
		return running->agent.server;
	}
	dir = find_data_dir(in);
	record_load(dir, &in->last, &in->config->warnings);
	has_log = dir != NULL && data_dir_has_log(dir);
	free(dir);
	return has_log;
}

/* Consul reads hidden files. */
static bool
has_run_without(const struct last_run *last, const struct source *src)
{
	return (last->agent == LAST_EARLIER_DISCO && src->name != FILE_USUAL) ||
	    (last->agent == LAST_CONSUL && src->name == FILE_OTHER_EXTENSION) ||
	    record_lists(&last->record.skipped, src->file);
}

/* Names a file of which the last program has not read everything. */
static void
warn_of_new_effect(const struct input *in, const struct source *src)
{
	struct strs *warnings = &in->config->warnings;

	if (has_run_without(&in->last, src))
		warning(warnings, src->file, "this file now counts, although "
		    "the host has run without it; remove it if you do not "
		    "want its settings");
	else if (record_lists(&in->last.record.last_acl_only, src->file))
		warning(warnings, src->file, "every acl block of this file now "
		    "counts, although the host has used only the last; remove "
		    "those that you do not want");
}

/* ---- one source ---- */

static void
fill_empty_policy(const struct last_run *last, struct values *vs)
{
	struct value *v = &vs->v[KEY_ACL_DEFAULT];

	if (v->empty_variable == NULL || !str_empty(v->str))
		return;
	str_set(&v->str, str_equal(last->record.default_policy, "allow") &&
	    !denial_is_recorded(&last->record) ? "allow" : "deny");
}

/*
 * Warns of the joined lists of blocks, or of the other ones.  The operator may
 * have expected the last part to replace the others.
 */
static void
warn_of_joined(const struct json *j, bool blocks, const char *path,
    const char *file, struct strs *warnings)
{
	char *inner;

	if (hcl_is_joined(j) && (j->child->type == JSON_OBJECT) == blocks)
		warning(warnings, NULL, "%s:%u:%u: %s is repeated, and its "
		    "parts are joined; write them as one", file, j->line,
		    j->col, path);
	for (const struct json *m = j->child; m != NULL; m = m->next) {
		inner = path_of_member(path, m);
		warn_of_joined(m, blocks, inner, file, warnings);
		free(inner);
	}
}

static void
apply_source(struct input *in, const struct source *src)
{
	struct config	*c = in->config;
	struct problems	*p = in->problems;
	struct strmap	 empty = { 0 };
	size_t		 before = p->line.n;

	if (in->flags->environment)
		environment_expand(src->tree, getenv, src->file, &empty, p);
	warn_of_new_effect(in, src);
	if (in->flags->validate)
		warn_of_joined(src->tree, true, "", src->file, &c->warnings);
	if (p->line.n == before)
		values_tree(c->values, in->defs, src->tree, src->file,
		    &c->warnings, p);
	warn_of_joined(src->tree, false, "", src->file, &c->warnings);
	template_note_empty(c->values, &empty);
	fill_empty_policy(&in->last, c->values);
	protections_record(c->record, c->values, src->file);
	strmap_clear(&empty);
}

/* ---- all of them ---- */

static void
apply_all(struct input *in)
{
	const struct flags	*f = in->flags;
	struct values		*v = in->config->values;
	struct problems		*p = in->problems;
	char			 where[64];

	for (size_t i = 0; i < in->files.n; i++)
		apply_source(in, &in->files.item[i]);
	image_options(v, p);
	for (size_t i = 0; i < f->nval; i++) {
		(void)snprintf(where, sizeof(where), "-%s", f->val[i].name);
		values_text(v, f->val[i].key, f->val[i].text, where, p);
	}
	for (size_t i = 0; i < in->texts.n; i++)
		apply_source(in, &in->texts.item[i]);
	if (!f->dev)
		image_data_dir(v, &in->config->warnings, p);
}

void
input_read(const struct flags *f, const struct config *running, struct config *c,
    struct defs *d, struct problems *p)
{
	struct input in = { .flags = f, .config = c, .defs = d, .problems = p };
	bool was_server;

	c->record = record_new();
	sources_read(&in.files, &f->sources, f->syntax, &c->warnings, p);
	for (size_t i = 0; i < f->hcl.n; i++)
		sources_insert(&in.texts, in.texts.n, f->hcl.item[i], SYNTAX_HCL,
		    "-hcl", p);
	image_local_config(&in.files, &f->sources, p);
	sources_settle(&in.files);
	was_server = recall(&in, running);
	strs_copy(&c->skipped, &in.files.skipped);
	sources_unread(&in.files, &f->sources, &c->unread);
	sources_with_secrets(&in.files, &c->with_secrets);
	apply_all(&in);
	protections_restore(c, &in.last.record, &in.files.empty, p);
	denial_carry(c->record, &in.last.record,
	    was_server || v_bool(c->values, KEY_SERVER));
	sources_clear(&in.files);
	sources_clear(&in.texts);
	schema_clear(&config_record_schema, &in.last.record);
}
