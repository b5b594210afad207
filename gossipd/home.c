/*
 * The home cluster of a client; see home.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "gossipd/home.h"

#define FILE_VERSION	1

#define HOME_SERVER(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , cluster, "Cluster", 0, NULL)			\
	F(T, BOOL, , shunned, "Shunned", S_OMIT, NULL)			\
	F(T, BOOL, , dev, "Dev", S_OMIT, NULL)				\
	/* Gossip has listed it since the start. */			\
	F(T, BOOL, , listed, "Listed", S_NOJSON, NULL)			\
	F(T, BOOL, , alive, "Alive", S_NOJSON, NULL)
SCHEMA_DECLARE(home_server, HOME_SERVER)
SCHEMA_DEFINE(home_server, HOME_SERVER)

#define HOME(F, T)							\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, STR, , cluster, "Cluster", 0, NULL)			\
	F(T, LIST, home_server, servers, "Servers", S_EMPTY, NULL)	\
	/* When a successor may become the home cluster, or 0. */	\
	F(T, UINT, , succession_ms, "Succession", S_NOJSON, NULL)
SCHEMA_DECLARE(home, HOME)
SCHEMA_DEFINE(home, HOME)

#define FOREACH_SERVER(s, h)						\
	for (size_t i_ = 0; i_ < (h)->servers.n &&			\
	    ((s) = &(h)->servers.item[i_]) != NULL; i_++)

struct home *
home_new(void)
{
	struct home *h = xcalloc(1, sizeof(*h));

	h->version = FILE_VERSION;
	return h;
}

void
home_free(struct home *h)
{
	if (h != NULL)
		schema_clear(&home_schema, h);
	free(h);
}

/* ---- questions ---- */

static bool
is_cluster_id(const char *text)
{
	const size_t len = strlen(str_or(text, ""));

	return len > 0 && len < CLUSTER_ID_SIZE && text[0] != '0' &&
	    strspn(text, "0123456789abcdef") == len;
}

static struct home_server *
find(const struct home *h, const char *name)
{
	struct home_server *s;

	FOREACH_SERVER(s, h)
		if (strcmp(s->name, name) == 0)
			return s;
	return NULL;
}

/* Returns a server of the cluster, preferably a live one, or NULL. */
static const struct home_server *
server_of(const struct home *h, const char *cluster)
{
	const struct home_server *s, *found = NULL;

	FOREACH_SERVER(s, h)
		if (str_equal(s->cluster, cluster) && (found == NULL || s->alive))
			found = s;
	return found;
}

/* Returns the only live cluster that is not shunned, or NULL.  Dev comes last. */
static const char *
only_candidate(const struct home *h)
{
	const struct home_server *s, *best = NULL;

	FOREACH_SERVER(s, h)
		if (s->alive && !s->shunned && (best == NULL || !s->dev))
			best = s;
	FOREACH_SERVER(s, h)
		if (s->alive && !s->shunned && s->dev == best->dev &&
		    !str_equal(s->cluster, best->cluster))
			return NULL;
	return best == NULL ? NULL : best->cluster;
}

bool
home_has_server(const struct home *h, const char *name)
{
	return find(h, name) != NULL;
}

const char *
home_shunned_server(const struct home *h)
{
	const struct home_server *s;

	FOREACH_SERVER(s, h)
		if (s->shunned && s->alive)
			return s->name;
	return NULL;
}

void
home_describe(const struct home *h, struct msg_home *m)
{
	const struct home_server *s;

	*m = (struct msg_home){ .cluster = xstrdup(h->cluster) };
	FOREACH_SERVER(s, h)
		if (s->shunned && !strs_has(&m->shunned, s->cluster))
			strs_add(&m->shunned, s->cluster);
	FOREACH_SERVER(s, h)
		if (m->shunned.n > 0 && str_equal(s->cluster, h->cluster))
			strs_add(&m->servers, s->name);
}

/* ---- changes ---- */

/* NULL stands for all clusters. */
static void
set_shunned(struct home *h, const char *cluster, bool shunned)
{
	struct home_server *s;

	FOREACH_SERVER(s, h)
		if (cluster == NULL || str_equal(s->cluster, cluster))
			s->shunned = shunned;
}

/* This moves the last server into its place. */
static void
remove_server(struct home *h, struct home_server *s)
{
	schema_clear(&home_server_schema, s);
	*s = h->servers.item[--h->servers.n];
}

static void
set_cluster(struct home *h, struct home_server *s, const char *cluster)
{
	const struct home_server *peer = server_of(h, cluster);

	s->shunned = peer != NULL && peer->shunned;
	/* One of our servers was recovered, or was moved to that cluster. */
	if (s->cluster != NULL && str_equal(s->cluster, h->cluster)) {
		set_shunned(h, cluster, false);
		s->shunned = false;
	}
	str_set(&s->cluster, cluster);
}

