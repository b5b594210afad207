/*
 * The settings that protect the agent; see protections.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discod/config/protections.h"

/* None of these keys may be a secret, because the record has their values. */
static const enum key protections[] = {
	KEY_ACL_ENABLED, KEY_ACL_DEFAULT, KEY_ACL_DOWN, KEY_ACL_KEY_LIST,
	KEY_ACL_STRICT, KEY_INTENTION_POLICY,
	KEY_CA_FILE, KEY_CA_PATH, KEY_CERT_FILE, KEY_KEY_FILE, KEY_TLS_MIN,
	KEY_TLS_SUITES, KEY_VERIFY_IN, KEY_VERIFY_IN_RPC, KEY_VERIFY_IN_HTTPS,
	KEY_VERIFY_OUT, KEY_VERIFY_NAME,
	KEY_RPC_CA_FILE, KEY_RPC_CA_PATH, KEY_RPC_CERT, KEY_RPC_KEY, KEY_RPC_MIN,
	KEY_RPC_SUITES, KEY_RPC_IN, KEY_RPC_OUT, KEY_RPC_NAME,
	KEY_HTTPS_CA_FILE, KEY_HTTPS_CA_PATH, KEY_HTTPS_CERT, KEY_HTTPS_KEY,
	KEY_HTTPS_MIN, KEY_HTTPS_SUITES, KEY_HTTPS_IN,
	KEY_GRPC_CA_FILE, KEY_GRPC_CA_PATH, KEY_GRPC_CERT, KEY_GRPC_KEY,
	KEY_GRPC_MIN, KEY_GRPC_SUITES, KEY_GRPC_IN,
	KEY_TLS_CURVES, KEY_RPC_CURVES, KEY_HTTPS_CURVES,
	KEY_AUTO_ENCRYPT, KEY_AUTO_CONFIG_CLIENT,
	KEY_LAN_CIDRS, KEY_WAN_CIDRS, KEY_HTTP_WRITE_FROM, KEY_HTTP_BLOCK,
	KEY_DNS_ACL, KEY_CHECK_TARGETS, KEY_AUTO_ENCRYPT_ALLOW_DNS,
	KEY_AUTO_ENCRYPT_ALLOW_IP
};

/* The protections need these to work, so they return with those of their file. */
static const enum key companions[] = {
	KEY_PRIMARY_DC, KEY_ACL_PERSIST, KEY_ACL_REPLICATE,
	KEY_AUTO_ENCRYPT_ALLOW, KEY_AUTO_CONFIG_FILE, KEY_AUTO_CONFIG_SERVERS,
	KEY_PORT_HTTP, KEY_PORT_HTTPS, KEY_ADDR_HTTP, KEY_ADDR_HTTPS
};

/* Returns the key of that name, or KEY_MAX if it is not among these. */
static enum key
find_key(const enum key *keys, size_t n, const char *path)
{
	while (n-- > 0)
		if (str_equal(config_keys[keys[n]].path, path))
			return keys[n];
	return KEY_MAX;
}

static enum key
key_of(const struct recorded_setting *s)
{
	enum key key = find_key(protections, NELEM(protections), s->key);

	return key != KEY_MAX ? key :
	    find_key(companions, NELEM(companions), s->key);
}

static bool
is_from(const struct value *v, const char *file)
{
	size_t len = strlen(file);

	return v->set && strncmp(v->where, file, len) == 0 &&
	    (v->where[len] == ':' || v->where[len] == '\0');
}

/* ---- recording ---- */

/* Returns how many items earlier files have given to a list. */
static size_t
count_recorded(const struct config_record *r, enum key key)
{
	size_t n = 0;

	for (size_t i = 0; i < r->settings.n; i++)
		if (str_equal(r->settings.item[i].key, config_keys[key].path))
			n += r->settings.item[i].values.n;
	return n;
}

