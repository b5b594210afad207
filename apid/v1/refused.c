/*
 * The list of refused writes, and /v1/disco/refused; see refused.h.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/rpc/authz.h"
#include "apid/v1/handlers.h"
#include "apid/v1/refused.h"
#include "common/base/digest.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/types/errors.h"
#include "common/types/refused.h"

#define ENTRIES_MAX	64
#define NAME_MAX_BYTES	256
#define KEEP_MS		3600000
#define HIDDEN_REASON	"the reason is shown only to the token that was " \
			"refused, and to one that may read all nodes and " \
			"services"

/* What a caller must be allowed to read in order to see an entry. */
enum object {
	OBJECT_SERVICE,		/* the named service */
	OBJECT_KEY,		/* the named key */
	OBJECT_CATALOG,		/* all nodes and services */
	OBJECT_OTHER,		/* everything, as with acl:write */
	OBJECT_NONE		/* The request is not a write. */
};

/*
 * The first row that is a prefix of the route applies.  The path of any other
 * route can end in a secret, such as a session's ID, so it is not kept.
 */
static const struct {
	const char	*prefix;
	enum object	 object;
} objects[] = {
	{ "/v1/agent/service/register", OBJECT_SERVICE },
	{ "/v1/catalog/register", OBJECT_SERVICE },
	{ "/v1/disco/lease/", OBJECT_SERVICE },
	{ "/v1/kv/", OBJECT_KEY },
	{ "/v1/disco/kv/expiring/", OBJECT_KEY },
	{ "/v1/disco/kv/rollback/", OBJECT_KEY },
	{ "/v1/agent/service/", OBJECT_CATALOG },
	{ "/v1/agent/check/", OBJECT_CATALOG },
	{ "/v1/catalog/", OBJECT_CATALOG },
	{ "/v1/acl/rules/translate", OBJECT_NONE },
	{ "/v1/acl/templated-policy/", OBJECT_NONE },
	{ "/v1/agent/connect/authorize", OBJECT_NONE },
	{ "/v1/disco/sidecar-report", OBJECT_NONE },
	{ "/v1/discovery-chain/", OBJECT_NONE },
	{ "/v1/internal/", OBJECT_NONE },
	{ "/v1/agent/reload", OBJECT_NONE }	/* reload-failed reports it. */
};

struct entry {
	struct refused_write	 write;
	const struct route	*route;
	enum object		 object;
	uint8_t			 token[DIGEST_SHA256_LEN];	/* or zeros */
	uint64_t		 owner;		/* A hash of the sender. */
	uint64_t		 last_ms;
};

struct refused {
	struct entry	entry[ENTRIES_MAX];	/* The oldest is first. */
	size_t		n;
};

struct refused *
refused_new(void)
{
	return xcalloc(1, sizeof(struct refused));
}

/* Takes an entry out of the list, and leaves its strings to the caller. */
static struct entry
take(struct refused *all, size_t i)
{
	struct entry e = all->entry[i];

	all->n--;
	memmove(&all->entry[i], &all->entry[i + 1], (all->n - i) * sizeof(e));
	return e;
}

static void
drop(struct refused *all, size_t i)
{
	struct entry e = take(all, i);

	schema_clear(&refused_write_schema, &e.write);
}

static void
expire(struct refused *all, uint64_t now_ms)
{
	while (all->n > 0 && now_ms - all->entry[0].last_ms >= KEEP_MS)
		drop(all, 0);
}

/* Drops the oldest entry of the sender that has the most entries. */
static void
evict(struct refused *all)
{
	size_t victim = 0, most = 0, n;

	for (size_t i = 0; i < all->n; i++) {
		n = 0;
		for (size_t j = i; j < all->n; j++)
			n += all->entry[j].owner == all->entry[i].owner;
		if (n > most) {
			most = n;
			victim = i;
		}
	}
	drop(all, victim);
}

/* ---- recording ---- */

static enum object
object_of(const struct route *route)
{
	for (size_t i = 0; i < NELEM(objects); i++)
		if (strncmp(route->path, objects[i].prefix,
		    strlen(objects[i].prefix)) == 0)
			return objects[i].object;
	return OBJECT_OTHER;
}

/* Returns the name, which the caller frees.  A lease's path is SERVICE/ID. */
static char *
name_of(const struct request *r, enum object *object)
{
	const char	*name = str_or(r->tail, str_or(r->body_name, ""));
	size_t		 len = *object == OBJECT_SERVICE && *r->tail != '\0' ?
			    strcspn(name, "/") : strlen(name);

	if (*object == OBJECT_SERVICE && len == 0)
		*object = OBJECT_CATALOG;
	/* A name that was cut could be one that other tokens may read. */
	if (len > NAME_MAX_BYTES)
		*object = OBJECT_OTHER;
	return xstrndup(name, *object == OBJECT_OTHER ? 0 : len);
}

static void
digest_token(const struct request *r, uint8_t digest[DIGEST_SHA256_LEN])
{
	memset(digest, 0, DIGEST_SHA256_LEN);
	if (r->asker.token != NULL)
		digest_sha256(r->asker.token, strlen(r->asker.token), digest);
}

/* An error from an outage is not a refusal. Other conditions report those. */
static bool
is_refusal(const char *error)
{
	return !str_empty(error) && !err_is_no_leader(error) &&
	    !err_is_no_servers(error) && !err_is_timeout(error) &&
	    !err_is_path_lost(error) && (err_is_rate_limited(error) ||
	    !err_is_not_executed(error));
}

/*
 * disco's own clients show the error to their user.  Other programs often remove
 * or renew what is already gone, and repeat a request that was throttled.
 */
static bool
is_routine(const struct request *r)
{
	return client_shows_errors(r) || r->status == 404 || r->status == 429 ||
	    err_is_not_registered(r->error);
}

