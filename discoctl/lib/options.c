/*
 * Options as Consul's command takes them: one dash or two, a value after = or
 * as the next word, options before arguments.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/lib/ctl.h"

size_t
all_options(struct ctl *c, const struct opt *own, struct opt *out)
{
	struct target	*t = &c->target;
	const struct opt http[] = {
		{ "http-addr", OPT_STR, &t->addr, "<address>",
		  "Address of the agent: HOST:PORT, an http:// or https:// "
		  "URL, or unix:///PATH. Default: 127.0.0.1:8500, or "
		  "/run/disco/disco.sock for root without a token.",
		  "CONSUL_HTTP_ADDR" },
		{ "token", OPT_SECRET, &t->token, "<value>",
		  "Secret of the ACL token to send.", "CONSUL_HTTP_TOKEN" },
		{ "token-file", OPT_STR, &t->token_file, "<value>",
		  "Read the ACL token from this file. Overrides -token.",
		  "CONSUL_HTTP_TOKEN_FILE" },
		{ "ca-file", OPT_STR, &t->ca_file, "<value>",
		  "Verify the agent's HTTPS certificate with the CA in this "
		  "file.", "CONSUL_CACERT" },
		{ "ca-path", OPT_STR, &t->ca_path, "<value>",
		  "Verify the agent's HTTPS certificate with the CAs in this "
		  "directory.", "CONSUL_CAPATH" },
		{ "client-cert", OPT_STR, &t->client_cert, "<value>",
		  "Present this client certificate for HTTPS.",
		  "CONSUL_CLIENT_CERT" },
		{ "client-key", OPT_STR, &t->client_key, "<value>",
		  "Private key of the client certificate.",
		  "CONSUL_CLIENT_KEY" },
		{ "tls-server-name", OPT_STR, &t->server_name, "<value>",
		  "Expect this name in the agent's certificate instead of the "
		  "host in -http-addr.", "CONSUL_TLS_SERVER_NAME" },
	};
	const struct opt dc[] = {
		{ "datacenter", OPT_STR, &t->datacenter, "<value>",
		  "Send the request to this datacenter. Default: the agent's "
		  "own.", NULL },
		{ "stale", OPT_TRUTH, &t->stale, NULL,
		  "Let any server respond, even if its data is out of date.",
		  NULL },
	};
	const struct opt ns = {
		"namespace", OPT_STR, &t->ns, "<value>",
		"Accepted for compatibility. disco has no namespaces, so the "
		"agent rejects the request.",
		"CONSUL_NAMESPACE"
	};
	const struct opt table = {
		"format", OPT_STR, &c->format, "<pretty|json>",
		"Output format. Default: pretty.", NULL
	};
	size_t	 n = 0, i;

	for (; own != NULL && own->name != NULL; own++)
		out[n++] = *own;
	if (c->cmd->flags & CMD_TABLE)
		out[n++] = table;
	for (i = 0; c->cmd->flags & CMD_HTTP && i < NELEM(http); i++)
		out[n++] = http[i];
	for (i = 0; c->cmd->flags & CMD_DC && i < NELEM(dc); i++)
		out[n++] = dc[i];
	if (c->cmd->flags & CMD_NS)
		out[n++] = ns;
	return n;
}

static bool
bad_value(const struct opt *o, const char *value)
{
	fprintf(stderr, "invalid value \"%s\" for flag -%s: ", value, o->name);
	if (o->kind == OPT_DUR_TIME)
		fprintf(stderr, "time: invalid duration \"%s\"\n", value);
	else
		fprintf(stderr, "parse error\n");
	return false;
}

int
truth_of_word(const char *value)
{
	static const char *const no[] = { "0", "f", "F", "false", "FALSE",
				     "False" };
	static const char *const yes[] = { "1", "t", "T", "true", "TRUE",
				     "True" };
	size_t	i;

	for (i = 0; i < NELEM(no); i++) {
		if (strcmp(value, no[i]) == 0)
			return 0;
		if (strcmp(value, yes[i]) == 0)
			return 1;
	}
	return -1;
}

static bool
bad_truth(const struct opt *o, const char *value)
{
	fprintf(stderr, "invalid boolean value \"%s\" for -%s: ", value,
	    o->name);
	if (o->kind == OPT_TRUTH)
		fprintf(stderr, "strconv.ParseBool: parsing \"%s\": invalid "
		    "syntax\n", value);
	else
		fprintf(stderr, "parse error\n");
	return false;
}

/* false: said why it is not good. */
static bool
set_value(const struct opt *o, const char *value)
{
	char	*end;
	int	 truth;

	switch (o->kind) {
	case OPT_FLAG:
		if ((truth = truth_of_word(value)) == -1)
			return bad_truth(o, value);
		*(bool *)o->value = truth;
		break;
	case OPT_TRUTH:
		if ((truth = truth_of_word(value)) == -1)
			return bad_truth(o, value);
		*(int *)o->value = truth;
		break;
	case OPT_STR:
	case OPT_SECRET:
		*(const char **)o->value = value;
		break;
	case OPT_UINT:
		errno = 0;
		*(uint64_t *)o->value = strtoull(value, &end, 0);
		if (*value < '0' || *value > '9' || *end != '\0' || errno != 0)
			return bad_value(o, value);
		break;
	case OPT_DUR:
	case OPT_DUR_TIME:
		if (dur_parse(value, o->value) == -1)
			return bad_value(o, value);
		break;
	case OPT_PAIRS:
		if (strchr(value, '=') == NULL) {
			fprintf(stderr, "invalid value \"%s\" for flag -%s: "
			    "Missing \"=\" value in argument: %s\n", value,
			    o->name, value);
			return false;
		}
		/* FALLTHROUGH */
	case OPT_LIST:
		strs_add(o->value, value);
		break;
	}
	return true;
}