static void
record_key(struct config_record *r, const struct values *vs, enum key key,
    const char *file)
{
	const struct value	*v = &vs->v[key];
	const enum key_type	 type = config_keys[key].type;
	struct strs		 values = { 0 };
	char			 number[32];

	if (!is_from(v, file))
		return;
	if (type == T_STRS)
		for (size_t i = count_recorded(r, key); i < v->list.n; i++)
			strs_add(&values, v->list.item[i]);
	else if (type == T_PORT) {
		(void)snprintf(number, sizeof(number), "%lld",
		    (long long)v->num);
		strs_add(&values, number);
	} else if (type == T_BOOL)
		strs_add(&values, v->truth ? "true" : "false");
	else
		strs_add(&values, str_or(v->str, ""));
	*(struct recorded_setting *)VEC_ADD(&r->settings) =
	    (struct recorded_setting){ xstrdup(file),
	    xstrdup(config_keys[key].path), values };
}

void
protections_record(struct config_record *r, const struct values *v,
    const char *file)
{
	for (size_t i = 0; i < NELEM(protections); i++)
		record_key(r, v, protections[i], file);
	for (size_t i = 0; i < NELEM(companions); i++)
		record_key(r, v, companions[i], file);
}

/* ---- restoring ---- */

/* An API without a plain port is protected by its client certificates. */
static bool
protects(const struct recorded_setting *s)
{
	const char *value = s->values.n > 0 ? str_or(s->values.item[0], "") : "";

	if (key_of(s) == KEY_PORT_HTTP)
		return strtol(value, NULL, 10) <= 0;
	return find_key(protections, NELEM(protections), s->key) != KEY_MAX &&
	    *value != '\0' && strcmp(value, "false") != 0 &&
	    strcmp(value, "allow") != 0;
}

/* Returns the file of the list whose name differs only in its extension. */
static const char *
find_renamed(const char *file, const struct strs *unread)
{
	const char	*dot = strrchr(file, '.');
	size_t		 stem;

	if (dot == NULL || access(file, F_OK) == 0 || errno != ENOENT)
		return NULL;
	stem = (size_t)(dot - file) + 1;
	for (size_t i = 0; i < unread->n; i++)
		if (strncmp(unread->item[i], file, stem) == 0 &&
		    strpbrk(unread->item[i] + stem, "./") == NULL)
			return unread->item[i];
	return NULL;
}

/* Maps each file that has lost a protection to the way in which it did. */
static void
find_lost(const struct config_record *last, const struct strs *empty,
    const struct strs *unread, struct strmap *lost)
{
	for (size_t i = 0; i < last->settings.n; i++) {
		const struct recorded_setting	*s = &last->settings.item[i];
		const char			*renamed;
		char				*cause = NULL;

		if (s->file == NULL || !protects(s))
			continue;
		if (record_lists(empty, s->file))
			cause = xstrdup("the file is empty or a directory");
		else if ((renamed = find_renamed(s->file, unread)) != NULL)
			xasprintf(&cause, "the file has become %s, which is "
			    "not read", renamed);
		if (cause != NULL)
			strmap_put(lost, s->file, cause);
		free(cause);
	}
}

/*
 * Returns the index in the last record of the setting that the key has now.  If
 * that setting is new, it returns the number of settings.
 */
static size_t
find_present(const struct config *c, const struct config_record *last,
    enum key key)
{
	const struct recorded_setting	*now = NULL, *s;
	size_t				 i;

	for (i = 0; i < c->record->settings.n; i++) {
		s = &c->record->settings.item[i];
		if (key_of(s) == key && is_from(&c->values->v[key], s->file))
			now = s;
	}
	for (i = 0; now != NULL && i < last->settings.n; i++) {
		s = &last->settings.item[i];
		if (key_of(s) == key && str_equal(s->file, now->file) &&
		    strs_equal(&s->values, &now->values))
			return i;
	}
	return last->settings.n;
}

/* Lists are joined, so only one that is new and empty replaces the lost one. */
static bool
is_replaced(const struct config *c, const struct config_record *last,
    size_t index, enum key key)
{
	size_t present;

	if (!v_set(c->values, key))
		return false;
	present = find_present(c, last, key);
	if (config_keys[key].type == T_STRS)
		return c->values->v[key].list.n == 0 &&
		    present == last->settings.n;
	return present > index;
}

