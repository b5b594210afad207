/*
 * /v1/operator/usage: how much is registered, in numbers.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/rpc.h"

#define NATIVE "connect-native"

static const char *const	kinds[] = {
	NATIVE, "connect-proxy", "ingress-gateway", "mesh-gateway",
	"terminating-gateway"
};

struct usage {
	struct { const char **item; size_t n; bool set; } names; /* of all */
	uint64_t	 programs;	/* instances that serve users, not others */
	uint64_t	 of[NELEM(kinds)];
};

static void
count(struct usage *u, const struct node_service *s)
{
	const char	*name = str_or(s->service, "");
	const char	*kind = s->connect.native ? NATIVE : str_or(s->kind, "");
	size_t		 i;

	*(const char **)VEC_ADD(&u->names) = name;
	u->programs += str_empty(s->kind) && strcmp(name, "consul") != 0;
	for (i = 0; i < NELEM(kinds); i++)
		u->of[i] += strcmp(kind, kinds[i]) == 0;
}

static int
name_cmp(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* How many different names there are. */
static size_t
count_services(struct usage *u)
{
	size_t	i, n = 0;

	if (u->names.n > 0)
		qsort(u->names.item, u->names.n, sizeof(*u->names.item),
		    name_cmp);
	for (i = 0; i < u->names.n; i++)
		n += i == 0 || strcmp(u->names.item[i - 1],
		    u->names.item[i]) != 0;
	return n;
}

static void
put_count(struct jw *jw, const char *key, uint64_t n)
{
	jw_key(jw, key);
	jw_uint(jw, n);
}

static void
put_usage(struct jw *jw, struct usage *u, size_t nodes)
{
	size_t	i;

	jw_obj(jw);
	put_count(jw, "Services", count_services(u));
	put_count(jw, "ServiceInstances", u->names.n);
	jw_key(jw, "ConnectServiceInstances");
	jw_obj(jw);
	for (i = 0; i < NELEM(kinds); i++)
		put_count(jw, kinds[i], u->of[i]);
	jw_end_obj(jw);
	put_count(jw, "BillableServiceInstances", u->programs);
	put_count(jw, "Nodes", nodes);
	jw_end_obj(jw);
}

static void
usage_shown(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_node_dump	 a;
	struct usage			 u = { 0 };
	struct jw			*jw;
	size_t				 i, k;

	if (decoded(r, &indexed_node_dump_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	for (i = 0; i < a.dump.n; i++)
		for (k = 0; k < a.dump.item[i].services.n; k++)
			count(&u, &a.dump.item[i].services.item[k]);
	jw = json_of(r);
	jw_obj(jw);
	jw_key(jw, "Usage");
	jw_obj(jw);
	jw_key(jw, str_or(params_get(&r->params, "dc"),
	    r->apid->agent.datacenter));
	put_usage(jw, &u, a.dump.n);
	jw_end_obj(jw);
	jw_end_obj(jw);
	free(u.names.item);
	schema_clear(&indexed_node_dump_schema, &a);
	reply_json(r, jw);
}

void
ep_operator_usage(struct request *r)
{
	ask_dc(r, "Internal.NodeDump", usage_shown);
}
