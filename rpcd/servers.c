/*
 * The list of servers, made from members, and its order.
 */
#include <bsd/string.h>
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/rng.h"
#include "common/pki/identity.h"
#include "common/schema/schema.h"
#include "common/types/errors.h"
#include "common/types/names.h"
#include "rpcd/name_set.h"
#include "rpcd/servers.h"

#define REBALANCE_MS		120000
#define REBALANCE_JITTER_MS	60000
/* New connections a second that a whole cluster makes to one server. */
#define REBALANCE_PER_SERVER	64
/* Plus 1 ms per node, so that all nodes send at most 1,000 probes a second. */
#define PROBE_MS		1500
#define PROBE_JITTER_MS		500
/* A server that has lost its leader usually has another after this time. */
#define ELECTION_MS		2000
/* An error lists this many servers, so that it fits IMSG_DIAL_FAILED. */
#define ERROR_NAMES_MAX		5

struct entry {
	TAILQ_ENTRY(entry)	 entry;
	struct server_id	 id;
	uint64_t		 overdue_ms;	/* first failure + election */
	uint64_t		 failed_ms;	/* of the last failed probe */
	uint64_t		 passed_ms;	/* of the last good one */
	char			 cluster[CLUSTER_ID_SIZE];	/* "": no tag */
	bool			 failing;	/* its last probe has failed */
	bool			 left;		/* and another had a leader */
	bool			 took_over;	/* from Consul's servers */
	bool			 failed;	/* see is_last_choice() */
	bool			 excluded;	/* it is never chosen */
	bool			 seen;
};
TAILQ_HEAD(entries, entry);

/* Another datacenter, known as long as one of its servers is a member. */
struct remote {
	TAILQ_ENTRY(remote)	 entry;
	char			*dc;
	struct entries		 alive, failed;
	uint64_t		 shuffle_ms;	/* when next; 0: now */
};

struct servers {
	char		*dc;
	struct entries	 list;
	size_t		 n;
	TAILQ_HEAD(, remote) remotes;
	bool		 listing;
	bool		 following;	/* this node is a follower */
	struct name_set	 alive;		/* all members of the LAN pool */
	struct msg_home	 home;
	char		*shun_error;	/* for servers_none_error() */
};

struct servers *
servers_new(const char *datacenter)
{
	struct servers	*s = xcalloc(1, sizeof(*s));

	TAILQ_INIT(&s->list);
	TAILQ_INIT(&s->remotes);
	s->dc = xstrdup(datacenter);
	return s;
}

void
servers_set_following(struct servers *s)
{
	s->following = true;
}

static void
entry_free(struct entries *list, struct entry *e)
{
	TAILQ_REMOVE(list, e, entry);
	free(e->id.name);
	free(e->id.dc);
	free(e);
}

static void
entry_drop(struct servers *s, struct entry *e)
{
	entry_free(&s->list, e);
	s->n--;
}

static void
remote_free(struct servers *s, struct remote *r)
{
	while (!TAILQ_EMPTY(&r->alive))
		entry_free(&r->alive, TAILQ_FIRST(&r->alive));
	while (!TAILQ_EMPTY(&r->failed))
		entry_free(&r->failed, TAILQ_FIRST(&r->failed));
	TAILQ_REMOVE(&s->remotes, r, entry);
	free(r->dc);
	free(r);
}

void
servers_free(struct servers *s)
{
	if (s == NULL)
		return;
	while (!TAILQ_EMPTY(&s->list))
		entry_drop(s, TAILQ_FIRST(&s->list));
	while (!TAILQ_EMPTY(&s->remotes))
		remote_free(s, TAILQ_FIRST(&s->remotes));
	name_set_clear(&s->alive);
	schema_clear(&msg_home_schema, &s->home);
	free(s->shun_error);
	free(s->dc);
	free(s);
}

/* ---- members ---- */

static bool
decimal(const char *s, unsigned long max, unsigned long *out)
{
	unsigned long	 v = 0;

	if (s == NULL || *s == '\0')
		return false;
	for (; *s != '\0'; s++) {
		if (*s < '0' || *s > '9')
			return false;
		v = v * 10 + (unsigned long)(*s - '0');
		if (v > max)
			return false;
	}
	*out = v;
	return true;
}

