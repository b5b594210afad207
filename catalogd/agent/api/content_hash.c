/*
 * The ContentHash of a service of this agent, which watchers compare and hand
 * back: Consul's own, so that one who moves between agents of both kinds sees
 * no change where there is none.  It is FNV-1 of 64 bits over the Go struct by
 * reflection: a scalar is the hash of its bytes (integers are eight, little
 * endian, a nil pointer counts as the integer 0); a list folds its elements in
 * order; a struct is its name's hash XOR that of each (field, value), so that
 * the order of fields does not matter; a map is the same without a name.
 *
 * The proxy of a Connect service holds a program's own object, of which only
 * that it changes is seen here: that one's hash is not Consul's.
 */
#include <string.h>

#include "catalogd/agent/api/request.h"
#include "common/codec/go_hash.h"
#include "common/response/consul_version.h"

static uint64_t
of_strs(const struct strs *l)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < l->n; i++)
		h = gh_pair(h, gh_str(l->item[i]));
	return h;
}

static uint64_t
of_strmap(const struct strmap *m)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < m->n; i++)
		h ^= gh_field(m->item[i].key, gh_str(m->item[i].val));
	return h;
}

static uint64_t
of_addresses(const struct service_address_map *m)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < m->n; i++)
		h ^= gh_field(m->item[i].key, gh_str("ServiceAddress") ^
		    gh_field("Address", gh_str(m->item[i].val.address)) ^
		    gh_field("Port", gh_int(m->item[i].val.port)));
	return h;
}

static uint64_t
of_ports(const struct service_port_vec *l)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < l->n; i++)
		h = gh_pair(h, gh_str("ServicePort") ^
		    gh_field("Name", gh_str(l->item[i].name)) ^
		    gh_field("Port", gh_int(l->item[i].port)) ^
		    gh_field("Default", gh_bool(l->item[i].is_default)));
	return h;
}

static uint64_t
of_proxy(const struct proxy_config *p)
{
	struct wbuf	 w;
	uint64_t	 h;

	if (p == NULL)
		return gh_int(0);
	wb_init(&w, 0);
	schema_encode(&proxy_config_schema, p, &w);
	h = gh_bytes(w.p, w.len);
	wb_free(&w);
	return h;
}

static uint64_t
of_connect(const struct service_connect *c)
{
	if (c == NULL)
		return gh_int(0);
	return gh_str("AgentServiceConnect") ^
	    gh_field("Native", gh_bool(c->native)) ^
	    gh_field("SidecarService", gh_int(0));
}

/* Fields that Consul 1.8 lacks count if they are set or the version has them. */
static uint64_t
of_newer(const struct agent_service *s, const char *version)
{
	bool		 all = consul_version_has(version, CONSUL_HASH_FIELDS);
	uint64_t	 h = 0;

	if (all)
		h ^= gh_field("PeerName", gh_str(""));
	if (all || !str_empty(s->socket_path))
		h ^= gh_field("SocketPath", gh_str(s->socket_path));
	if (s->ports.n > 0)
		h ^= gh_field("Ports", of_ports(&s->ports));
	if (s->locality != NULL)
		h ^= gh_field("Locality", gh_pair(gh_str(s->locality->region),
		    gh_str(s->locality->zone)));
	return h;
}

uint64_t
content_hash(const struct agent_service *s, const char *version)
{
	return gh_str("AgentService") ^ of_newer(s, version) ^
	    gh_field("Kind", gh_str(s->kind)) ^
	    gh_field("ID", gh_str(s->id)) ^
	    gh_field("Service", gh_str(s->service)) ^
	    gh_field("Tags", of_strs(&s->tags)) ^
	    gh_field("Meta", of_strmap(&s->meta)) ^
	    gh_field("Port", gh_int(s->port)) ^
	    gh_field("Address", gh_str(s->address)) ^
	    gh_field("TaggedAddresses", of_addresses(&s->tagged_addresses)) ^
	    gh_field("Weights", gh_str("AgentWeights") ^
		gh_field("Passing", gh_int(s->weights.passing)) ^
		gh_field("Warning", gh_int(s->weights.warning))) ^
	    gh_field("EnableTagOverride", gh_bool(s->enable_tag_override)) ^
	    gh_field("CreateIndex", gh_int(0)) ^
	    gh_field("ModifyIndex", gh_int(0)) ^
	    gh_field("ContentHash", gh_str("")) ^
	    gh_field("Proxy", of_proxy(s->proxy)) ^
	    gh_field("Connect", of_connect(s->connect));
}
