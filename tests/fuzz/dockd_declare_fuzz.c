/*
 * dockd/declare: descriptions of containers.  Whatever the labels say, a
 * service has a container's ID, runs no command, and probes only itself.  The
 * input's members Owner, Networks, Podman and Info give the rest of the
 * inspection.
 */
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "dockd/declare.h"

#define NODE_IP		"10.0.0.2"
#define NODE_IPV6	"fd00::2"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Is the target an address of the node, or one that the engine has reported? */
static bool
is_reported(const struct json *j, const struct sockaddr_storage *target)
{
	struct sockaddr_storage	 address;

	if (j != NULL && j->type == JSON_STRING)
		return addr_parse(j->str, 0, &address) == 0 &&
		    addr_equal_ip(&address, target);
	for (j = inspect_first(j, ""); j != NULL; j = j->next)
		if (is_reported(j, target))
			return true;
	return false;
}

static void
verify_target(const struct inspection *in, const char *text, size_t len)
{
	struct sockaddr_storage	 target;
	char			*copy = xstrndup(text, len), ip[ADDR_TEXT_MAX];

	if (addr_parse(copy, 0, &target) == -1)
		abort();
	(void)addr_ip(&target, ip, sizeof(ip));
	if (strcmp(ip, NODE_IP) != 0 && strcmp(ip, NODE_IPV6) != 0 &&
	    !is_reported(inspect_get(in->owner, "NetworkSettings"), &target))
		abort();
	free(copy);
}

static void
verify_check(const struct inspection *in, const struct check_def *c)
{
	const char	*target = c->http != NULL ? strchr(c->http, '/') + 2 :
			    str_or(c->tcp, c->grpc);

	if (c->args.n > 0 || c->docker_container_id != NULL ||
	    c->token != NULL || (c->http != NULL && !c->disable_redirects))
		abort();
	if (target != NULL)
		verify_target(in, target, strcspn(target, "/"));
}

static void
verify_service(const struct inspection *in, const struct service_def *s)
{
	const char	*address = str_or(s->address, NODE_IP);

	if (strstr(s->id, CONTAINER_ID_PREFIX) != s->id || s->token != NULL)
		abort();
	verify_target(in, address, strlen(address));
	for (size_t i = 0; i < s->checks.n; i++)
		verify_check(in, &s->checks.item[i]);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static const struct address_node node = { NODE_IP, NODE_IPV6 };
	struct declared		 out;
	char			 why[128];
	struct json		*j = json_parse((const char *)p, n, why,
				    sizeof(why));
	const struct json	*owner = inspect_get(j, "Owner");
	struct inspection	 in = {
		.container = j, .owner = owner != NULL ? owner : j,
		.networks = inspect_get(j, "Networks"),
		.podman = inspect_flag(j, "Podman"),
		.local_bridges = inspect_local_bridges(inspect_get(j, "Info"))
	};

	if (inspect_stop_signal(j) >= INSPECT_SIGNALS ||
	    inspect_stop_timeout(j) < 0)
		abort();
	(void)inspect_listed_name(j);
	(void)inspect_version_valid(inspect_text(j, "Version"));
	(void)inspect_network_alive(j, owner);
	declare_services(&in, &node, &out);
	if (out.fault != NULL && out.list.services.n > 0)
		abort();
	for (size_t i = 0; i < out.list.services.n; i++)
		verify_service(&in, &out.list.services.item[i].def);
	declare_clear(&out);
	json_free(j);
	return 0;
}
