/*
 * Any JSON as the registration of a proxy: every address in the resulting
 * settings is literal and has a port, and every timeout is set.  The input is
 * also parsed as the target of a check.
 */
#include <ctype.h>
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/proxy/describe.h"
#include "common/proxy/gateway.h"
#include "common/proxy/listen_table.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check_address(const char *text)
{
	struct sockaddr_storage address;

	if (addr_parse(text, 0, &address) == -1 || addr_port(&address) == 0)
		abort();
}

/* Prometheus would reject a whole scrape because of one invalid name. */
static void
check_label(const char *name)
{
	if (!isalpha((unsigned char)*name) && *name != '_')
		abort();
	for (; *name != '\0'; name++)
		if (!isalnum((unsigned char)*name) && *name != '_')
			abort();
}

static void
check_settings(const struct node_service *service)
{
	struct sidecar	 s;
	struct strs	 problems = { 0 };
	size_t		 i;

	sidecar_describe(service, "0.0.0.0", &s, &problems);
	if (s.listen != NULL)
		check_address(s.listen);
	if (s.target != NULL)
		check_address(s.target);
	if (s.metrics != NULL)
		check_address(s.metrics);
	for (i = 0; i < s.labels.n; i++)
		check_label(s.labels.item[i].key);
	if (s.handshake_ms == 0 || s.target_ms == 0 ||
	    (s.listen == NULL && problems.n == 0 &&
	    !service_is_gateway(service)))
		abort();
	for (i = 0; i < s.upstreams.n; i++) {
		if (!sidecar_address_is_file(s.upstreams.item[i].listen))
			check_address(s.upstreams.item[i].listen);
		if (s.upstreams.item[i].connect_ms == 0)
			abort();
	}
	for (i = 0; i < s.exposed.n; i++) {
		check_address(s.exposed.item[i].listen);
		check_address(s.exposed.item[i].target);
	}
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &s);
}

static const char *
admit(const char *address, void *arg)
{
	(void)arg;
	check_address(address);
	return NULL;
}

/* Makes the service an ingress gateway with one listener. */
static void
check_gateway(struct node_service *service)
{
	char				 name[] = "db";
	struct ingress_port		 port = { .port = 80, .service = name };
	const struct ingress_ports	 all = { { &port, 1, true } };

	str_set(&service->kind, "ingress-gateway");
	free(service->proxy.upstreams.p);
	gateway_upstreams(service, &all, admit, NULL,
	    &service->proxy.upstreams);
	check_settings(service);
}

static void
check_target(const uint8_t *data, size_t size)
{
	struct listen_target	 t;
	char			*text;

	if (size == 0)
		return;
	text = xstrndup((const char *)data, size);
	if (listen_target_parse(&t, text) && (t.at.port == 0 ||
	    t.loopback != listen_is_loopback(&t.at)))
		abort();
	free(text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct node_service	 service;
	struct json		*tree;
	char			 err[128];

	check_target(data, size);
	tree = json_parse((const char *)data, size, err, sizeof(err));
	if (tree != NULL && schema_json_decode(&node_service_schema, tree, 0,
	    &service, err, sizeof(err), NULL) == 0) {
		check_settings(&service);
		check_gateway(&service);
		schema_clear(&node_service_schema, &service);
	}
	json_free(tree);
	return 0;
}
