/*
 * The rule that keeps a server closed; see denial.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "discod/config/denial.h"

/*
 * These return together with acl.enabled.  Without the first two, tokens would
 * gain permissions.  Without the last, a secondary datacenter would let any
 * caller bootstrap its ACLs.
 */
static const enum key companions[] = {
	KEY_ACL_KEY_LIST, KEY_ACL_STRICT, KEY_PRIMARY_DC
};

bool
denial_is_recorded(const struct config_record *r)
{
	return r->denial != NULL && (r->denial->by_keys || r->denial->by_phase);
}

/* Returns the value that the files last gave to a key, or NULL. */
static const char *
last_setting(const struct config_record *r, enum key key)
{
	for (size_t i = r->settings.n; i-- > 0;) {
		const struct recorded_setting *s = &r->settings.item[i];

		if (str_equal(s->key, config_keys[key].path) && s->values.n > 0)
			return s->values.item[0];
	}
	return NULL;
}

static void
put_companion(struct denial *d, enum key key, const char *value)
{
	if (!str_empty(value) && strcmp(value, "false") != 0)
		strmap_put(&d->companions, config_keys[key].path, value);
}

void
denial_carry(struct config_record *r, const struct config_record *last,
    bool server)
{
	if (last->denial != NULL) {
		schema_copy(&denial_schema, r->denial, last->denial);
		return;
	}
	if (!server || !str_equal(last->default_policy, "deny") ||
	    !str_equal(last_setting(last, KEY_ACL_ENABLED), "true"))
		return;
	r->denial->by_keys = true;
	for (size_t i = 0; i < NELEM(companions); i++)
		put_companion(r->denial, companions[i],
		    last_setting(last, companions[i]));
}

static bool
is_turned_off(const struct values *v, enum key key)
{
	return v_set(v, key) && !v_bool(v, key);
}

/* An empty policy is a missing one, although it otherwise counts as allow. */
static bool
has_policy(const struct values *v)
{
	return v_set(v, KEY_ACL_DEFAULT) && v_str(v, KEY_ACL_DEFAULT) != NULL;
}

static bool
is_opened(const struct config *c, enum secure_step phase)
{
	const struct values *v = c->values;

	if (c->record->denial->by_phase && (is_turned_off(v, KEY_SECURE) ||
	    (c->secured && phase != STEP_CLOSED)))
		return true;
	return is_turned_off(v, KEY_ACL_ENABLED) ||
	    (has_policy(v) && !str_equal(v_str(v, KEY_ACL_DEFAULT), "deny"));
}

static void
enable_acls(struct config *c, struct problems *p)
{
	values_text(c->values, KEY_ACL_ENABLED, "true", RECORD_FILE, p);
	for (size_t i = 0; i < NELEM(companions); i++) {
		const char *value = strmap_get(&c->record->denial->companions,
		    config_keys[companions[i]].path);

		if (value != NULL && !v_set(c->values, companions[i]))
			values_text(c->values, companions[i], value,
			    RECORD_FILE, p);
	}
}

void
denial_keep(struct config *c, enum secure_step phase, struct problems *p)
{
	const bool enabled = v_set(c->values, KEY_ACL_ENABLED);

	if (!v_bool(c->values, KEY_SERVER) || !denial_is_recorded(c->record) ||
	    is_opened(c, phase) || (enabled && has_policy(c->values)))
		return;
	if (!enabled)
		enable_acls(c, p);
	if (!has_policy(c->values))
		values_text(c->values, KEY_ACL_DEFAULT, "deny", RECORD_FILE, p);
	warning(&c->warnings, NULL, "%s is not set, but this server has denied "
	    "requests by default, and goes on doing so; restore its ACL "
	    "settings, or set acl.enabled to false to open it",
	    denial_missing_key(c->values));
}

const char *
denial_missing_key(const struct values *v)
{
	if (str_equal(v_where(v, KEY_ACL_ENABLED), RECORD_FILE))
		return config_keys[KEY_ACL_ENABLED].path;
	if (str_equal(v_where(v, KEY_ACL_DEFAULT), RECORD_FILE))
		return config_keys[KEY_ACL_DEFAULT].path;
	return NULL;
}

static const char *
value_text(const struct values *v, enum key key)
{
	if (config_keys[key].type == T_BOOL)
		return v_bool(v, key) ? "true" : "false";
	return v_str(v, key);
}

void
denial_record(struct config *c)
{
	struct denial *d = c->record->denial;

	/* A server whose files are gone can start as a client in between. */
	if (!c->agent.server)
		return;
	if (!c->catalog.acl.enabled || c->catalog.acl.default_allow) {
		schema_clear(&denial_schema, d);
		*d = (struct denial){ 0 };
		return;
	}
	d->by_phase = c->secured && order_step(c->order) == STEP_CLOSED;
	if (d->by_phase)
		return;
	d->by_keys = true;
	strmap_clear(&d->companions);
	for (size_t i = 0; i < NELEM(companions); i++)
		put_companion(d, companions[i],
		    value_text(c->values, companions[i]));
}

/* If the write fails, the server stays closed and its next start warns. */
void
denial_forget_phase(const char *data_dir)
{
	struct last_run	 last;
	struct strs	 ignored = { 0 };
	char		*path, *text = NULL;

	record_load(data_dir, &last, &ignored);
	if (last.record.denial != NULL && last.record.denial->by_phase) {
		last.record.denial->by_phase = false;
		text = record_text(&last.record);
	}
	xasprintf(&path, "%s/" RECORD_FILE, data_dir);
	if (text != NULL)
		(void)file_write_atomic(path, text, strlen(text), RECORD_MODE);
	free(path);
	free(text);
	strs_clear(&ignored);
	schema_clear(&config_record_schema, &last.record);
}