/* Does the text contain x.y.z? */
static bool
has_version(const char *s)
{
	const char	*p;
	int		 part;

	for (; s != NULL && *s != '\0'; s++) {
		for (p = s, part = 0; part < 3; part++) {
			if (part > 0 && *p++ != '.')
				break;
			if (*p < '0' || *p > '9')
				break;
			while (*p >= '0' && *p <= '9')
				p++;
		}
		if (part == 3)
			return true;
	}
	return false;
}

/* Is it a server of the datacenter by tags and address, alive or not? */
static bool
parse(const struct member *m, const char *dc, struct sockaddr_storage *addr,
    const char **why)
{
	static const char *const	 numbers[] = {
		"raft_vsn", "expect", "vsn_min", "vsn_max", "wan_join_port"
	};
	const char			*v;
	unsigned long			 port, n;
	size_t				 i;

	*why = NULL;
	if ((v = strmap_get(&m->tags, "role")) == NULL ||
	    strcmp(v, "consul") != 0 ||
	    (v = strmap_get(&m->tags, "dc")) == NULL || strcmp(v, dc) != 0)
		return false;
	if (!decimal(strmap_get(&m->tags, "port"), 65535, &port) || port == 0)
		*why = "tag port";
	else if (!decimal(strmap_get(&m->tags, "vsn"), 255, &n))
		*why = "tag vsn";
	else if (!has_version(strmap_get(&m->tags, "build")))
		*why = "tag build";
	else if (addr_parse(str_or(m->addr, ""), (uint16_t)port, addr) == -1)
		*why = "address";
	for (i = 0; i < NELEM(numbers) && *why == NULL; i++) {
		v = strmap_get(&m->tags, numbers[i]);
		if (v != NULL && !decimal(v, 65535, &n))
			*why = numbers[i];
	}
	if (*why != NULL)
		return false;
	addr_set_port(addr, (uint16_t)port);
	return true;
}

bool
servers_parse(const struct member *m, const char *dc,
    struct sockaddr_storage *addr, const char **why)
{
	*why = NULL;
	return !m->wan && m->status == MEMBER_ALIVE &&
	    parse(m, dc, addr, why);
}

static struct entry *
entry_in(const struct entries *list, const char *name)
{
	struct entry	*e;

	TAILQ_FOREACH(e, list, entry)
		if (strcmp(e->id.name, name) == 0)
			return e;
	return NULL;
}

static struct entry *
entry_find(const struct servers *s, const char *name)
{
	return entry_in(&s->list, name);
}

static void
entry_set(const struct servers *s, struct entry *e, const struct member *m,
    const struct sockaddr_storage *addr)
{
	bool	 peer = s->following && !m->wan;

	e->id.addr = *addr;
	e->id.disco = strmap_get(&m->tags, "disco") != NULL;
	e->id.follower = strmap_get(&m->tags, TAG_STANDBY) != NULL;
	/*
	 * A Consul server has the tag even if it has only a CA and serves no
	 * TLS.  Its Raft peers rely on the tag all the same.
	 */
	e->id.use_tls = strmap_get(&m->tags, "use_tls") != NULL &&
	    (e->id.disco || e->id.follower || peer);
	e->failed = m->status == MEMBER_FAILED;
	e->id.suspect = m->suspect || e->failed;
	e->took_over = strmap_get(&m->tags, TAG_TAKEOVER) != NULL;
	e->seen = true;
}

/* After a takeover, the data of the remaining Consul servers is out of date. */
static void
entries_exclude(struct entries *list, bool followers)
{
	struct entry	*e;
	bool		 took_over = false;

	TAILQ_FOREACH(e, list, entry)
		took_over |= e->took_over;
	TAILQ_FOREACH(e, list, entry)
		e->excluded = e->id.follower ? followers :
		    took_over && !e->id.disco;
}

