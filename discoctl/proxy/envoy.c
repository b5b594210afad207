/*
 * The commands that put disco's proxy in the place of Envoy.
 *
 * Nomad saves the output of "connect envoy -bootstrap", and starts an image
 * with Envoy's options and that file.  "connect sidecar" takes those options.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/proxy/cmd.h"
#include "discoctl/proxy/gateway.h"
#include "discoctl/proxy/run.h"

#define IGNORED		"Accepted without effect."
#define NO_PROBE	"Accepted, but disco's proxy has no readiness probe."
#define DEFAULT_AGENT	"127.0.0.1:8502"
/* The file's only member.  Envoy rejects it, and names it in the error. */
#define BOOTSTRAP_KEY	"for_disco_proxy_not_envoy"
#define BOOTSTRAP_MAX	(64 << 10)	/* bytes; it has a few short strings */
/* Nomad names its socket relative to the root of a container. */
#define ALLOC_PREFIX	"unix://alloc/"

/* These rows of options store into the variables unused and unused_flag. */
#define IGNORED_VALUE(name, what) \
	{ name, OPT_STR, &unused, what, IGNORED, NULL }
#define IGNORED_FLAG(name) { name, OPT_FLAG, &unused_flag, NULL, IGNORED, NULL }

/* ---- Envoy's own options ---- */

struct envoy_options {
	const char	*file;
	enum log_level	 level;
};

static bool
parse_level(const char *name, enum log_level *level)
{
	if (strcmp(name, "critical") == 0 || strcmp(name, "off") == 0)
		name = "error";
	if (log_level_parse(name, level) == 0)
		return true;
	fprintf(stderr, "Invalid log level \"%s\": use trace, debug, info, "
	    "warning or error\n", name);
	return false;
}

/* Returns false, with *status set, if the command must end. */
static bool
parse_envoy_options(struct ctl *c, int argc, char **argv,
    struct envoy_options *o, int *status)
{
	const char		*level = "info", *unused = NULL;
	bool			 unused_flag = false;
	const struct opt	 opts[] = {
		{ "c", OPT_STR, &o->file, "<file>",
		  "Read this output of \"connect envoy -bootstrap\".", NULL },
		{ "config-path", OPT_STR, &o->file, "<file>",
		  "The same as -c.", NULL },
		{ "l", OPT_STR, &level, "<level>",
		  "Log from this level on. The default is info.", NULL },
		{ "log-level", OPT_STR, &level, "<level>",
		  "The same as -l.", NULL },
		IGNORED_VALUE("base-id", "<number>"),
		IGNORED_VALUE("component-log-level", "<levels>"),
		IGNORED_VALUE("concurrency", "<number>"),
		IGNORED_FLAG("disable-hot-restart"),
		IGNORED_VALUE("drain-time-s", "<seconds>"),
		IGNORED_VALUE("log-format", "<format>"),
		IGNORED_VALUE("parent-shutdown-time-s", "<seconds>"),
		{ 0 }
	};

	if (!options_only(c, opts, argc, argv, status)) {
		if (*status != 0)
			fprintf(stderr, "This is disco's proxy, which has only "
			    "some of Envoy's options.\n");
		return false;
	}
	*status = 1;
	return parse_level(level, &o->level);
}

/* ---- the proxy ---- */

static void
start_log(enum log_level level)
{
	log_init("proxy");
	log_set_level(level);
	fprintf(stderr, "Running disco's proxy instead of Envoy. It relays "
	    "TCP, and has no admin interface.\n");
}

/* The proxy retries, but does not know this likely cause. */
static void
warn_if_unreachable(struct ctl *c)
{
	struct answer answer;

	free(mesh_request(c, "GET", "/v1/agent/self", NULL, &answer));
	if (answer.status == 0)
		log_warnx("cannot reach the agent at %s; it needs "
		    "connect.sidecar_api and ports.grpc", c->target.addr);
	answer_free(&answer);
}

/* Returns the agent's address for this process; the caller frees it. */
static char *
locate_agent(const char *address)
{
	const char	*dir = getenv("NOMAD_ALLOC_DIR");
	size_t		 n = strlen(ALLOC_PREFIX);
	char		*found;

	if (!str_empty(dir) && strncmp(address, ALLOC_PREFIX, n) == 0)
		xasprintf(&found, "unix://%s/%s", dir, address + n);
	else
		xasprintf(&found, "%s%s",
		    strstr(address, "://") == NULL ? "http://" : "", address);
	return found;
}

/* ---- the bootstrap file ---- */

/*
 * Returns the file's token, which the caller frees, or NULL after an error.
 * Nomad passes the sidecar's token as an option, and also its own environment.
 * So a token file that only the environment names must not override the option.
 */
