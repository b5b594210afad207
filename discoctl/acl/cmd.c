/*
 * acl bootstrap, set-agent-token, and what is the same for tokens, policies,
 * roles, auth methods and binding rules: read, list, delete.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

/* Returns a JSON object with one string, which the caller frees. */
static char *
body_of(const char *key, const char *value)
{
	struct jw	*w = jw_new(false);
	char		*text;

	jw_obj(w);
	jw_key(w, key);
	jw_str(w, value);
	jw_end_obj(w);
	text = xstrdup(jw_text(w, NULL));
	jw_free(w);
	return text;
}

/* ---- bootstrap ---- */

/* Returns the secret in a file or on standard input, or NULL after an error. */
static char *
read_secret(const char *file)
{
	char	*arg, *text, *secret;
	size_t	 len, skip;

	xasprintf(&arg, "%s%s", strcmp(file, "-") == 0 ? "" : "@", file);
	text = text_of_argument(arg, &len, "Error reading the secret:");
	free(arg);
	if (text == NULL)
		return NULL;
	skip = strspn(text, " \t\r\n");
	while (len > skip && isspace((unsigned char)text[len - 1]))
		len--;
	secret = xstrndup(text + skip, len - skip);
	free(text);
	if (uuid_valid(secret))
		return secret;
	fprintf(stderr, "Error reading the secret: %s must contain one UUID\n",
	    file);
	free(secret);
	return NULL;
}

/* secret is NULL for a random one. */
static int
bootstrap(struct ctl *c, const char *secret, const struct acl_view *view)
{
	struct answer	 ans;
	char		*path = acl_path(c, "bootstrap", "", NULL);
	char		*body = secret == NULL ? NULL :
			    body_of("BootstrapSecret", secret);
	int		 rc;

	rc = request(c, "PUT", path, body, "Failed ACL bootstrapping", &ans);
	free(body);
	free(path);
	if (rc == -1)
		return 1;
	acl_show(&acl_token_kind, view, ans.json);
	if (secret != NULL &&
	    strcmp(secret, text_of(ans.json, "SecretID")) != 0) {
		fprintf(stderr, "Error: the agent or the leader is too old to "
		    "use the given secret. Keep the token above: it is the "
		    "only management token.\n");
		rc = 1;
	}
	answer_free(&ans);
	return rc;
}