static void
remotes_exclude(struct servers *s)
{
	struct remote	*r;

	TAILQ_FOREACH(r, &s->remotes, entry)
		entries_exclude(&r->alive, false);
}

/* Returns the first entry that may have a leader, or NULL. */
static struct entry *
entry_candidate(const struct entries *list)
{
	struct entry	*e;

	TAILQ_FOREACH(e, list, entry)
		if (!e->excluded && !e->id.suspect && !e->failing)
			break;
	return e;
}

static bool
entry_usable(const struct entries *list, const struct entry *e)
{
	return !e->excluded && !e->id.suspect &&
	    (!e->left || entry_candidate(list) == NULL);
}

/* A lower rank is better. */
static unsigned
entry_rank(const struct entries *list, const struct entry *e)
{
	if (e->failed)
		return 4;
	return (entry_usable(list, e) ? 0 : 2) + e->id.follower;
}

/* Returns the entry that gets new calls, or NULL if there is none. */
static struct entry *
entry_preferred(const struct entries *list)
{
	struct entry	*e, *best = NULL;

	TAILQ_FOREACH(e, list, entry)
		if (!e->excluded && (best == NULL ||
		    entry_rank(list, e) < entry_rank(list, best)))
			best = e;
	return best;
}

/* ---- several clusters in the LAN pool ---- */

static bool
is_home(const struct servers *s, const struct entry *e)
{
	return e->cluster[0] != '\0' && str_equal(e->cluster, s->home.cluster);
}

/* A server that is starting may turn out to be one of a shunned cluster. */
static bool
is_shunned(const struct servers *s, const struct entry *e)
{
	if (strcmp(e->cluster, CLUSTER_ID_NONE) == 0)
		return s->home.shunned.n > 0 &&
		    !strs_has(&s->home.servers, e->id.name);
	return strs_has(&s->home.shunned, e->cluster);
}

static void
local_exclude(struct servers *s)
{
	struct entry	*e;

	entries_exclude(&s->list, s->following);
	TAILQ_FOREACH(e, &s->list, entry)
		e->excluded |= is_shunned(s, e);
}

/* Puts the home cluster first, so that a newcomer gets no call before a probe. */
static void
entry_set_cluster(struct servers *s, struct entry *e, const char *cluster)
{
	struct entry	*other;

	if (strcmp(e->cluster, cluster) == 0)
		return;
	(void)strlcpy(e->cluster, cluster, sizeof(e->cluster));
	TAILQ_REMOVE(&s->list, e, entry);
	TAILQ_FOREACH(other, &s->list, entry)
		if (is_home(s, e) && other->cluster[0] != '\0' &&
		    !is_home(s, other)) {
			TAILQ_INSERT_BEFORE(other, e, entry);
			return;
		}
	TAILQ_INSERT_TAIL(&s->list, e, entry);
}

void
servers_set_home(struct servers *s, const struct msg_home *home)
{
	struct wbuf	 w;

	schema_clear(&msg_home_schema, &s->home);
	schema_copy(&msg_home_schema, &s->home, home);
	local_exclude(s);
	wb_init(&w, 0);
	wb_str(&w, ERR_NO_SERVERS "; this client shuns another cluster while "
	    "its own servers are members; if they are gone for good, run "
	    "force-leave here for each of them:");
	for (size_t i = 0; i < home->servers.n && i < ERROR_NAMES_MAX; i++)
		wb_printf(&w, " %.128s", home->servers.item[i]);
	free(s->shun_error);
	s->shun_error = wb_detach_str(&w);
}

const char *
servers_none_error(const struct servers *s)
{
	const struct entry	*e;

	TAILQ_FOREACH(e, &s->list, entry)
		if (strs_has(&s->home.shunned, e->cluster))
			return s->shun_error;
	return ERR_NO_SERVERS;
}

static bool
has_rivals(const struct servers *s)
{
	const struct entry	*e, *first = NULL;

	TAILQ_FOREACH(e, &s->list, entry) {
		if (e->excluded || e->cluster[0] == '\0' ||
		    strcmp(e->cluster, CLUSTER_ID_NONE) == 0)
			continue;
		if (first == NULL)
			first = e;
		else if (strcmp(e->cluster, first->cluster) != 0)
			return true;
	}
	return false;
}