/* Anyone can invent a token, so only a resolved one identifies the sender. */
static void
describe(struct entry *e, const struct request *r)
{
	struct refused_write	*w = &e->write;
	char			 text[CLIENT_OWNER_MAX];

	digest_token(r, e->token);
	(void)client_owner(r, err_is_permission_denied(r->error) ?
	    r->asker.token : NULL, text);
	e->owner = hash_bytes(text, strlen(text), 0);
	e->last_ms = ev_now(r->apid->ev);
	str_set(&w->method, r->method_text);
	str_set(&w->reason, r->error);
	str_set(&w->client, client_text(r, text, sizeof(text)));
	w->status = r->status;
	w->routine = is_routine(r);
	w->last = gotime_of(ev_wall_ns());
	if (w->count++ == 0)
		w->first = w->last;
}

static void
record(struct refused *all, size_t i, const struct request *r,
    enum object object, const char *name)
{
	struct entry e = { .route = r->route, .object = object };

	if (i < all->n)
		e = take(all, i);
	else {
		e.write.path = xstrdup(r->route->path);
		e.write.resource = xstrdup(object == OBJECT_SERVICE ?
		    "service" : object == OBJECT_KEY ? "key" : "");
		e.write.name = xstrdup(name);
	}
	describe(&e, r);
	if (all->n == ENTRIES_MAX)
		evict(all);
	all->entry[all->n++] = e;
}

void
refused_note(const struct request *r)
{
	struct refused	*all = r->apid->refused;
	bool		 succeeded = r->status < 300;
	enum object	 object;
	char		*name;
	size_t		 i = 0;

	if ((r->method & M_WRITES) == 0 || r->route == NULL ||
	    (succeeded ? all->n == 0 : !is_refusal(r->error)) ||
	    (object = object_of(r->route)) == OBJECT_NONE)
		return;
	expire(all, ev_now(r->apid->ev));
	name = name_of(r, &object);
	while (i < all->n && (all->entry[i].route != r->route ||
	    strcmp(all->entry[i].write.name, name) != 0))
		i++;
	if (!succeeded)
		record(all, i, r, object, name);
	else if (i < all->n)
		drop(all, i);
	free(name);
}

/* ---- showing ---- */

/* Indexes of the ACL decisions. Those for the entries begin at MAY_ENTRIES. */
enum { MAY_NODES, MAY_SERVICES, MAY_EVERYTHING, MAY_ENTRIES };

static bool
allowed(const struct acl_authorized *a, size_t i)
{
	return a == NULL || (i < a->decided.n && a->decided.item[i].allow);
}

/*
 * Returns true if the caller may see the entry.  A reason can name other
 * services, and is removed unless the caller has received it or may read all.
 */
static bool
filter(struct entry *e, const struct acl_authorized *a, size_t i, bool own)
{
	bool catalog = allowed(a, MAY_NODES) && allowed(a, MAY_SERVICES);

	if (own || allowed(a, MAY_EVERYTHING))
		return true;
	if (!catalog) {
		str_set(&e->write.reason, err_is_denial(e->write.reason) ?
		    ERR_PERMISSION_DENIED : HIDDEN_REASON);
		str_set(&e->write.client, "");
	}
	if (e->object == OBJECT_SERVICE || e->object == OBJECT_KEY)
		return allowed(a, MAY_ENTRIES + i);
	return e->object == OBJECT_CATALOG && catalog;
}

/* The decisions are NULL for a caller that may see everything. */
static void
reply_list(struct request *r, const struct acl_authorized *a, void *arg)
{
	struct refused		*copy = arg;
	struct refused_list	 list = { .writes.set = true };
	struct jw		*jw = json_of(r);
	struct entry		*e;
	uint8_t			 token[DIGEST_SHA256_LEN];

	digest_token(r, token);
	for (size_t i = copy->n; i-- > 0;) {
		e = &copy->entry[i];
		if (filter(e, a, i, r->asker.token != NULL &&
		    memcmp(e->token, token, sizeof(token)) == 0))
			schema_copy(&refused_write_schema,
			    VEC_ADD(&list.writes), &e->write);
	}
	schema_json_encode(&refused_list_schema, &list, jw);
	reply_json(r, jw);
	schema_clear(&refused_list_schema, &list);
}

static void
copy_free(void *arg)
{
	struct refused *copy = arg;

	while (copy->n > 0)
		drop(copy, copy->n - 1);
	free(copy);
}

static void
add_question(struct acl_authorize *q, const char *resource, const char *access,
    const char *name)
{
	*(struct acl_asked *)VEC_ADD(&q->asked) = (struct acl_asked){
		.resource = xstrdup(resource), .access = xstrdup(access),
		.segment = xstrdup(name)
	};
}

/* The list can change during authorization, so the response uses a copy. */
void
ep_disco_refused(struct request *r)
{
	struct refused		*all = r->apid->refused, *copy = refused_new();
	struct acl_authorize	 q = { 0 };

	expire(all, ev_now(r->apid->ev));
	*copy = *all;
	for (size_t i = 0; i < all->n; i++)
		schema_copy(&refused_write_schema, &copy->entry[i].write,
		    &all->entry[i].write);
	if (!r->apid->http.acl || r->asker.admin) {
		reply_list(r, NULL, copy);
		copy_free(copy);
		return;
	}
	add_question(&q, "node", "read-prefix", "");
	add_question(&q, "service", "read-prefix", "");
	add_question(&q, "acl", "write", "");
	for (size_t i = 0; i < copy->n; i++)
		add_question(&q, copy->entry[i].object == OBJECT_KEY ? "key" :
		    "service", "read", copy->entry[i].write.name);
	rights_decide(r, &q, reply_list, copy, copy_free);
}
