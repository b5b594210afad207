/*
 * kv get, put, delete, export.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/key_write.h"
#include "discoctl/lib/permission.h"

/* ---- what the commands share ---- */

/* What the answer lists; NULL: nothing. */
static const struct json *
first(const struct answer *a)
{
	return a->json != NULL ? a->json->child : NULL;
}

/* "true", or false. */
static bool
is_true(const struct answer *a)
{
	return a->len >= 4 && strncmp(a->body, "true", 4) == 0;
}

/* The one argument without the slash that keys never begin with.  NULL: said
 * that there are too many. */
static const char *
one_key(int argc, char **argv, int a)
{
	if (argc - a > 1) {
		fprintf(stderr, "Too many arguments (expected 1, got %d)\n",
		    argc - a);
		return NULL;
	}
	if (a == argc)
		return "";
	return argv[a][0] == '/' ? argv[a] + 1 : argv[a];
}

static int
missing_key(void)
{
	fprintf(stderr, "Error! Missing KEY argument\n");
	return 1;
}

/* Returns true after an error if the token could read none of the keys. */
static bool
is_hidden(struct ctl *c, const char *prefix, const struct answer *a,
    const char *what)
{
	const struct list_names	 keys = { SCOPE_SERVERS, "key",
				    prefix + strspn(prefix, "/"), true };

	return first(a) == NULL && permission_hides_all(c, &keys, a, what);
}

/* ---- get ---- */

#define NOT_LISTED	"Error! Nothing was listed"

struct get {
	bool		 base64, detailed, keys, recurse;
	const char	*separator;
};

static void
print_value(const struct json *e, bool base64)
{
	char	*value;
	size_t	 n;

	if (base64) {
		fputs(text_of(e, "Value"), stdout);
		return;
	}
	value = key_value(e, &n);
	print_bytes(value, n);
	free(value);
}

static void
print_detailed(const struct json *e, const struct get *g)
{
	const char	*session = text_of(e, "Session");

	printf("CreateIndex      %s\n", text_of(e, "CreateIndex"));
	printf("Flags            %s\n", text_of(e, "Flags"));
	printf("Key              %s\n", text_of(e, "Key"));
	printf("LockIndex        %s\n", text_of(e, "LockIndex"));
	printf("ModifyIndex      %s\n", text_of(e, "ModifyIndex"));
	printf("Session          %s\n", *session == '\0' ? "-" : session);
	if (*text_of(e, "TTL") != '\0')
		printf("TTL              %s\n", text_of(e, "TTL"));
	if (g->keys) {
		printf("\n");
		return;
	}
	printf("Value%s", *text_of(e, "Value") == '\0' ? "" : "            ");
	print_value(e, g->base64);
	printf("\n");
}

static int
get_keys(struct ctl *c, const char *key, const struct get *g)
{
	const struct json	*k;
	struct answer		 a;
	char			*path, *sep, *params;
	int			 rc;

	sep = escape(g->separator);
	xasprintf(&params, "keys=&separator=%s", sep);
	path = key_path(c, key, params);
	rc = request_bytes(c, "GET", path, NULL, 0, "querying Consul agent",
	    &a);
	free(path);
	free(params);
	free(sep);
	if (rc == -1 || is_hidden(c, key, &a, NOT_LISTED)) {
		answer_free(&a);
		return 1;
	}
	if (json_wanted(c))
		print_json_list(a.json);
	else
		for (k = first(&a); k != NULL; k = k->next)
			printf("%s\n", k->str);
	answer_free(&a);
	return 0;
}

static void
print_tree(const struct json *e, const struct get *g)
{
	for (; e != NULL; e = e->next) {
		if (g->detailed) {
			print_detailed(e, g);
			if (e->next != NULL)
				printf("\n");
			continue;
		}
		printf("%s:", text_of(e, "Key"));
		print_value(e, g->base64);
		printf("\n");
	}
}

