/*
 * Keys of registrations over HTTP, put right for the schema before it decodes
 * them.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/v1/agent_register_keys.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/entries/config_names.h"
#include "common/schema/walk.h"
#include "common/types/rpc.h"

/* In whatever case.  Keys are compared with many names: most differ at once. */
static bool
is_key(const char *key, const char *name)
{
	return ((key[0] ^ name[0]) & ~('a' ^ 'A')) == 0 &&
	    strcasecmp(key, name) == 0;
}

static struct json *
member(const struct json *object, const char *key)
{
	struct json	*k = object->type == JSON_OBJECT ? object->child :
			    NULL;

	while (k != NULL && strcasecmp(k->key, key) != 0)
		k = k->next;
	return k;
}

static bool
in_files_only(const char *key)
{
	static const char *const	 names[] = {
		"alias_node", "alias_service", "check_id",
		"failures_before_critical", "failures_before_warning",
		"output_max_size", "success_before_passing"
	};
	size_t				 i;

	for (i = 0; i < NELEM(names); i++)
		if (is_key(key, names[i]))
			return true;
	return false;
}

static bool
is_duration(const char *key)
{
	static const char *const	 names[] = {
		"Interval", "Timeout", "TTL", "DeregisterCriticalServiceAfter",
		"deregister_critical_service_after"
	};
	size_t				 i;

	for (i = 0; i < NELEM(names); i++)
		if (is_key(key, names[i]))
			return true;
	return false;
}

/*
 * Makes an integer of any number, and null of anything that is neither number
 * nor text: Consul takes both as durations of checks.  An empty string, which
 * the API returns for a check without that duration, becomes null too.  An empty
 * TTL stays an error, because the service would be registered without its check.
 */
static void
mend_duration(struct json *k)
{
	char	text[32];
	double	v;

	if (k->type == JSON_NUMBER) {
		v = strtod(k->str, NULL);
		if (strspn(k->str, "-0123456789") == strlen(k->str) &&
		    v > -0x1p63 && v < 0x1p63)
			return;
		(void)snprintf(text, sizeof(text), "%lld", v > -0x1p63 &&
		    v < 0x1p63 ? (long long)v : LLONG_MIN);	/* as in Go */
		json_set_str(k, text);
	} else if (k->type != JSON_STRING ||
	    (k->len == 0 && !is_key(k->key, "TTL"))) {
		json_free(k->child);
		k->child = k->last = NULL;
		k->type = JSON_NULL;
	}
}

/* Returns the name of the threshold that a key spells in any style, or NULL. */
static const char *
threshold_name(const struct json *k)
{
	static const char *const	 names[] = {
		"FailuresBeforeCritical", "FailuresBeforeWarning",
		"SuccessBeforePassing"
	};

	for (size_t i = 0; i < NELEM(names); i++)
		if (config_key_is(k->key, names[i]))
			return names[i];
	return NULL;
}

static bool
is_threshold(const struct json *k, const char *in)
{
	(void)in;
	return threshold_name(k) != NULL;
}

/* Consul accepts a threshold below 0, which is reached at once. */
static void
mend_threshold(struct json *k)
{
	if (is_threshold(k, NULL) && k->type == JSON_NUMBER && k->str[0] == '-')
		json_set_str(k, "0");
}

/* Is this a token?  A check in a service has none: the service has. */
static bool
is_token(const struct json *k)
{
	return strcasecmp(k->key, "Token") == 0 &&
	    (k->type != JSON_STRING || k->len > 0);
}

static const char *
check_keys(struct json *check, const char *not_its_id)
{
	struct json	*k;

	if (check->type != JSON_OBJECT)
		return NULL;
	for (k = check->child; k != NULL; k = k->next) {
		if (strcasecmp(k->key, not_its_id) == 0 ||
		    in_files_only(k->key))
			return k->key;
		if (is_duration(k->key))
			mend_duration(k);
		mend_threshold(k);
		if (strcasecmp(k->key, "script_args") == 0)
			json_set_key(k, "ScriptArgs");
	}
	return NULL;
}