const struct server_id *
servers_in_doubt(const struct servers *s)
{
	const struct entry	*e;

	if (s->listing || !has_rivals(s))
		return NULL;
	TAILQ_FOREACH(e, &s->list, entry)
		if (is_home(s, e) && entry_usable(&s->list, e))
			return &e->id;
	return servers_first(s);
}

/* ---- other datacenters ---- */

static struct remote *
remote_find(const struct servers *s, const char *dc)
{
	struct remote	*r;

	TAILQ_FOREACH(r, &s->remotes, entry)
		if (strcmp(r->dc, dc) == 0)
			return r;
	return NULL;
}

static struct remote *
remote_get(struct servers *s, const char *dc)
{
	struct remote	*r = remote_find(s, dc);

	if (r != NULL)
		return r;
	r = xcalloc(1, sizeof(*r));
	r->dc = xstrdup(dc);
	TAILQ_INIT(&r->alive);
	TAILQ_INIT(&r->failed);
	TAILQ_INSERT_TAIL(&s->remotes, r, entry);
	return r;
}

/* Drops the server of that name; NULL: all that the new list did not have. */
static void
remotes_forget(struct servers *s, const char *name)
{
	struct remote	*r, *next;
	struct entries	*list;
	struct entry	*e, *after;
	int		 i;

	TAILQ_FOREACH_SAFE(r, &s->remotes, entry, next) {
		for (i = 0; i < 2; i++) {
			list = i == 0 ? &r->alive : &r->failed;
			TAILQ_FOREACH_SAFE(e, list, entry, after)
				if (name == NULL ? !e->seen :
				    strcmp(e->id.name, name) == 0)
					entry_free(list, e);
		}
		if (TAILQ_EMPTY(&r->alive) && TAILQ_EMPTY(&r->failed))
			remote_free(s, r);
	}
}

static void
remotes_unseen(struct servers *s)
{
	struct remote	*r;
	struct entry	*e;

	TAILQ_FOREACH(r, &s->remotes, entry) {
		TAILQ_FOREACH(e, &r->alive, entry)
			e->seen = false;
		TAILQ_FOREACH(e, &r->failed, entry)
			e->seen = false;
	}
}

/* A member of the WAN pool.  A server that is known keeps its place. */
static void
remote_member(struct servers *s, const struct member *m)
{
	struct sockaddr_storage	 addr;
	const char		*why, *dc = strmap_get(&m->tags, "dc");
	struct remote		*r = NULL;
	struct entry		*e = NULL;
	bool			 alive = m->status == MEMBER_ALIVE;

	if (identity_is_datacenter(dc) && strcmp(dc, s->dc) != 0 && !m->self &&
	    (alive || m->status == MEMBER_FAILED) &&
	    parse(m, dc, &addr, &why)) {
		r = remote_get(s, dc);
		e = entry_in(alive ? &r->alive : &r->failed, m->name);
	}
	if (e == NULL)
		remotes_forget(s, m->name);
	if (r == NULL)
		return;
	if (e == NULL) {
		/* remotes_forget() may have freed r with its last server. */
		r = remote_get(s, dc);
		e = xcalloc(1, sizeof(*e));
		e->id.name = xstrdup(m->name);
		e->id.dc = xstrdup(dc);
		TAILQ_INSERT_TAIL(alive ? &r->alive : &r->failed, e, entry);
		r->shuffle_ms = 0;
	}
	entry_set(s, e, m, &addr);
}

static void
entries_shuffle(struct entries *list, struct rng *rng)
{
	struct entries	 out;
	struct entry	*e;
	size_t		 n = 0;
	uint32_t	 i;

	TAILQ_FOREACH(e, list, entry)
		n++;
	TAILQ_INIT(&out);
	for (; n > 0; n--) {
		e = TAILQ_FIRST(list);
		for (i = rng_below(rng, (uint32_t)n); i > 0; i--)
			e = TAILQ_NEXT(e, entry);
		TAILQ_REMOVE(list, e, entry);
		TAILQ_INSERT_TAIL(&out, e, entry);
	}
	TAILQ_CONCAT(list, &out, entry);
}