static int
get_tree(struct ctl *c, const char *key, const struct get *g)
{
	struct answer	 a;
	char		*path = key_path(c, key, "recurse=");
	int		 rc;

	rc = request_bytes(c, "GET", path, NULL, 0, "querying Consul agent",
	    &a);
	free(path);
	if (rc == -1 || is_hidden(c, key, &a, NOT_LISTED)) {
		answer_free(&a);
		return 1;
	}
	if (json_wanted(c))
		print_json_list(a.json);
	else
		print_tree(first(&a), g);
	answer_free(&a);
	return 0;
}

static int
get_one(struct ctl *c, const char *key, const struct get *g)
{
	struct answer	 a;
	char		*path = key_path(c, key, "");
	int		 rc;

	rc = request_bytes(c, "GET", path, NULL, 0, "querying Consul agent",
	    &a);
	free(path);
	if (rc == 1)
		fprintf(stderr, "Error! No key exists at: %s\n", key);
	if (rc != 0)
		return 1;
	if (json_wanted(c))
		print_json(first(&a));
	else if (g->detailed)
		print_detailed(first(&a), g);
	else {
		print_value(first(&a), g->base64);
		printf("\n");
	}
	answer_free(&a);
	return 0;
}

int
cmd_kv_get(struct ctl *c, int argc, char **argv)
{
	struct get	 g = { .separator = "/" };
	struct opt	 own[] = {
		{ "base64", OPT_FLAG, &g.base64, NULL,
		  "Encode the value in Base64.", NULL },
		{ "detailed", OPT_FLAG, &g.detailed, NULL,
		  "Also show the indexes, flags, session and TTL.", NULL },
		{ "keys", OPT_FLAG, &g.keys, NULL,
		  "List the names of the keys with this prefix, without "
		  "values.", NULL },
		{ "recurse", OPT_FLAG, &g.recurse, NULL,
		  "Show all keys with this prefix, with their values.", NULL },
		{ "separator", OPT_STR, &g.separator, "<string>",
		  "With -keys, cut names after this string and list each "
		  "result once. Default: /.", NULL },
		{ 0 }
	};
	const char	*key;
	int		 a, rc;

	if ((a = options(c, own, argc, argv, &rc)) == -1)
		return rc;
	if ((key = one_key(argc, argv, a)) == NULL)
		return 1;
	if (*key == '\0' && !g.keys && !g.recurse)
		return missing_key();
	if (!g.keys && !g.recurse)
		return get_one(c, key, &g);
	if (g.keys && g.recurse &&
	    consul_version_has(stamp_version(), CONSUL_RECURSIVE_KEYS)) {
		g.separator = "";
		rc = g.detailed && !json_wanted(c) ? get_tree(c, key, &g) :
		    get_keys(c, key, &g);
	} else
		rc = g.keys ? get_keys(c, key, &g) : get_tree(c, key, &g);
	if (rc == 0)
		permission_warn(c, SCOPE_SERVERS, "key", key);
	return rc;
}

/* ---- put ---- */

struct put {
	bool		 base64, cas, acquire, release;
	const char	*session, *ttl;
	uint64_t	 flags, index;
};

/* 0, or what exit status: said why not. */
static int
put_check(const struct put *p, int nargs, const char *key)
{
	if (nargs < 1)
		return missing_key();
	if (nargs > 2)
		fprintf(stderr, "Error! Too many arguments (expected 1 or 2, "
		    "got %d)\n", nargs);
	else if (*key == '\0')
		return missing_key();
	else if (*key == '/')
		fprintf(stderr, "Error! Failed writing data: Invalid key. Key "
		    "must not begin with a '/': %s\n", key);
	else if ((p->acquire || p->release) && str_empty(p->session))
		fprintf(stderr, "Error! Missing -session (required with "
		    "-acquire and -release)\n");
	else
		return 0;
	return 1;
}

