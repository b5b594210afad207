/*
 * The syntax of cloud auto-join queries, and the keys of each provider.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/go_string.h"
#include "common/join/cloud_query.h"
#include "common/join/join_exec.h"

#define BLANKS		" \t\r\n"
#define NAME_CHARS	"abcdefghijklmnopqrstuvwxyz0123456789_"
#define NAME_LEN_MAX	32
#define EXEC_ADVICE	"use a program that prints the addresses, \"" \
			JOIN_EXEC "/path arguments\", or a DNS name"

/* The lists in these tables are words with a space between them. */
static const struct provider {
	const char	*name;
	const char	*keys;
	const char	*needs[2];	/* all keys of one of these lists */
	const char	*variables;	/* prefixes of their names */
} providers[] = {
	[CLOUD_AWS] = { "aws", "region tag_key tag_value addr_type "
	    "access_key_id secret_access_key session_token service endpoint",
	    { "tag_key tag_value" }, "AWS_ ECS_CONTAINER_METADATA_ HOME=" },
	[CLOUD_AZURE] = { "azure", "subscription_id tenant_id client_id "
	    "secret_access_key tag_name tag_value resource_group vm_scale_set",
	    { "tag_name tag_value", "resource_group vm_scale_set" },
	    "ARM_ AZURE_" },
	[CLOUD_DIGITALOCEAN] = { "digitalocean", "api_token tag_name region",
	    { "api_token" }, "" },
	[CLOUD_GCE] = { "gce", "project_name zone_pattern tag_value label_key "
	    "label_value credentials_file",
	    { "tag_value", "label_key label_value" },
	    "GOOGLE_ GCE_METADATA_HOST= HOME=" },
	[CLOUD_K8S] = { "k8s", "kubeconfig namespace label_selector "
	    "field_selector host_network", { "" }, "KUBERNETES_ HOME=" },
	[CLOUD_LINODE] = { "linode", "api_token tag_name region address_type",
	    { "" }, "LINODE_" },
	[CLOUD_SRV] = { "srv", "service domain proto", { "service domain" },
	    "" }
};

static const char secret_keys[] =
    "access_key_id api_token secret_access_key session_token";
static const char common_variables[] = "DISCO_CLOUD_ SSL_CERT_DIR= "
    "SSL_CERT_FILE= https_proxy= HTTPS_PROXY= no_proxy= NO_PROXY=";

/* Another value of these keys is ignored, so that the default applies. */
static const struct {
	const char	*key, *values;
} choices[] = {
	{ "addr_type", "private_v4 public_v4 public_v6" },
	{ "address_type", "private_v4 public_v4 vpc_v4 public_v6 private_v6" },
	{ "host_network", "false true False True FALSE TRUE f t F T 0 1" }
};

/* The position of one key=value in an entry, including any quotes. */
struct pair {
	const char	*key, *value;
	size_t		 key_len, value_len;
};

/* Returns true if a word of the list is the text, or is a prefix of it. */
static bool
list_matches(const char *list, const char *text, bool prefix)
{
	size_t	n;

	for (; *list != '\0'; list += n + (list[n] == ' ')) {
		n = strcspn(list, " ");
		if (strncmp(list, text, n) == 0 && (prefix || text[n] == '\0'))
			return true;
	}
	return false;
}

/* A message quotes only what looks like a name, and so is no stray secret. */
static bool
is_quotable(const char *text)
{
	size_t	n = strspn(text, NAME_CHARS);

	return n > 0 && n <= NAME_LEN_MAX && text[n] == '\0';
}

/* Returns the length of a key or value, or 0 if there is no valid one. */
static size_t
word_length(const char *p)
{
	size_t	n;

	if (*p != '"')
		return strcspn(p, BLANKS "=");
	for (n = 1; p[n] != '"'; n++) {
		if (p[n] == '\\')
			n++;
		if (p[n] == '\0')
			return 0;
	}
	return n + 1;
}