const struct server_id *
servers_remote(struct servers *s, const char *dc, uint64_t now_ms,
    struct rng *rng, size_t *n, const char **why)
{
	struct remote	*r = remote_find(s, dc);
	struct entry	*e;

	*n = 0;
	if (r == NULL || entry_preferred(&r->alive) == NULL) {
		*why = r == NULL ? ERR_NO_DC_PATH :
		    "Remote DC has no server currently reachable";
		return NULL;
	}
	if (now_ms >= r->shuffle_ms) {
		entries_shuffle(&r->alive, rng);
		r->shuffle_ms = now_ms + REBALANCE_MS +
		    rng_below(rng, REBALANCE_JITTER_MS);
	}
	TAILQ_FOREACH(e, &r->alive, entry)
		(*n)++;
	return &entry_preferred(&r->alive)->id;
}

void
servers_each_cut_off(const struct servers *s,
    bool (*is_down)(const struct server_id *, void *),
    void (*fn)(const char *, size_t, void *), void *arg)
{
	const struct remote	*r;
	const struct entry	*e;
	size_t			 n, down;

	TAILQ_FOREACH(r, &s->remotes, entry) {
		n = 0;
		TAILQ_FOREACH(e, &r->failed, entry)
			n++;
		down = n;
		TAILQ_FOREACH(e, &r->alive, entry) {
			n++;
			down += e->id.suspect || is_down(&e->id, arg);
		}
		if (down == n)
			fn(r->dc, n, arg);
	}
}

/* ---- the list ---- */

void
servers_begin(struct servers *s)
{
	struct entry	*e;

	s->listing = true;
	name_set_clear(&s->alive);
	TAILQ_FOREACH(e, &s->list, entry)
		e->seen = false;
	remotes_unseen(s);
}

void
servers_end(struct servers *s)
{
	struct entry	*e, *next;

	if (!s->listing)
		return;
	s->listing = false;
	TAILQ_FOREACH_SAFE(e, &s->list, entry, next)
		if (!e->seen)
			entry_drop(s, e);
	remotes_forget(s, NULL);
	local_exclude(s);
	remotes_exclude(s);
}

/*
 * A follower keeps a Consul server that has failed in gossip.  After a cut, it
 * can lead again long before gossip notices its return.
 */
static bool
is_last_choice(const struct servers *s, const struct member *m)
{
	return s->following && m->status == MEMBER_FAILED &&
	    strmap_get(&m->tags, "disco") == NULL &&
	    strmap_get(&m->tags, TAG_STANDBY) == NULL;
}

static void
local_member(struct servers *s, const struct member *m)
{
	struct sockaddr_storage	 addr;
	struct entry		*e;
	const char		*why;

	name_set_put(&s->alive, m->name, m->status == MEMBER_ALIVE);
	e = entry_find(s, m->name);
	/* This server itself is not called over the network. */
	if (m->self || !(is_last_choice(s, m) ? parse(m, s->dc, &addr, &why) :
	    servers_parse(m, s->dc, &addr, &why))) {
		if (e != NULL)
			entry_drop(s, e);
		return;
	}
	if (e == NULL) {
		e = xcalloc(1, sizeof(*e));
		e->id.name = xstrdup(m->name);
		TAILQ_INSERT_TAIL(&s->list, e, entry);
		s->n++;
	}
	entry_set(s, e, m, &addr);
	entry_set_cluster(s, e, str_or(strmap_get(&m->tags, TAG_CLUSTER), ""));
}

void
servers_member(struct servers *s, const struct member *m)
{
	if (str_empty(m->name))
		return;
	if (m->wan) {
		remote_member(s, m);
		remotes_exclude(s);
	} else {
		local_member(s, m);
		local_exclude(s);
	}
}

/* ---- the order ---- */

size_t
servers_count(const struct servers *s)
{
	return s->n;
}