static void
drop(struct json *object, const char *in,
    bool (*is)(const struct json *, const char *))
{
	struct json	**at = &object->child, *k;

	if (object->type != JSON_OBJECT)
		return;
	object->last = NULL;
	while ((k = *at) != NULL) {
		if (is(k, in)) {
			*at = k->next;
			k->next = NULL;
			json_free(k);
			continue;
		}
		object->last = k;
		at = &k->next;
	}
}

/* Fields that Consul sets itself when it exposes checks through a proxy. */
static bool
is_proxied(const struct json *k, const char *in)
{
	(void)in;
	return (k->type == JSON_STRING || k->type == JSON_NULL) &&
	    (strcasecmp(k->key, "ProxyHTTP") == 0 ||
	    strcasecmp(k->key, "ProxyGRPC") == 0);
}

const char *
spelling_check(struct json *check)
{
	return check_keys(check, "CheckID");
}

static const char *
check_in_service(struct json *check)
{
	const struct json	*k;

	if (check->type != JSON_OBJECT)
		return NULL;
	drop(check, NULL, is_proxied);
	for (k = check->child; k != NULL; k = k->next)
		if (is_token(k))
			return k->key;
	return check_keys(check, "ID");
}

const char *
spelling_service(struct json *service)
{
	struct json	*k, *c;
	const char	*bad = NULL;

	if (service->type != JSON_OBJECT)
		return NULL;
	for (k = service->child; k != NULL && bad == NULL; k = k->next) {
		if (strcasecmp(k->key, "check") == 0)
			bad = check_in_service(k);
		if (strcasecmp(k->key, "checks") != 0 ||
		    k->type != JSON_ARRAY)
			continue;
		for (c = k->child; c != NULL && bad == NULL; c = c->next)
			bad = check_in_service(c);
	}
	return bad;
}

/* ---- keys that Consul 1.8 does not know ---- */

/* Does a key of newer versions have the value that is true here anyway? */
static bool
means_nothing(const struct json *v)
{
	if (v->type == JSON_NUMBER)
		return strcmp(v->str, "0") == 0;
	return v->type == JSON_NULL || (v->type == JSON_ARRAY &&
	    v->child == NULL) || (v->type == JSON_STRING &&
	    (v->len == 0 || strcasecmp(v->str, "default") == 0));
}

/* Is this a key that Consul 1.8 does not know, and safe to drop?  in: the key
 * of the object that has it. */
static bool
is_newer(const struct json *k, const char *in)
{
	static const struct { const char *key, *in; bool if_empty; } newer[] = {
		{ "ExposedPort", NULL, true },
		{ "MutualTLSMode", "Proxy", false },
		{ "OSService", NULL, true },
		{ "Partition", NULL, true },
		{ "Peer", NULL, true },
		{ "PeerMeta", "Connect", false },
		{ "PeerName", NULL, true },
		{ "Ports", NULL, true },
		{ "SamenessGroup", NULL, true },
		{ "SessionName", NULL, true },
		{ "Targets", "Failover", true },
	};
	size_t	i;

	for (i = 0; i < NELEM(newer); i++)
		if (is_key(k->key, newer[i].key) &&
		    (newer[i].in == NULL || (in != NULL &&
		    strcasecmp(in, newer[i].in) == 0)))
			return !newer[i].if_empty || means_nothing(k);
	return false;
}

/* In the catalog, Consul ignores unknown keys of a check's definition. */
static bool
is_unknown(const struct json *k, const char *in)
{
	const struct schema	*s = &check_definition_schema;
	size_t			 i;

	/* That includes thresholds, so a malformed one was never an error. */
	if (is_threshold(k, in) && (k->type != JSON_NUMBER || k->len > 9 ||
	    strspn(k->str, "0123456789") != k->len))
		return true;
	for (i = 0; i < s->nfields; i++)
		if (s->fields[i].len > 0 && is_key(k->key, s->fields[i].name))
			return false;
	return true;
}