/* The value, for the caller to free; NULL: said why there is none. */
static char *
put_value(const struct put *p, const char *arg, size_t *len)
{
	char	*text = data_of(arg, len, "Error!");
	uint8_t	*value;
	size_t	 max;
	int	 n;

	if (text == NULL || !p->base64)
		return text;
	max = *len / 4 * 3 + 1;
	value = xmalloc(max);
	if ((n = base64_decode(text, value, max)) == -1) {
		fprintf(stderr, "Error! Cannot base 64 decode data: illegal "
		    "base64 data at input byte %zu\n", base64_bad_at(text));
		free(value);
		free(text);
		return NULL;
	}
	free(text);
	*len = (size_t)n;
	return (char *)value;
}

static char *
put_params(const struct put *p)
{
	struct wbuf	 b;
	char		*s;

	wb_init(&b, 0);
	if (p->acquire || p->release) {
		s = escape(p->session);
		wb_printf(&b, "%s=%s&", p->acquire ? "acquire" : "release", s);
		free(s);
	}
	if (p->cas)
		wb_printf(&b, "cas=%llu&", (unsigned long long)p->index);
	if (p->flags != 0)
		wb_printf(&b, "flags=%llu&", (unsigned long long)p->flags);
	if (b.len > 0)
		b.len--;
	return wb_detach_str(&b);
}

static int
put_send(struct ctl *c, const struct put *p, const char *key,
    const char *value, size_t len)
{
	struct answer	 a;
	char		*params = put_params(p), *what;
	struct key_write w = { key, params, p->ttl, value, len };
	int		 rc;

	if (p->cas)
		xasprintf(&what, "Error! Did not write to %s", key);
	else
		what = xstrdup("Error! Failed writing data");
	rc = send_key_write(c, &w, what, &a);
	free(what);
	free(params);
	if (rc != 0)
		return 1;
	rc = 1;
	if (is_true(&a)) {
		printf("%s: %s\n", p->acquire ? "Success! Lock acquired on" :
		    p->release ? "Success! Lock released on" :
		    "Success! Data written to", key);
		rc = 0;
	} else if (p->cas)
		fprintf(stderr, "Error! Did not write to %s: CAS failed\n",
		    key);
	else
		fprintf(stderr, "Error! Did not %s lock\n",
		    p->acquire ? "acquire" : "release");
	answer_free(&a);
	return rc;
}

int
cmd_kv_put(struct ctl *c, int argc, char **argv)
{
	struct put	 p = { 0 };
	struct opt	 own[] = {
		{ "acquire", OPT_FLAG, &p.acquire, NULL,
		  "Lock the key with the session given by -session.", NULL },
		{ "base64", OPT_FLAG, &p.base64, NULL,
		  "Decode the data from Base64.", NULL },
		{ "cas", OPT_FLAG, &p.cas, NULL,
		  "Write only if the key's ModifyIndex equals -modify-index.",
		  NULL },
		{ "flags", OPT_UINT, &p.flags, "<uint>",
		  "Store this number with the value, for the application's own "
		  "use.", NULL },
		{ "modify-index", OPT_UINT, &p.index, "<uint>",
		  "Expected ModifyIndex, for -cas. With 0, the key must not "
		  "exist yet.", NULL },
		{ "release", OPT_FLAG, &p.release, NULL,
		  "Unlock the key, which the session given by -session must "
		  "hold.", NULL },
		{ "session", OPT_STR, &p.session, "<id>",
		  "Session ID, for -acquire and -release.", NULL },
		{ "ttl", OPT_STR, &p.ttl, "<duration>",
		  "Delete the key after this time, from 1s to 24h, unless it "
		  "is written again.", NULL },
		{ 0 }
	};
	char		*value;
	size_t		 len = 0;
	int		 a, rc;

	if ((a = options_data(c, own, 2, argc, argv, &rc)) == -1)
		return rc;
	if ((rc = put_check(&p, argc - a, a < argc ? argv[a] : "")) != 0)
		return rc;
	if (p.cas)
		p.acquire = p.release = false;	/* one of them, as in Consul */
	value = put_value(&p, a + 1 < argc ? argv[a + 1] : "", &len);
	if (value == NULL)
		return 1;
	rc = put_send(c, &p, argv[a], value, len);
	free(value);
	return rc;
}

/* ---- delete ---- */