size_t
servers_nodes(const struct servers *s)
{
	return s->alive.n;
}

const struct server_id *
servers_first(const struct servers *s)
{
	struct entry	*e = entry_preferred(&s->list);

	return e == NULL ? NULL : &e->id;
}

const struct server_id *
servers_after(const struct servers *s, size_t failures)
{
	const struct entry	*e;
	size_t			 turn = 0;

	TAILQ_FOREACH(e, &s->list, entry)
		turn += !e->excluded && !e->id.follower;
	TAILQ_FOREACH(e, &s->list, entry)
		if (failures > 0 && !e->excluded && e->id.follower &&
		    turn++ == failures)
			return &e->id;
	return servers_first(s);
}

const struct server_id *
servers_find(const struct servers *s, const char *name)
{
	struct entry	*e = entry_find(s, name);

	return e == NULL ? NULL : &e->id;
}

const struct server_id *
servers_find_in(const struct servers *s, const char *dc, const char *name)
{
	const struct remote	*r;
	const struct entry	*e;

	if (dc == NULL)
		return servers_find(s, name);
	if ((r = remote_find(s, dc)) == NULL ||
	    (e = entry_in(&r->alive, name)) == NULL)
		return NULL;
	return &e->id;
}

const struct server_id *
servers_at(const struct servers *s, const struct sockaddr_storage *addr)
{
	struct entry	*e;

	TAILQ_FOREACH(e, &s->list, entry)
		if (addr_equal_ip(&e->id.addr, addr) &&
		    addr_port(&e->id.addr) == addr_port(addr))
			return &e->id;
	return NULL;
}

static void
first_to_last(struct entries *list, const char *name)
{
	struct entry	*e = entry_preferred(list);

	if (e == NULL || strcmp(e->id.name, name) != 0)
		return;
	TAILQ_REMOVE(list, e, entry);
	TAILQ_INSERT_TAIL(list, e, entry);
}

void
servers_failed(struct servers *s, const char *name)
{
	struct remote	*r;

	first_to_last(&s->list, name);
	TAILQ_FOREACH(r, &s->remotes, entry)
		first_to_last(&r->alive, name);
}

/* Returns the alive servers of a datacenter, which may be unknown. */
static const struct entries *
entries_of(const struct servers *s, const char *dc)
{
	static const struct entries	 none;
	const struct remote		*r;

	if (dc == NULL)
		return &s->list;
	return (r = remote_find(s, dc)) != NULL ? &r->alive : &none;
}

bool
servers_have_better(const struct servers *s, const char *dc, const char *name)
{
	const struct entries	*list = entries_of(s, dc);
	const struct entry	*e;

	if ((e = entry_in(list, name)) != NULL && entry_usable(list, e))
		return false;
	return (e = entry_preferred(list)) != NULL && !e->id.suspect;
}

bool
servers_have_choice(const struct servers *s, const char *dc)
{
	const struct entry	*e = TAILQ_FIRST(entries_of(s, dc));

	return e != NULL && TAILQ_NEXT(e, entry) != NULL;
}

bool
servers_have_follower(const struct servers *s, const char *dc)
{
	const struct entry	*e;

	TAILQ_FOREACH(e, entries_of(s, dc), entry)
		if (e->id.follower)
			return true;
	return dc == NULL && s->following;
}

bool
servers_may_have_leader(const struct servers *s, const char *dc)
{
	return entry_candidate(entries_of(s, dc)) != NULL;
}

void
servers_shuffled(const struct servers *s, struct rng *rng, struct strs *out)
{
	struct entry	*e;
	char		*t;
	size_t		 i, j;

	memset(out, 0, sizeof(*out));
	TAILQ_FOREACH(e, &s->list, entry)
		if (!is_shunned(s, e))
			strs_add(out, e->id.name);
	for (i = out->n; i > 1; i--) {
		j = rng_below(rng, (uint32_t)i);
		t = out->item[i - 1];
		out->item[i - 1] = out->item[j];
		out->item[j] = t;
	}
}

