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

#include "catalogd/agent/agent_api_int.h"
#include "common/model/consul_version.h"

#define FNV_BASIS	0xcbf29ce484222325ull
#define FNV_PRIME	0x100000001b3ull

static uint64_t
of_bytes(const void *p, size_t n)
{
	const uint8_t	*b = p;
	uint64_t	 h = FNV_BASIS;

	while (n-- > 0)
		h = h * FNV_PRIME ^ *b++;
	return h;
}

static uint64_t
of_str(const char *s)
{
	return of_bytes(str_or(s, ""), strlen(str_or(s, "")));
}

static uint64_t
of_pair(uint64_t a, uint64_t b)
{
	uint8_t	 le[16];

	for (int i = 0; i < 8; i++) {
		le[i] = (uint8_t)(a >> 8 * i);
		le[8 + i] = (uint8_t)(b >> 8 * i);
	}
	return of_bytes(le, sizeof(le));
}

static uint64_t
of_int(int64_t v)
{
	uint8_t	 le[8];

	for (int i = 0; i < 8; i++)
		le[i] = (uint8_t)((uint64_t)v >> 8 * i);
	return of_bytes(le, sizeof(le));
}

static uint64_t
of_bool(bool v)
{
	return of_bytes(&(uint8_t){ v }, 1);
}

static uint64_t
of_field(const char *name, uint64_t value)
{
	return of_pair(of_str(name), value);
}

static uint64_t
of_strs(const struct strs *l)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < l->n; i++)
		h = of_pair(h, of_str(l->item[i]));
	return h;
}

static uint64_t
of_strmap(const struct strmap *m)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < m->n; i++)
		h ^= of_field(m->item[i].key, of_str(m->item[i].val));
	return h;
}

static uint64_t
of_addresses(const struct service_address_map *m)
{
	uint64_t	 h = 0;

	for (size_t i = 0; i < m->n; i++)
		h ^= of_field(m->item[i].key, of_str("ServiceAddress") ^
		    of_field("Address", of_str(m->item[i].val.address)) ^
		    of_field("Port", of_int(m->item[i].val.port)));
	return h;
}

static uint64_t
of_proxy(const struct proxy_config *p)
{
	struct wbuf	 w;
	uint64_t	 h;

	if (p == NULL)
		return of_int(0);
	wb_init(&w, 0);
	schema_encode(&proxy_config_schema, p, &w);
	h = of_bytes(w.p, w.len);
	wb_free(&w);
	return h;
}

static uint64_t
of_connect(const struct service_connect *c)
{
	if (c == NULL)
		return of_int(0);
	return of_str("AgentServiceConnect") ^
	    of_field("Native", of_bool(c->native)) ^
	    of_field("SidecarService", of_int(0));
}

/* Fields that Consul 1.8 lacks count if they are set or the version has them. */
static uint64_t
of_newer(const struct agent_service *s, const char *version)
{
	bool		 all = consul_version_has(version, CONSUL_HASH_FIELDS);
	uint64_t	 h = 0;

	if (all)
		h ^= of_field("PeerName", of_str(""));
	if (all || !str_empty(s->socket_path))
		h ^= of_field("SocketPath", of_str(s->socket_path));
	if (s->locality != NULL)
		h ^= of_field("Locality", of_pair(of_str(s->locality->region),
		    of_str(s->locality->zone)));
	return h;
}

uint64_t
content_hash(const struct agent_service *s, const char *version)
{
	return of_str("AgentService") ^ of_newer(s, version) ^
	    of_field("Kind", of_str(s->kind)) ^
	    of_field("ID", of_str(s->id)) ^
	    of_field("Service", of_str(s->service)) ^
	    of_field("Tags", of_strs(&s->tags)) ^
	    of_field("Meta", of_strmap(&s->meta)) ^
	    of_field("Port", of_int(s->port)) ^
	    of_field("Address", of_str(s->address)) ^
	    of_field("TaggedAddresses", of_addresses(&s->tagged_addresses)) ^
	    of_field("Weights", of_str("AgentWeights") ^
		of_field("Passing", of_int(s->weights.passing)) ^
		of_field("Warning", of_int(s->weights.warning))) ^
	    of_field("EnableTagOverride", of_bool(s->enable_tag_override)) ^
	    of_field("CreateIndex", of_int(0)) ^
	    of_field("ModifyIndex", of_int(0)) ^
	    of_field("ContentHash", of_str("")) ^
	    of_field("Proxy", of_proxy(s->proxy)) ^
	    of_field("Connect", of_connect(s->connect));
}