/* 0, or 1: said why not. */
static int
delete_check(bool cas, bool recurse, uint64_t index, const char *key)
{
	if (*key == '\0' && !recurse)
		return missing_key();
	if (cas && index == 0)
		fprintf(stderr, "Must specify -modify-index with -cas!\n");
	else if (!cas && index != 0)
		fprintf(stderr, "Cannot specify -modify-index without "
		    "-cas!\n");
	else if (cas && recurse)
		fprintf(stderr, "Cannot specify both -cas and -recurse!\n");
	else
		return 0;
	return 1;
}

int
cmd_kv_delete(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	bool		 cas = false, recurse = false;
	uint64_t	 index = 0;
	struct opt	 own[] = {
		{ "cas", OPT_FLAG, &cas, NULL,
		  "Delete only if the key's ModifyIndex equals -modify-index.",
		  NULL },
		{ "modify-index", OPT_UINT, &index, "<uint>",
		  "Expected ModifyIndex, for -cas.", NULL },
		{ "recurse", OPT_FLAG, &recurse, NULL,
		  "Delete all keys with this prefix.", NULL },
		{ 0 }
	};
	const char	*key;
	char		*params, *path, *what;
	int		 a, rc;

	if ((a = options(c, own, argc, argv, &rc)) == -1)
		return rc;
	if ((key = one_key(argc, argv, a)) == NULL ||
	    delete_check(cas, recurse, index, key) != 0)
		return 1;
	if (cas)
		xasprintf(&params, "cas=%llu", (unsigned long long)index);
	else
		params = xstrdup(recurse ? "recurse=" : "");
	path = key_path(c, key, params);
	xasprintf(&what, "%s %s", recurse ? "Error! Did not delete prefix" :
	    cas ? "Error! Did not delete key" : "Error deleting key", key);
	rc = request_bytes(c, "DELETE", path, NULL, 0, what, &ans);
	free(what);
	free(path);
	free(params);
	if (rc != 0)
		return 1;
	rc = !is_true(&ans);
	answer_free(&ans);
	if (rc != 0)
		fprintf(stderr, "Error! Did not delete key %s: CAS failed\n",
		    key);
	else
		printf("Success! Deleted %s: %s\n", recurse ?
		    "keys with prefix" : "key", key);
	return rc;
}

/* ---- export ---- */

/* A text in quotes. */
static void
print_quoted(const char *s)
{
	struct jw	*jw = jw_new(false);
	const char	*text;
	size_t		 len;

	jw_str(jw, s);
	text = jw_text(jw, &len);
	fwrite(text, 1, len, stdout);
	jw_free(jw);
}

int
cmd_kv_export(struct ctl *c, int argc, char **argv)
{
	const struct json	*e;
	struct answer		 ans;
	const char		*key;
	char			*path;
	int			 a, rc;

	if ((a = options(c, NULL, argc, argv, &rc)) == -1)
		return rc;
	if ((key = one_key(argc, argv, a)) == NULL)
		return 1;
	path = key_path(c, key, "recurse=");
	rc = request_bytes(c, "GET", path, NULL, 0, "querying Consul agent",
	    &ans);
	free(path);
	if (rc == -1 ||
	    is_hidden(c, key, &ans, "Error! Nothing was exported")) {
		answer_free(&ans);
		return 1;
	}
	if (ans.acls == ACLS_ON)
		permission_warn_backup(c, "key", key + strspn(key, "/"));
	e = first(&ans);
	printf("[%s", e == NULL ? "" : "\n");
	for (; e != NULL; e = e->next) {
		printf("\t{\n\t\t\"key\": ");
		print_quoted(text_of(e, "Key"));
		printf(",\n\t\t\"flags\": %s,\n\t\t\"value\": \"%s\"",
		    text_of(e, "Flags"), text_of(e, "Value"));
		if (*text_of(e, "TTL") != '\0') {
			printf(",\n\t\t\"ttl\": ");
			print_quoted(text_of(e, "TTL"));
		}
		printf("\n\t}%s\n", e->next != NULL ? "," : "");
	}
	printf("]\n");
	answer_free(&ans);
	return 0;
}