static void
list_options(const struct opt *opts, size_t n, const char *start)
{
	size_t	i;

	start += start[1] == '-' ? 2 : 1;
	for (i = 0; i < n; i++)
		if (strncmp(opts[i].name, start, strlen(start)) == 0)
			printf("-%s\n", opts[i].name);
}

const char *
hide(struct ctl *c, char *arg)
{
	strs_add(&c->hidden, arg);
	memset(arg, 'x', strlen(arg));
	return c->hidden.item[c->hidden.n - 1];
}

/* name is argv[*a] without its dashes; false: complained of. */
static bool
take_option(struct ctl *c, const struct opt *opts, size_t n, char *name,
    int argc, char **argv, int *a)
{
	char		*eq = strchr(name, '='), *value;
	size_t		 i, len;

	len = eq == NULL ? strlen(name) : (size_t)(eq - name);
	for (i = 0; i < n; i++)
		if (strlen(opts[i].name) == len &&
		    strncmp(opts[i].name, name, len) == 0)
			break;
	if (i == n) {
		fprintf(stderr, "flag provided but not defined: -%.*s\n",
		    (int)len, name);
		return false;
	}
	if (eq != NULL)
		value = eq + 1;
	else if (opts[i].kind == OPT_FLAG || opts[i].kind == OPT_TRUTH)
		return set_value(&opts[i], "true");
	else if (*a + 1 < argc)
		value = argv[++*a];
	else {
		fprintf(stderr, "flag needs an argument: -%s\n", name);
		return false;
	}
	return set_value(&opts[i], opts[i].kind == OPT_SECRET ?
	    hide(c, value) : value);
}

int
options(struct ctl *c, const struct opt *own, int argc, char **argv,
    int *status)
{
	struct opt	 opts[OPTIONS_MAX];
	const char	*env;
	char		*name;
	size_t		 n, i;
	int		 a;

	n = all_options(c, own, opts);
	if (c->complete != NULL) {
		list_options(opts, n, c->complete);
		*status = 0;
		return -1;
	}
	for (i = 0; i < n; i++)
		if (opts[i].env != NULL && (env = getenv(opts[i].env)) != NULL
		    && *env != '\0')
			(void)set_value(&opts[i], env);

	for (a = 0; a < argc && argv[a][0] == '-' && argv[a][1] != '\0'; a++) {
		name = argv[a] + (argv[a][1] == '-' ? 2 : 1);
		if (*name == '\0')
			return a + 1;		/* "--" */
		if (strcmp(name, "h") == 0 || strcmp(name, "help") == 0) {
			usage(c, own, stdout);
			*status = 0;
			return -1;
		}
		if (!take_option(c, opts, n, name, argc, argv, &a)) {
			usage(c, own, stderr);
			*status = 1;
			return -1;
		}
	}
	if (c->format != NULL && strcmp(c->format, "json") != 0 &&
	    strcmp(c->format, "pretty") != 0) {
		fprintf(stderr,
		    "Invalid format \"%s\": expected pretty or json\n",
		    c->format);
		*status = 1;
		return -1;
	}
	return a;
}

bool
no_args(int argc, int first)
{
	if (argc == first)
		return true;
	fprintf(stderr, "Too many arguments (expected 0, got %d)\n",
	    argc - first);
	return false;
}

bool
options_only(struct ctl *c, const struct opt *own, int argc, char **argv,
    int *status)
{
	int	first = options(c, own, argc, argv, status);

	if (first == -1 || no_args(argc, first))
		return first != -1;
	*status = 1;
	return false;
}