void
servers_adopt(struct servers *s, const struct strs *order)
{
	struct entry	*e;
	size_t		 i;

	if (order->n == 0 || entry_find(s, order->item[0]) == NULL)
		return;
	/* Servers that joined since are not in the order, and come last. */
	for (i = order->n; i > 0; i--) {
		if ((e = entry_find(s, order->item[i - 1])) == NULL)
			continue;
		TAILQ_REMOVE(&s->list, e, entry);
		TAILQ_INSERT_HEAD(&s->list, e, entry);
	}
}

uint64_t
servers_rebalance_ms(const struct servers *s, struct rng *rng)
{
	uint64_t	 ms, spread;

	ms = REBALANCE_MS + rng_below(rng, REBALANCE_JITTER_MS);
	if (s->n == 0)
		return ms;
	spread = s->alive.n * 1000 / (REBALANCE_PER_SERVER * s->n);
	return ms > spread ? ms : spread;
}

/* ---- probes ---- */

uint64_t
servers_probe_ms(const struct servers *s, struct rng *rng)
{
	return PROBE_MS + s->alive.n + rng_below(rng, PROBE_JITTER_MS);
}

/*
 * Asks a server that is due to be left once more.  It may have learned of the
 * same leader since its last probe.
 */
static void
probe_passed(const struct entries *list, struct entry *e, uint64_t now_ms,
    struct probe_plan *plan)
{
	const struct entry	*other;

	plan->changed = e->failing;
	e->failing = e->left = false;
	e->passed_ms = now_ms;
	TAILQ_FOREACH(other, list, entry)
		if (other->failing && !other->left &&
		    other->failed_ms >= other->overdue_ms) {
			plan->other = &other->id;
			break;
		}
}

/* Returns a server that has passed a probe since e last failed one, or NULL. */
static struct entry *
entry_successor(const struct entries *list, const struct entry *e)
{
	struct entry	*other;

	if (e->failed_ms < e->overdue_ms)
		return NULL;
	TAILQ_FOREACH(other, list, entry)
		if (!other->excluded && !other->id.suspect && !other->failing &&
		    other->passed_ms >= e->failed_ms)
			break;
	return other;
}

static void
probe_failed(struct entries *list, struct entry *e, uint64_t now_ms,
    struct probe_plan *plan)
{
	struct entry	*other;

	if (!e->failing) {
		e->failing = true;
		e->overdue_ms = now_ms + ELECTION_MS;
	} else if (!e->left && (other = entry_successor(list, e)) != NULL) {
		e->left = plan->changed = true;
		plan->successor = &other->id;
		TAILQ_REMOVE(list, other, entry);
		TAILQ_INSERT_HEAD(list, other, entry);
	} else if (!e->left && now_ms >= e->overdue_ms &&
	    (other = entry_candidate(list)) != NULL)
		plan->other = &other->id;
	e->failed_ms = now_ms;
}

void
servers_probed(struct servers *s, const char *dc, const char *name,
    enum probe_result result, uint64_t now_ms, struct rng *rng,
    struct probe_plan *plan)
{
	struct remote	*r = dc != NULL ? remote_find(s, dc) : NULL;
	struct entries	*list = r != NULL ? &r->alive : &s->list;
	struct entry	*e;
	uint64_t	 nservers = 0;

	memset(plan, 0, sizeof(*plan));
	plan->delay_ms = servers_probe_ms(s, rng);
	if ((dc != NULL && r == NULL) || (e = entry_in(list, name)) == NULL)
		return;
	if (result == PROBE_LEADER)
		probe_passed(list, e, now_ms, plan);
	else if (result != PROBE_REFUSED)
		probe_failed(list, e, now_ms, plan);
	if (!(plan->again = e->failing))
		return;
	if (now_ms < e->overdue_ms)
		plan->delay_ms = e->overdue_ms - now_ms;
	else if (e->left || entry_candidate(list) == NULL) {
		/* An outage of all servers causes no more probes than usual. */
		TAILQ_FOREACH(e, list, entry)
			nservers++;
		plan->delay_ms *= nservers;
	}
}
