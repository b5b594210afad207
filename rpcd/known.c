/*
 * Two short lists: the servers among gossip's members, by name and pool, and
 * the addresses that were dialled for raft.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/pki/identity.h"
#include "rpcd/known.h"

#define DIALLED_MAX	64		/* as many servers as a log names */

struct known_server {
	TAILQ_ENTRY(known_server) entry;
	char			*name, *dc;
	bool			 wan;		/* its row of the WAN pool */
	bool			 seen;
	struct sockaddr_storage	 addr;
};

struct dialled {
	struct sockaddr_storage	 addr;
	uint64_t		 ms;		/* the last time; 0: unused */
};

struct known {
	char			*dc;
	TAILQ_HEAD(, known_server) servers;
	struct dialled		 dialled[DIALLED_MAX];
	bool			 listing;
};

struct known *
known_new(const char *datacenter)
{
	struct known	*k = xcalloc(1, sizeof(*k));

	k->dc = xstrdup(datacenter);
	TAILQ_INIT(&k->servers);
	return k;
}

static void
server_forget(struct known *k, struct known_server *s)
{
	TAILQ_REMOVE(&k->servers, s, entry);
	free(s->name);
	free(s->dc);
	free(s);
}

void
known_free(struct known *k)
{
	if (k == NULL)
		return;
	while (!TAILQ_EMPTY(&k->servers))
		server_forget(k, TAILQ_FIRST(&k->servers));
	free(k->dc);
	free(k);
}

void
known_begin(struct known *k)
{
	struct known_server	*s;

	k->listing = true;
	TAILQ_FOREACH(s, &k->servers, entry)
		s->seen = false;
}

void
known_end(struct known *k)
{
	struct known_server	*s, *next;

	if (!k->listing)
		return;
	k->listing = false;
	TAILQ_FOREACH_SAFE(s, &k->servers, entry, next)
		if (!s->seen)
			server_forget(k, s);
}

/*
 * A server that failed stays known: it may be back before gossip notices.  One
 * that left has to join again.
 */
static bool
is_server(const struct known *k, const struct member *m,
    struct sockaddr_storage *addr)
{
	const char	*role = strmap_get(&m->tags, "role");
	const char	*dc = strmap_get(&m->tags, "dc");

	return !m->self && role != NULL && strcmp(role, "consul") == 0 &&
	    identity_is_datacenter(dc) && (m->wan || strcmp(dc, k->dc) == 0) &&
	    (m->status == MEMBER_ALIVE || m->status == MEMBER_LEAVING ||
	    m->status == MEMBER_FAILED) &&
	    addr_parse(str_or(m->addr, ""), 0, addr) == 0;
}

void
known_member(struct known *k, const struct member *m)
{
	struct sockaddr_storage	 addr;
	struct known_server	*s;

	if (str_empty(m->name))
		return;
	TAILQ_FOREACH(s, &k->servers, entry)
		if (s->wan == m->wan && strcmp(s->name, m->name) == 0)
			break;
	if (!is_server(k, m, &addr)) {
		if (s != NULL)
			server_forget(k, s);
		return;
	}
	if (s == NULL) {
		s = xcalloc(1, sizeof(*s));
		s->name = xstrdup(m->name);
		s->wan = m->wan;
		TAILQ_INSERT_TAIL(&k->servers, s, entry);
	}
	str_set(&s->dc, strmap_get(&m->tags, "dc"));
	s->addr = addr;
	s->seen = true;
}

/* Takes the place of the address itself, or of the one dialled longest ago. */
void
known_dialled(struct known *k, const struct sockaddr_storage *addr,
    uint64_t now_ms)
{
	struct dialled	*d, *at = &k->dialled[0];
	size_t		 i;

	for (i = 0; i < DIALLED_MAX; i++) {
		d = &k->dialled[i];
		if (d->ms != 0 && addr_equal_ip(&d->addr, addr)) {
			at = d;
			break;
		}
		if (d->ms < at->ms)
			at = d;
	}
	at->addr = *addr;
	at->ms = now_ms;
}

bool
known_at(const struct known *k, const struct sockaddr_storage *addr, bool own,
    uint64_t now_ms)
{
	const struct known_server	*s;
	const struct dialled		*d;
	size_t				 i;

	TAILQ_FOREACH(s, &k->servers, entry)
		if (addr_equal_ip(&s->addr, addr) &&
		    (!own || strcmp(s->dc, k->dc) == 0))
			return true;
	for (i = 0; i < DIALLED_MAX; i++) {
		d = &k->dialled[i];
		if (d->ms != 0 && now_ms - d->ms < KNOWN_DIALLED_MS &&
		    addr_equal_ip(&d->addr, addr))
			return true;
	}
	return false;
}

const char *
known_datacenter(const struct known *k, size_t i)
{
	const struct known_server	*s;

	TAILQ_FOREACH(s, &k->servers, entry)
		if (i-- == 0)
			return s->dc;
	return NULL;
}
