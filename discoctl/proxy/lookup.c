/*
 * Lookups of host names for the proxy; see lookup.h.
 */
#include <netdb.h>
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/host_cache.h"
#include "discoctl/proxy/lookup.h"

struct lookup_pool {
	struct tasks		*tasks;
	struct host_cache	*cache;
};

struct lookup {
	struct host_cache	*cache;
	uint32_t		 id;
	char			*name;
	struct msg_resolved	 result;
};

static void
resolve(struct ctl *, void *arg)
{
	const struct addrinfo	 hints = { .ai_socktype = SOCK_STREAM };
	struct lookup		*l = arg;
	struct addrinfo		*found;
	char			 ip[ADDR_TEXT_MAX];
	const int		 error = getaddrinfo(l->name, NULL, &hints, &found);

	if (error != 0) {
		str_set(&l->result.error, gai_strerror(error));
		return;
	}
	for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
		if (getnameinfo(a->ai_addr, a->ai_addrlen, ip, sizeof(ip), NULL,
		    0, NI_NUMERICHOST) == 0)
			strs_add(&l->result.addrs, ip);
	freeaddrinfo(found);
}

static void
on_done(void *arg)
{
	struct lookup	*l = arg;

	host_cache_resolved(l->cache, l->id, &l->result);
	schema_clear(&msg_resolved_schema, &l->result);
	free(l->name);
	free(l);
}

static void
start(uint32_t id, const char *name, void *arg)
{
	const struct lookup_pool	*pool = arg;
	struct lookup			*l = xmalloc(sizeof(*l));

	*l = (struct lookup){
		.cache = pool->cache, .id = id, .name = xstrdup(name)
	};
	task_start(pool->tasks, resolve, on_done, l);
}

struct host_cache *
lookup_cache_new(struct ev *ev, struct tasks *tasks)
{
	struct lookup_pool	*pool = xmalloc(sizeof(*pool));

	pool->tasks = tasks;
	pool->cache = host_cache_new(ev, start, pool);
	return pool->cache;
}