/* Can its value have such keys?  Elsewhere users choose the names. */
static bool
goes_on(const char *key)
{
	static const char *const	 keys[] = {
		"Check", "Checks", "Connect", "Definition", "Failover", "KV",
		"Node", "Proxy", "Service", "SidecarService", "sidecar_service"
	};
	size_t				 i;

	for (i = 0; i < NELEM(keys); i++)
		if (is_key(key, keys[i]))
			return true;
	return false;
}

/*
 * A catalog check may have its thresholds where an agent's check has them, and
 * may spell them as a file does.
 */
static void
move_thresholds(struct json *check)
{
	struct json	*definition = member(check, "Definition"), *k, *copy;

	if (definition == NULL || definition->type != JSON_OBJECT)
		return;
	for (k = check->child; k != NULL; k = k->next) {
		if (!is_threshold(k, NULL) || k->type != JSON_NUMBER)
			continue;
		copy = json_new(JSON_NUMBER, k->key, strlen(k->key), k->str,
		    k->len);
		copy->next = definition->child;
		definition->child = copy;
		if (definition->last == NULL)
			definition->last = copy;
	}
	drop(check, NULL, is_threshold);
	for (k = definition->child; k != NULL; k = k->next)
		if (is_threshold(k, NULL))
			json_set_key(k, threshold_name(k));
}

static void
newer_below(struct json *tree, const char *in)
{
	struct json	*k;

	move_thresholds(tree);
	drop(tree, in, in != NULL && strcasecmp(in, "Definition") == 0 ?
	    is_unknown : is_newer);
	if (tree->type != JSON_OBJECT && tree->type != JSON_ARRAY)
		return;
	for (k = tree->child; k != NULL; k = k->next)
		if (in != NULL && strcasecmp(in, "Definition") == 0 &&
		    tree->type == JSON_OBJECT && is_duration(k->key))
			mend_duration(k);
		else if (tree->type == JSON_ARRAY)
			newer_below(k, in);
		else if (k->child != NULL && goes_on(k->key))
			newer_below(k, k->key);
}

void
spelling_newer(struct json *tree)
{
	newer_below(tree, NULL);
}

/* Deregistration does not need the address: the name says which node it is. */
static bool
is_address(const struct json *k, const char *in)
{
	(void)in;
	return strcasecmp(k->key, "Address") == 0 &&
	    (k->type == JSON_STRING || k->type == JSON_NULL);
}

void
spelling_deregister(struct json *tree)
{
	spelling_newer(tree);
	drop(tree, NULL, is_address);
}

static bool
is_timestamp(const struct json *k, const char *in)
{
	(void)in;
	return k->type == JSON_STRING &&
	    (is_key(k->key, "CreatedAt") || is_key(k->key, "UpdatedAt"));
}

void
spelling_intention(struct json *tree)
{
	drop(tree, NULL, is_timestamp);
}

static bool
is_positive_duration(const struct json *k)
{
	int64_t	ns;

	if (k != NULL && k->type == JSON_NUMBER)
		return strtod(k->str, NULL) > 0;
	return k != NULL && k->type == JSON_STRING &&
	    dur_parse(k->str, &ns) == 0 && ns > 0;
}

static bool
is_named(const struct json *k, const char *name)
{
	return is_key(k->key, name);
}

/* Renames a duration's alias, unless the duration has a value of its own. */
static void
rename_duration(struct json *definition, const char *alias, const char *name)
{
	struct json	*k = member(definition, alias);

	if (!is_positive_duration(k) ||
	    is_positive_duration(member(definition, name)))
		return;
	drop(definition, name, is_named);
	json_set_key(k, name);
}

void
spelling_txn(struct json *ops)
{
	struct json	*op, *k;

	for (op = ops->child; op != NULL; op = op->next) {
		if ((k = member(op, "Check")) == NULL ||
		    (k = member(k, "Check")) == NULL ||
		    (k = member(k, "Definition")) == NULL)
			continue;
		rename_duration(k, "IntervalDuration", "Interval");
		rename_duration(k, "TimeoutDuration", "Timeout");
		rename_duration(k, "DeregisterCriticalServiceAfterDuration",
		    "DeregisterCriticalServiceAfter");
	}
	spelling_newer(ops);
}
