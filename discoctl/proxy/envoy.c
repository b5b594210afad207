/*
 * The "connect envoy" command.  disco has no xDS server, so it cannot configure
 * Envoy.  Nomad runs the command before it starts any sidecar, and needs only
 * its success.
 */
#include "common/base/util.h"
#include "discoctl/proxy/cmd.h"

#define IGNORED	"Accepted without effect."
#define REFUSED	"Refused, because disco has no gateways."

int
cmd_connect_envoy(struct ctl *c, int argc, char **argv)
{
	const char		*gateway = NULL, *unused = NULL;
	bool			 bootstrap = false, unused_flag = false;
	bool			 mesh_gateway = false, registers = false;
	const struct opt	 opts[] = {
		{ "bootstrap", OPT_FLAG, &bootstrap, NULL,
		  "Print an empty configuration and succeed.", NULL },
		{ "gateway", OPT_STR, &gateway, "<kind>", REFUSED, NULL },
		{ "mesh-gateway", OPT_FLAG, &mesh_gateway, NULL, REFUSED,
		  NULL },
		{ "register", OPT_FLAG, &registers, NULL, REFUSED, NULL },
		{ "proxy-id", OPT_STR, &unused, "<id>", IGNORED, NULL },
		{ "sidecar-for", OPT_STR, &unused, "<id>", IGNORED, NULL },
		{ "address", OPT_STR, &unused, "<address>", IGNORED, NULL },
		{ "admin-bind", OPT_STR, &unused, "<address>", IGNORED, NULL },
		{ "grpc-addr", OPT_STR, &unused, "<address>", IGNORED, NULL },
		{ "grpc-ca-file", OPT_STR, &unused, "<path>", IGNORED, NULL },
		{ "admin-access-log-path", OPT_STR, &unused, "<path>",
		  IGNORED, NULL },
		{ "bind-address", OPT_STR, &unused, "<address>",
		  IGNORED, NULL },
		{ "deregister-after-critical", OPT_STR, &unused, "<duration>",
		  IGNORED, NULL },
		{ "envoy-binary", OPT_STR, &unused, "<path>", IGNORED, NULL },
		{ "envoy-version", OPT_STR, &unused, "<version>",
		  IGNORED, NULL },
		{ "expose-servers", OPT_FLAG, &unused_flag, NULL,
		  IGNORED, NULL },
		{ "no-central-config", OPT_FLAG, &unused_flag, NULL,
		  IGNORED, NULL },
		{ "service", OPT_STR, &unused, "<name>", IGNORED, NULL },
		{ "wan-address", OPT_STR, &unused, "<address>", IGNORED, NULL },
		{ 0 }
	};
	int			 status;

	/* Envoy's own arguments may follow, and must not hide the reason. */
	if (options_first(c, opts, argc, argv, &status) == -1)
		return status;
	if (!str_empty(gateway) || mesh_gateway || registers) {
		fprintf(stderr, "Cannot set up a gateway: disco has none.\n");
		return 1;
	}
	fprintf(stderr, "%s: disco has no xDS server. Use \"discoctl connect "
	    "proxy\" or proxyd as the sidecar.\n", bootstrap ?
	    "The configuration for Envoy is empty" : "Cannot run Envoy");
	if (!bootstrap)
		return 1;
	puts("{}");
	return 0;
}