static char *
bootstrap_token(const struct target *t)
{
	bool inherited = t->token_file == getenv("CONSUL_HTTP_TOKEN_FILE");
	bool option = !str_empty(t->token) &&
	    t->token != getenv("CONSUL_HTTP_TOKEN");

	if (str_empty(t->token_file) || (inherited && option))
		return xstrdup(str_or(t->token, ""));
	return token_of_file(t->token_file);
}

static int
print_bootstrap(const struct target *t, const char *proxy_id, const char *agent,
    const char *ready)
{
	char		*token = bootstrap_token(t);
	struct jw	*jw;
	const char	*text;
	size_t		 len;

	if (token == NULL)
		return 1;
	jw = jw_new(false);
	jw_obj(jw);
	jw_key(jw, BOOTSTRAP_KEY);
	jw_obj(jw);
	jw_key(jw, "proxy_id");
	jw_str(jw, proxy_id);
	jw_key(jw, "agent");
	jw_str(jw, agent);
	jw_key(jw, "token");
	jw_str(jw, token);
	if (ready != NULL) {
		jw_key(jw, "ready");
		jw_str(jw, ready);
	}
	jw_end_obj(jw);
	jw_end_obj(jw);
	text = jw_text(jw, &len);
	printf("%.*s\n", (int)len, text);
	jw_free(jw);
	free(token);
	return 0;
}

/* Returns the file's tree, which the caller frees, or NULL after an error. */
static struct json *
read_bootstrap(const char *path)
{
	const struct json	*settings;
	struct json		*tree;
	char			*text, reason[128];
	size_t			 len;

	if ((text = file_read(path, BOOTSTRAP_MAX, &len)) == NULL) {
		fprintf(stderr, "Cannot read %s: %s\n", path, strerror(errno));
		return NULL;
	}
	tree = json_parse(text, len, reason, sizeof(reason));
	free(text);
	settings = json_get(tree, BOOTSTRAP_KEY);
	if (*json_text(settings, "proxy_id") != '\0' &&
	    *json_text(settings, "agent") != '\0')
		return tree;
	fprintf(stderr, "Cannot use %s: disco's proxy does not read Envoy's "
	    "configuration. Create the file with disco's \"connect envoy "
	    "-bootstrap -proxy-id=ID\".\n", path);
	json_free(tree);
	return NULL;
}

/* ---- the commands ---- */

int
cmd_connect_sidecar(struct ctl *c, int argc, char **argv)
{
	struct envoy_options	 o = { 0 };
	struct node_service	 service = { 0 };
	const struct json	*settings;
	struct json		*tree;
	int			 status;

	if (!parse_envoy_options(c, argc, argv, &o, &status))
		return status;
	if (str_empty(o.file)) {
		fprintf(stderr, "Specify the bootstrap file with -c\n");
		return 1;
	}
	if ((tree = read_bootstrap(o.file)) == NULL)
		return 1;
	settings = json_get(tree, BOOTSTRAP_KEY);
	c->target.addr = locate_agent(json_text(settings, "agent"));
	c->target.token = json_text(settings, "token");
	str_set(&service.id, json_text(settings, "proxy_id"));
	start_log(o.level);
	warn_if_unreachable(c);
	proxy_run(c, &service, PROXY_IN_IMAGE, json_text(settings, "ready"));
}

/* argv has Envoy's options.  Returns only if the proxy does not start. */
static int
run_instead_of_envoy(struct ctl *c, const struct node_service *service,
    const char *ready, int argc, char **argv)
{
	struct command		 command = *c->cmd;
	struct ctl		 envoy = { .prog = c->prog, .cmd = &command };
	struct envoy_options	 o = { 0 };
	int			 status;

	command.flags = 0;	/* the options of the target have ended */
	if (!parse_envoy_options(&envoy, argc, argv, &o, &status))
		return status;
	if (o.file != NULL) {
		fprintf(stderr, "Cannot use %s: disco's proxy does not read "
		    "Envoy's configuration\n", o.file);
		return 1;
	}
	if (str_empty(service->id)) {
		fprintf(stderr, "Specify either -sidecar-for or -proxy-id\n");
		return 1;
	}
	start_log(o.level);
	proxy_run(c, service, PROXY_FOR_ENVOY, ready);
}

struct command_options {
	struct gateway_options	 gateway;
	const char		*proxy_id, *sidecar_for, *agent;
	const char		*partition, *ready;
	bool			 bootstrap;
};

/* The caller frees both results.  Returns false after printing an error. */
static bool
find_proxy(struct ctl *c, const struct command_options *o, char **id,
    char **ready)
{
	str_set(id, o->proxy_id);
	if (!str_empty(o->gateway.kind) || o->gateway.mesh ||
	    o->gateway.to_register)
		return gateway_set_up(c, &o->gateway, id, ready);
	return !str_empty(*id) || str_empty(o->sidecar_for) ||
	    proxy_find_sidecar(c, o->sidecar_for, id);
}