void
home_put_server(struct home *h, const char *name, const char *cluster,
    bool alive, bool dev)
{
	struct home_server	*s = find(h, name);
	const bool		 has_log = is_cluster_id(cluster);

	if (s == NULL && (!has_log || h->servers.n == HOME_SERVERS_MAX))
		return;
	if (s == NULL) {
		s = VEC_ADD(&h->servers);
		s->name = xstrdup(name);
	}
	/* A server that is starting keeps its cluster, but does not serve it. */
	if (has_log && !str_equal(s->cluster, cluster)) {
		set_cluster(h, s, cluster);
		s->dev = dev;
	}
	s->listed = true;
	s->alive = alive && has_log;
}

void
home_remove_server(struct home *h, const char *name)
{
	struct home_server *s = find(h, name);

	if (s != NULL)
		remove_server(h, s);
}

void
home_remove_absent(struct home *h)
{
	for (size_t i = h->servers.n; i-- > 0;)
		if (!h->servers.item[i].listed)
			remove_server(h, &h->servers.item[i]);
}

/* Servers may have been replaced while this node was down. */
static void
remove_superseded(struct home *h)
{
	for (size_t i = h->servers.n; i-- > 0;) {
		struct home_server *s = &h->servers.item[i];

		if (!s->listed && server_of(h, s->cluster)->alive)
			remove_server(h, s);
	}
}

/* A dev agent is never the successor of a real cluster. */
static void
shun_dev_agents(struct home *h)
{
	const struct home_server *own = server_of(h, h->cluster), *s;

	if (own == NULL || own->dev)
		return;
	FOREACH_SERVER(s, h)
		if (s->dev && !str_equal(s->cluster, h->cluster))
			set_shunned(h, s->cluster, true);
}

static void
follow_successor(struct home *h, uint64_t now_ms)
{
	const struct home_server	*own = server_of(h, h->cluster);
	const char			*next;

	shun_dev_agents(h);
	if ((own != NULL && own->alive) || (next = only_candidate(h)) == NULL) {
		h->succession_ms = 0;
		return;
	}
	if (h->succession_ms == 0)
		h->succession_ms = now_ms + HOME_SUCCESSION_MS;
	if (own != NULL && now_ms < h->succession_ms)
		return;
	h->succession_ms = 0;
	str_set(&h->cluster, next);
	shun_dev_agents(h);
}

bool
home_settle(struct home *h, uint64_t now_ms)
{
	remove_superseded(h);
	follow_successor(h, now_ms);
	if (server_of(h, h->cluster) == NULL) {
		set_shunned(h, NULL, false);
		follow_successor(h, now_ms);
	}
	return h->succession_ms != 0;
}

void
home_found(struct home *h, const char *cluster)
{
	const struct home_server	*own = server_of(h, cluster);
	struct home_server		*s;

	if (own == NULL || own->shunned)
		return;
	str_set(&h->cluster, cluster);
	FOREACH_SERVER(s, h)
		if (s->alive && !str_equal(s->cluster, cluster))
			set_shunned(h, s->cluster, true);
}

/* ---- the file ---- */

char *
home_encode(const struct home *h)
{
	struct jw	*w = jw_new(false);
	const char	*text;
	char		*copy;
	size_t		 len;

	schema_json_encode(&home_schema, h, w);
	text = jw_text(w, &len);
	copy = xmemdup_str(text, len);
	jw_free(w);
	return copy;
}

static bool
is_valid(const struct home *h)
{
	const struct home_server *s;

	if (h->version != FILE_VERSION || h->servers.n > HOME_SERVERS_MAX ||
	    (!str_empty(h->cluster) && !is_cluster_id(h->cluster)))
		return false;
	FOREACH_SERVER(s, h)
		if (str_empty(s->name) || !is_cluster_id(s->cluster) ||
		    s->shunned != server_of(h, s->cluster)->shunned ||
		    (s->shunned && str_equal(s->cluster, h->cluster)))
			return false;
	return true;
}

bool
home_decode(struct home *h, const char *text, size_t len)
{
	char		 err[128];
	struct json	*j = json_parse(text, len, err, sizeof(err));
	struct home	 stored = { 0 };
	const bool	 valid = j != NULL && schema_json_decode(&home_schema, j,
			    0, &stored, err, sizeof(err), NULL) == 0 &&
			    is_valid(&stored);

	json_free(j);
	if (valid)
		*h = stored;
	else
		schema_clear(&home_schema, &stored);
	return valid;
}