static void
restore(struct config *c, const struct recorded_setting *s, enum key key,
    const char *cause, struct problems *p)
{
	const char	*earlier = strmap_get(&c->lost, s->file);
	char		*text;

	for (size_t i = 0; i < s->values.n; i++)
		values_text(c->values, key, str_or(s->values.item[i], ""),
		    s->file, p);
	if (key == KEY_VERIFY_IN_HTTPS)
		c->values->v[key].beside_rpc =
		    is_from(&c->values->v[KEY_VERIFY_IN_RPC], s->file);
	schema_copy(&recorded_setting_schema, VEC_ADD(&c->record->settings), s);
	if (earlier != NULL)
		xasprintf(&text, "%s, %s", earlier, s->key);
	else
		xasprintf(&text, "%s, so these keys keep the values that it "
		    "had set: %s", cause, s->key);
	strmap_put(&c->lost, s->file, text);
	free(text);
}

void
protections_restore(struct config *c, const struct config_record *last,
    const struct strs *empty, struct problems *p)
{
	struct strmap lost = { 0 };

	find_lost(last, empty, &c->unread, &lost);
	for (size_t i = 0; i < last->settings.n; i++) {
		const struct recorded_setting	*s = &last->settings.item[i];
		const enum key			 key = key_of(s);
		const char			*cause = strmap_get(&lost,
						    str_or(s->file, ""));

		if (cause != NULL && key != KEY_MAX &&
		    !is_replaced(c, last, i, key))
			restore(c, s, key, cause, p);
	}
	strmap_clear(&lost);
}

void
protections_explain_lost(const struct config *c, struct strs *lines)
{
	for (size_t i = 0; i < c->lost.n; i++)
		warning(lines, c->lost.item[i].key, "%s; restore the file, or "
		    "delete it to end these protections", c->lost.item[i].val);
}

/* ---- settings that are not in force ---- */

static bool
is_deny(const struct values *v, enum key key)
{
	return str_equal(v_str(v, key), "deny");
}

static bool
is_deny_alone(const struct values *v)
{
	return !v_set(v, KEY_ACL_ENABLED) && is_deny(v, KEY_ACL_DEFAULT);
}

bool
protections_deny_in_vain(const struct values *v)
{
	return v_bool(v, KEY_SERVER) && is_deny_alone(v);
}

void
protections_check_acls(struct config *c, bool validate)
{
	const struct values	*v = c->values;
	const char		*where = v_where(v, KEY_ACL_DEFAULT);

	if (protections_deny_in_vain(v))
		warning(&c->warnings, where, DENY_IN_VAIN);
	else if (validate && !v_set(v, KEY_SERVER) && is_deny_alone(v))
		warning(&c->warnings, where, "acl.default_policy is deny, but "
		    "acl.enabled is not set; a server creates no cluster from "
		    "this configuration");
}

static bool
is_stricter(const struct values *new, const struct values *old, enum key key)
{
	const bool acls = v_bool(new, KEY_ACL_ENABLED);

	if (key == KEY_SECURE || key == KEY_ACL_ENABLED)
		return v_bool(new, key);
	if (key == KEY_ACL_KEY_LIST || key == KEY_ACL_STRICT)
		return acls && v_bool(new, key);
	if (key == KEY_ACL_DOWN && str_equal(v_str(old, key), "allow"))
		return acls;
	if (key == KEY_ACL_DEFAULT || key == KEY_ACL_DOWN)
		return acls && is_deny(new, key);
	if (key == KEY_INTENTION_POLICY)
		return is_deny(new, key);
	return key == KEY_PORT_HTTP && v_num(new, key) <= 0;
}

void
protections_stricter(const struct values *new, const struct values *running,
    struct strs *keys)
{
	for (enum key key = 0; key < KEY_MAX; key++)
		if (!value_equal(&new->v[key], &running->v[key]) &&
		    is_stricter(new, running, key))
			strs_add(keys, config_keys[key].path);
}