/* argv has Envoy's options.  Returns the exit status. */
static int
start(struct ctl *c, const struct command_options *o, int argc, char **argv)
{
	struct node_service	 service = { 0 };
	char			*ready = NULL;
	int			 status;

	if (strcmp(str_or(o->partition, "default"), "default") != 0) {
		fprintf(stderr, "Cannot use the partition \"%s\": disco has "
		    "only \"default\".\n", o->partition);
		return 1;
	}
	if (!str_empty(o->ready))
		fprintf(stderr, "Warning: disco's proxy has no readiness "
		    "probe. Check the sidecar's port instead.\n");
	if (!find_proxy(c, o, &service.id, &ready))
		status = 1;
	else if (o->bootstrap)
		status = print_bootstrap(&c->target, service.id,
		    str_or(o->agent, DEFAULT_AGENT), ready);
	else
		status = run_instead_of_envoy(c, &service, ready, argc, argv);
	free(service.id);
	free(ready);
	return status;
}

int
cmd_connect_envoy(struct ctl *c, int argc, char **argv)
{
	struct command_options	 o = { 0 };
	const char		*unused = NULL;
	bool			 unused_flag = false;
	const struct opt	 opts[] = {
		{ "sidecar-for", OPT_STR, &o.sidecar_for, "<id>",
		  "Serve the sidecar of the service with this ID.",
		  "CONNECT_SIDECAR_FOR" },
		{ "proxy-id", OPT_STR, &o.proxy_id, "<id>",
		  "Serve the registered proxy with this ID.",
		  "CONNECT_PROXY_ID" },
		{ "bootstrap", OPT_FLAG, &o.bootstrap, NULL,
		  "Print the file for \"connect sidecar\", and exit.", NULL },
		{ "grpc-addr", OPT_STR, &o.agent, "<address>",
		  "Address of the agent in that file. Default: "
		  DEFAULT_AGENT ".", "CONSUL_GRPC_ADDR" },
		{ "gateway", OPT_STR, &o.gateway.kind, "<kind>",
		  "Serve a gateway. The only kind is ingress.", NULL },
		{ "mesh-gateway", OPT_FLAG, &o.gateway.mesh, NULL,
		  "Refused, because disco has no mesh gateways.", NULL },
		{ "register", OPT_FLAG, &o.gateway.to_register, NULL,
		  "Register the gateway with the agent first.", NULL },
		{ "service", OPT_STR, &o.gateway.service, "<name>",
		  "Name of the gateway and of its configuration entry.", NULL },
		{ "address", OPT_STR, &o.gateway.address, "<address:port>",
		  "Address of the gateway, and port of its health check.",
		  NULL },
		{ "wan-address", OPT_STR, &o.gateway.wan_address,
		  "<address:port>",
		  "Address of the gateway for other datacenters.", NULL },
		{ "bind-address", OPT_LIST, &o.gateway.bind_addresses,
		  "<name=address:port>",
		  "Bind the listeners here.", NULL },
		{ "deregister-after-critical", OPT_STR,
		  &o.gateway.deregister_after, "<duration>",
		  "Deregister a gateway that is down this long. Default: 6h.",
		  NULL },
		{ "partition", OPT_STR, &o.partition, "<name>",
		  "Only \"default\" is accepted.", NULL },
		{ "envoy-ready-bind-address", OPT_STR, &o.ready, "<address>",
		  NO_PROBE, NULL },
		{ "envoy-ready-bind-port", OPT_STR, &o.ready, "<port>",
		  NO_PROBE, NULL },
		IGNORED_VALUE("admin-access-log-path", "<path>"),
		IGNORED_VALUE("admin-bind", "<address>"),
		IGNORED_FLAG("enable-config-gen-logging"),
		IGNORED_VALUE("envoy-binary", "<path>"),
		IGNORED_VALUE("envoy-version", "<version>"),
		IGNORED_FLAG("expose-servers"),
		IGNORED_VALUE("grpc-ca-file", "<path>"),
		IGNORED_VALUE("grpc-ca-path", "<path>"),
		IGNORED_FLAG("ignore-envoy-compatibility"),
		IGNORED_FLAG("no-central-config"),
		IGNORED_VALUE("node-name", "<name>"),
		IGNORED_FLAG("omit-deprecated-tags"),
		IGNORED_VALUE("prometheus-backend-port", "<port>"),
		IGNORED_VALUE("prometheus-ca-file", "<path>"),
		IGNORED_VALUE("prometheus-ca-path", "<path>"),
		IGNORED_VALUE("prometheus-cert-file", "<path>"),
		IGNORED_VALUE("prometheus-key-file", "<path>"),
		IGNORED_VALUE("prometheus-scrape-path", "<path>"),
		{ 0 }
	};
	int			 first, status;

	if ((first = options_first(c, opts, argc, argv, &status)) != -1)
		status = start(c, &o, argc - first, argv + first);
	strs_clear(&o.gateway.bind_addresses);
	return status;
}