/* Returns a string that the caller frees, or NULL for an invalid escape. */
static char *
word_text(const char *p, size_t n)
{
	return *p == '"' ? go_unquote(p + 1, n - 2, '"') : xstrndup(p, n);
}

/* Reads a pair and advances *at past it.  Returns NULL, or what is wrong. */
static const char *
pair_read(const char **at, struct pair *pair)
{
	const char	*p = *at;

	pair->key = p;
	pair->key_len = word_length(p);
	p += pair->key_len;
	p += strspn(p, BLANKS);
	if (pair->key_len == 0 || *p != '=')
		return "does not have the form key=value";
	p += 1 + strspn(p + 1, BLANKS);
	pair->value = p;
	if ((pair->value_len = word_length(p)) == 0)
		return *p == '"' ? "has an unclosed quote" : "has no value";
	p += pair->value_len;
	if (*p != '\0' && strchr(BLANKS, *p) == NULL)
		return "needs double quotes around its whole value";
	*at = p + strspn(p, BLANKS);
	return NULL;
}

static const char *
pair_store(const struct pair *pair, struct strmap *pairs)
{
	char		*key = word_text(pair->key, pair->key_len);
	char		*value = word_text(pair->value, pair->value_len);
	const char	*wrong = NULL;

	if (key == NULL || value == NULL)
		wrong = "has an invalid escape";
	else if (strmap_get(pairs, key) != NULL)
		wrong = "repeats a key";
	else
		strmap_put(pairs, key, value);
	free(key);
	free(value);
	return wrong;
}

static char *
pairs_read(const char *entry, struct strmap *pairs)
{
	struct pair	 pair;
	const char	*p = entry + strspn(entry, BLANKS), *wrong;
	char		*error = NULL;

	if (strlen(entry) > CLOUD_QUERY_MAX)
		xasprintf(&error, "the query is longer than %d bytes",
		    CLOUD_QUERY_MAX);
	while (error == NULL && *p != '\0')
		if ((wrong = pair_read(&p, &pair)) != NULL ||
		    (wrong = pair_store(&pair, pairs)) != NULL)
			xasprintf(&error, "pair %zu of the query %s",
			    pairs->n + 1, wrong);
	return error;
}

/* Stores a value in the query, or warns that it is ignored. */
static void
take_value(struct cloud_query *q, const char *key, const char *value)
{
	const struct provider	*p = &providers[q->provider];
	char			*warning = NULL;
	size_t			 i;

	if (strcmp(key, "provider") != 0 && !list_matches(p->keys, key, false))
		xasprintf(&warning, "provider=%s: the unknown key \"%s\" is "
		    "ignored; the keys are: %s", p->name,
		    is_quotable(key) ? key : "...", p->keys);
	for (i = 0; warning == NULL && i < NELEM(choices); i++)
		if (strcmp(key, choices[i].key) == 0 && *value != '\0' &&
		    !list_matches(choices[i].values, value, false))
			xasprintf(&warning, "provider=%s: the value of %s is "
			    "ignored; use one of: %s", p->name, key,
			    choices[i].values);
	if (warning != NULL)
		strs_add(&q->warnings, warning);
	else if (*value != '\0')
		strmap_put(&q->values, key, value);
	free(warning);
}

/* Returns true if the query has every key of the list. */
static bool
has_keys(const struct cloud_query *q, const char *list)
{
	size_t	i, missing;

	if (list == NULL)
		return false;
	missing = *list != '\0';
	for (i = 0; list[i] != '\0'; i++)
		missing += list[i] == ' ';
	for (i = 0; i < q->values.n; i++)
		missing -= list_matches(list, q->values.item[i].key, false);
	return missing == 0;
}