int
cmd_acl_bootstrap(struct ctl *c, int argc, char **argv)
{
	struct acl_view	 view = { .ctl = c };
	const struct opt opts[] = { ACL_META_OPTION(view), { 0 } };
	char		*secret = NULL;
	int		 rc, first;

	if ((first = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc - first > 1) {
		fprintf(stderr, "Too many arguments (expected 0 or 1, got "
		    "%d)\n", argc - first);
		return 1;
	}
	if (first < argc && (secret = read_secret(argv[first])) == NULL)
		return 1;
	rc = bootstrap(c, secret, &view);
	free(secret);
	return rc;
}

/* ---- read, list, delete ---- */

/* Options that say which one; *list has room for them and an end. */
struct which {
	const char	*id, *name;
	bool		 self, expanded;
};

static struct opt *
which_options(const struct acl_kind *k, struct which *w, struct opt *o)
{
	if (k->by_id)
		*o++ = (struct opt){ "id", OPT_STR, &w->id, "<string>",
		    k == &acl_token_kind ?
		    "Accessor ID of the token, or a prefix of it." :
		    "Select by ID or ID prefix.", NULL };
	if (k == &acl_token_kind)
		*o++ = (struct opt)ACL_ACCESSOR_OPTION(w->id);
	if (k->by_name)
		*o++ = (struct opt){ "name", OPT_STR, &w->name, "<string>",
		    "Select by name.", NULL };
	return o;
}

static bool
is_given(const struct which *w, const char *otherwise)
{
	if (w->self || !str_empty(w->id) || !str_empty(w->name))
		return true;
	fprintf(stderr, "%s\n", otherwise);
	return false;
}

static int
read_one(struct ctl *c, const struct acl_kind *k, const struct which *w,
    struct answer *ans)
{
	char	*id = NULL, *what;
	int	 rc;

	if (w->self)
		return w->expanded ? acl_read_expanded(c, "self", ans) :
		    acl_read(c, k, "self", NULL, "reading token", ans);
	/* Policies are looked for by name in the list, as Consul does. */
	if ((!str_empty(w->id) || k == &acl_policy_kind) &&
	    (id = acl_id_given(c, k, w->id, w->name)) == NULL)
		return -1;
	xasprintf(&what, "Error reading %s \"%s\"", k->name,
	    id != NULL ? id : w->name);
	rc = w->expanded ? acl_read_expanded(c, id, ans) :
	    acl_read(c, k, id, w->name, what, ans);
	free(what);
	free(id);
	return rc;
}

int
cmd_acl_read(struct ctl *c, int argc, char **argv)
{
	const struct acl_kind	*k = acl_kind_of(c);
	struct acl_view		 view = { .ctl = c };
	struct which		 w = { 0 };
	struct opt		 opts[6] = { ACL_META_OPTION(view) }, *o;
	struct answer		 ans;
	int			 rc;

	o = which_options(k, &w, opts + 1);
	if (k == &acl_token_kind) {
		*o++ = (struct opt){ "self", OPT_FLAG, &w.self, NULL,
		    "Show the token that this command is run with.", NULL };
		*o = (struct opt){ "expanded", OPT_FLAG, &w.expanded, NULL,
		    "Also show its roles and the rules of its policies.",
		    NULL };
	}
	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (!is_given(&w, k->none) || read_one(c, k, &w, &ans) == -1)
		return 1;
	acl_show(k, &view, ans.json);
	answer_free(&ans);
	return 0;
}

int
cmd_acl_delete(struct ctl *c, int argc, char **argv)
{
	const struct acl_kind	*k = acl_kind_of(c);
	struct which		 w = { 0 };
	struct opt		 opts[3] = { 0 };
	struct answer		 ans;
	char			*id, *what, *path;
	int			 rc;

	which_options(k, &w, opts);
	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (!is_given(&w, k->none_delete))
		return 1;
	id = k->by_id ? acl_id_given(c, k, w.id, w.name) : xstrdup(w.name);
	if (id == NULL)
		return 1;
	xasprintf(&what, "Error deleting %s \"%s\"", k->name, id);
	path = acl_path(c, k->word, "", id);
	rc = request(c, "DELETE", path, NULL, what, &ans);
	free(path);
	free(what);
	if (rc == 0) {
		printf("%c%s \"%s\" deleted successfully\n",
		    toupper((unsigned char)k->name[0]), k->name + 1, id);
		answer_free(&ans);
	}
	free(id);
	return rc == 0 ? 0 : 1;
}

int
cmd_acl_list(struct ctl *c, int argc, char **argv)
{
	const struct acl_kind	*k = acl_kind_of(c);
	struct acl_view		 view = { .ctl = c };
	const char		*method = NULL;
	struct opt		 opts[3] = { ACL_META_OPTION(view) };
	struct answer		 ans;
	char			*path, *what;
	int			 rc;

	if (k == &acl_rule_kind)
		opts[1] = (struct opt){ "method", OPT_STR, &method, "<string>",
		    "List only the rules of this auth method.", NULL };
	if (options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	path = acl_path(c, k->all, "", NULL);
	if (!str_empty(method))
		add_param(&path, "authmethod", method);
	xasprintf(&what, "Failed to retrieve the %s list", k->name);
	rc = request(c, "GET", path, NULL, what, &ans);
	free(what);
	free(path);
	if (rc == -1)
		return 1;
	acl_show_all(k, &view, ans.json);
	answer_free(&ans);
	return 0;
}

/* ---- set-agent-token ---- */

static const struct { const char *type, *name; } token_types[] = {
	{ "default", "default" }, { "agent", "agent" },
	{ "master", "agent_master" }, { "replication", "replication" },
	{ "recovery", "agent_master" }, { "dns", "dns" },
	{ "external_checks", "external_checks" },
	{ "config_file_service_registration",
	    "config_file_service_registration" }
};

/* What the API calls that token, or NULL. */
static const char *
agent_token_name(const char *type)
{
	size_t	i;

	for (i = 0; i < NELEM(token_types); i++)
		if (strcmp(type, token_types[i].type) == 0)
			return token_types[i].name;
	return NULL;
}

static void
hint_token_types(struct ctl *c)
{
	struct wbuf	b;
	size_t		i;

	wb_init(&b, 0);
	for (i = 0; i < NELEM(token_types); i++)
		wb_printf(&b, "%s%s", i > 0 ? ", " : "", token_types[i].type);
	print_hint(c, "the types are %.*s. For containers, set "
	    "containers.token in the configuration.", (int)b.len,
	    (const char *)b.p);
	wb_free(&b);
}

/* The token of the arguments, or NULL: said what is wrong with them. */
static char *
agent_token(struct ctl *c, int n, char **args)
{
	char	*token;
	size_t	 len;

	if (n == 2) {
		token = text_of_argument(hide(c, args[1]), &len, "Error!");
		if (token != NULL)		/* a file ends with a newline */
			token[strcspn(token, "\r\n")] = '\0';
		return token;
	}
	fprintf(stderr, "Error! ");
	if (n == 0)
		fprintf(stderr, "Missing TYPE and TOKEN arguments\n");
	else if (n == 1)
		fprintf(stderr, "%s argument\n",
		    agent_token_name(args[0]) != NULL ? "Missing TOKEN" :
		    "MISSING TYPE");
	else
		fprintf(stderr, "Too many arguments: expected 2 got %d\n", n);
	return NULL;
}

int
cmd_set_agent_token(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	const char	*name;
	char		*token, *body, *path, *what, *query;
	int		 a, rc;

	if ((a = options_data(c, NULL, 2, argc, argv, &rc)) == -1)
		return rc;
	if ((token = agent_token(c, argc - a, argv + a)) == NULL)
		return 1;
	if ((name = agent_token_name(argv[a])) == NULL) {
		fprintf(stderr, "Unknown token type\n");
		hint_token_types(c);
		free(token);
		return 1;
	}
	query = query_of(c);
	xasprintf(&path, "/v1/agent/token/%s%s", name, query);
	free(query);
	xasprintf(&what, "Failed to set ACL token \"%s\"", argv[a]);
	body = body_of("Token", token);
	free(token);
	rc = request(c, "PUT", path, body, what, &ans);
	free(body);
	free(path);
	free(what);
	if (rc == -1)
		return 1;
	printf("ACL token \"%s\" set successfully\n", argv[a]);
	answer_free(&ans);
	return 0;
}
