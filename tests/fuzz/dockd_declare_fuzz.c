/*
 * dockd/declare: descriptions of containers.  Whatever the labels say, a
 * service has a container's ID, runs no command, and probes only itself.
 */
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "dockd/declare.h"

#define NODE_IP	"10.0.0.2"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
verify_check(const struct check_def *c, const char *target)
{
	const char	*host = c->http == NULL ? NULL :
			    strchr(c->http, '/') + 2;
	size_t		 n = strlen(target);

	if (c->args.n > 0 || c->docker_container_id != NULL ||
	    c->token != NULL || strcmp(str_or(c->tcp, target), target) != 0 ||
	    strcmp(str_or(c->grpc, target), target) != 0)
		abort();
	if (host != NULL && (strncmp(host, target, n) != 0 || host[n] != '/' ||
	    !c->disable_redirects))
		abort();
}

static void
verify_service(const struct service_def *s)
{
	struct sockaddr_storage	 address;
	char			 target[ADDR_TEXT_MAX];

	if (strstr(s->id, CONTAINER_ID_PREFIX) != s->id || s->token != NULL ||
	    addr_parse(str_or(s->address, NODE_IP), (uint16_t)s->port,
	    &address) == -1)
		abort();
	(void)addr_text(&address, target, sizeof(target));
	for (size_t i = 0; i < s->checks.n; i++)
		verify_check(&s->checks.item[i], target);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct container_list	 list;
	char			 why[128], *fault, *warning;
	struct json		*j = json_parse((const char *)p, n, why,
				    sizeof(why));

	fault = declare_services(j, NODE_IP, &list, &warning);
	if (fault != NULL && list.services.n > 0)
		abort();
	for (size_t i = 0; i < list.services.n; i++)
		verify_service(&list.services.item[i].def);
	schema_clear(&container_list_schema, &list);
	free(fault);
	free(warning);
	json_free(j);
	return 0;
}