/* Returns an error that the caller frees.  The name is NULL if there is none. */
static char *
unknown_provider(const char *name)
{
	struct wbuf	w;
	size_t		i;

	wb_init(&w, 0);
	if (name == NULL)
		wb_str(&w, "the query has no key \"provider\"");
	else if (is_quotable(name))
		wb_printf(&w, "provider=%s is not supported", name);
	else
		wb_str(&w, "the provider is not supported");
	wb_str(&w, "; " EXEC_ADVICE "; the providers are:");
	for (i = 0; i < NELEM(providers); i++)
		wb_printf(&w, " %s", providers[i].name);
	return wb_detach_str(&w);
}

static char *
take_pairs(struct cloud_query *q, const struct strmap *pairs)
{
	const struct provider	*p = providers;
	const char		*name = strmap_get(pairs, "provider");
	const char		*service = strmap_get(pairs, "service");
	char			*error = NULL;
	size_t			 i;

	while (p < providers + NELEM(providers) &&
	    strcmp(p->name, str_or(name, "")) != 0)
		p++;
	if (p == providers + NELEM(providers))
		return unknown_provider(name);
	q->provider = (enum cloud_provider)(p - providers);
	if (q->provider == CLOUD_AWS && strcmp(str_or(service, ""), "ecs") == 0)
		return xstrdup("provider=aws service=ecs is not supported; "
		    EXEC_ADVICE);
	for (i = 0; i < pairs->n; i++)
		take_value(q, pairs->item[i].key, pairs->item[i].val);
	if (q->provider == CLOUD_AWS && has_keys(q, "access_key_id") !=
	    has_keys(q, "secret_access_key"))
		strs_add(&q->warnings, "provider=aws: access_key_id and "
		    "secret_access_key are ignored unless both are set");
	if (!has_keys(q, p->needs[0]) && !has_keys(q, p->needs[1]))
		xasprintf(&error, "provider=%s needs these keys: %s%s%s",
		    p->name, p->needs[0], p->needs[1] == NULL ? "" :
		    "; or these: ", str_or(p->needs[1], ""));
	return error;
}

char *
cloud_query_parse(const char *entry, struct cloud_query *q)
{
	struct strmap	 pairs = { 0 };
	char		*error;

	memset(q, 0, sizeof(*q));
	if ((error = pairs_read(entry, &pairs)) == NULL)
		error = take_pairs(q, &pairs);
	strmap_clear(&pairs);
	return error;
}

void
cloud_query_clear(struct cloud_query *q)
{
	strmap_clear(&q->values);
	strs_clear(&q->warnings);
}

bool
cloud_is_query(const char *entry)
{
	if (join_is_exec(entry))
		return false;
	/* No address has a "=", so a misspelt query is hidden like a valid one. */
	return strstr(entry, CLOUD_QUERY_KEY) != NULL ||
	    entry[strcspn(entry, "={")] == '=';
}

bool
cloud_key_is_secret(const char *key)
{
	size_t	i;

	for (i = 0; i < NELEM(providers); i++)
		if (list_matches(providers[i].keys, key, false))
			return list_matches(secret_keys, key, false);
	return strcmp(key, "provider") != 0;
}

void
cloud_query_mask(char *entry)
{
	struct pair	 pair;
	const char	*p = entry + strspn(entry, BLANKS);
	char		*key;

	if (!cloud_is_query(entry))
		return;
	while (*p != '\0' && pair_read(&p, &pair) == NULL) {
		key = word_text(pair.key, pair.key_len);
		if (key == NULL || cloud_key_is_secret(key))
			memset(entry + (pair.value - entry), 'x',
			    pair.value_len);
		free(key);
	}
	/* After a syntax error, any part of the rest could be a secret. */
	memset(entry + (p - entry), 'x', strlen(p));
	if (!cloud_is_query(entry))
		memset(entry, 'x', strlen(entry));
}

bool
cloud_uses_variable(enum cloud_provider provider, const char *variable)
{
	return list_matches(common_variables, variable, true) ||
	    list_matches(providers[provider].variables, variable, true);
}
