/*
 * Internal.KeyringRotate: another gossip key for all pools, by the operations
 * of keyring.c, which Consul's agents know, too.
 *
 *	look -> install the new key -> look -> use it -> look
 *	     -> remove another one -> look -> ... -> only the new one is there
 *
 * What is next follows from the last look alone: an old key goes only when
 * every member has the new one and encrypts with it.
 *
 * Failures: after a member has refused, been silent or failed, it looks again,
 * because queries and responses can be lost.  The third failure ends it, and
 * the error names the member.
 * By then both keys are wherever one of them is in use, so all go on to hear
 * each other.  An automatic retry continues with the same key.  An operator's
 * rotation always makes a new one, because a member that has since been
 * excluded may hold the last one, and removes that one with the rest.
 *
 * Two at a time could remove each other's key, so one server does it: the
 * leader of the primary datacenter, or where none is named, of the first by
 * name.  Others send the call there.  It goes on when its caller is gone.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "catalogd/server/pool/pool_int.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/phase.h"

#define KEY_BYTES	32
#define CHANGES_MAX	64	/* more do not settle: somebody adds keys */
#define FAILURES_MAX	3	/* operations that some member has missed */
#define FORWARD_MS	290000	/* a little less than apid waits */
#define LOOK_MS		60000	/* at the clock, which may be set */
#define AGAIN_MS	600000	/* after a failure */
#define ELECTION_NS	(300 * NS_PER_S) /* so long another leader may do it */

enum rotate_cause { ROTATE_ANEW, ROTATE_AGAIN, ROTATE_BY_CLOCK };

struct rotation {
	struct gossip		*g;
	struct gossip_call	*call;		/* an operation; NULL: idle */
	char			*operation;
	char			*key;		/* NULL: none is half done */
	char			*token;
	char			*by;	/* who wants it, for the history */
	unsigned		 nchanges, nfailures;

	struct ev_timer		*clock;
	int64_t			 every_ns, looked_ns;
	bool			 by_clock;
};

struct rotation *
rotation_new(struct gossip *g)
{
	struct rotation	*r = xcalloc(1, sizeof(*r));

	r->g = g;
	return r;
}

static void
secret_free(char **s)
{
	if (*s != NULL)
		explicit_bzero(*s, strlen(*s));
	free(*s);
	*s = NULL;
}

void
rotation_free(struct rotation *r)
{
	ev_timer_free(r->clock);
	secret_free(&r->key);
	secret_free(&r->token);
	free(r->operation);
	free(r->by);
	free(r);
}

/* ---- the end ---- */

/* Answers all who wait for it.  Each answer may end other calls. */
static void
tell(struct rotation *r, const char *error, const uint8_t *body, size_t len)
{
	struct gossip_call	*c;

	do {
		TAILQ_FOREACH(c, &r->g->open, entry)
			if (c->method == &internal_keyring_rotate_method &&
			    c->step == STEP_LAN && c->sent_on == NULL)
				break;
		if (c == NULL)
			return;
		c->step = STEP_END;
		c->error = xstrdup(error);
		if (len > 0)
			wb_bytes(&c->reply, body, len);
		gossip_run(c);
	} while (true);
}

static void
stopped(struct rotation *r, const char *why)
{
	char	*text;

	xasprintf(&text, "gossip key rotation stopped at the %s step: %s%s",
	    r->operation, why, r->nchanges == 0 ? "" : "; the old keys remain "
	    "installed, and the next rotation finishes the work");
	log_warnx("keyring: %s", text);
	secret_free(&r->token);
	if (r->by_clock) {
		r->looked_ns = 0;
		ev_timer_set(r->clock, AGAIN_MS);
	}
	tell(r, text, NULL, 0);
	free(text);
}

static void
finished(struct rotation *r, const uint8_t *body, size_t len)
{
	struct keyring_request	 q = { .operation = (char[]){ "rotate" },
				    .token = r->token, .by = r->by };

	log_info("keyring: all members have switched to a new key");
	keyring_report(r->g, &q, NULL);
	secret_free(&r->key);
	secret_free(&r->token);
	tell(r, NULL, body, len);
}

/* ---- steps ---- */

static void
put_error(const struct keyring_response *a, struct wbuf *w)
{
	size_t	i;

	if (str_empty(a->error))
		return;
	wb_printf(w, "%s%s%s: %s", w->len > 0 ? "; " : "",
	    str_or(a->datacenter, ""), a->wan ? " (WAN)" : " (LAN)", a->error);
	for (i = 0; i < a->messages.n; i++)
		wb_printf(w, ", %s: %s", a->messages.item[i].key,
		    str_or(a->messages.item[i].val, ""));
}

/* How many members have this key? */
static int64_t
count_of(const struct intmap *keys, const char *key)
{
	size_t	i;

	for (i = 0; i < keys->n; i++)
		if (strcmp(keys->item[i].key, key) == 0)
			return keys->item[i].val;
	return 0;
}

/* A key that is not this one; NULL: there is none. */
static const char *
other_key(const struct keyring_responses *a, const char *key)
{
	const struct intmap	*keys;
	size_t			 i, j;

	for (i = 0; i < a->responses.n; i++) {
		keys = &a->responses.item[i].keys;
		for (j = 0; j < keys->n; j++)
			if (strcmp(keys->item[j].key, key) != 0)
				return keys->item[j].key;
	}
	return NULL;
}

/* The operation that is next, and its key.  NULL: all have only the new one. */
static const char *
next_operation(const struct keyring_responses *a, const char **key)
{
	const struct keyring_response	*p;
	const char			*old;
	size_t				 i;

	for (i = 0; i < a->responses.n; i++) {
		p = &a->responses.item[i];
		if (count_of(&p->keys, *key) < p->num_nodes)
			return "install";
	}
	for (i = 0; i < a->responses.n; i++) {
		p = &a->responses.item[i];
		if (count_of(&p->primary_keys, *key) < p->num_nodes)
			return "use";
	}
	if ((old = other_key(a, *key)) == NULL)
		return NULL;
	*key = old;
	return "remove";
}

static void	 on_operation(enum call_status, const char *, const uint8_t *,
		    size_t, void *);

static void
operate(struct rotation *r, const char *operation, const char *key)
{
	struct keyring_request	 q = { .every = true };
	struct msg_call		 m = { .flags = CALL_ADMIN };
	struct wbuf		 w;

	str_set(&r->operation, operation);
	m.method = (char[]){ "Internal.KeyringOperation" };
	q.operation = r->operation;
	q.key = (char *)(uintptr_t)key;
	q.token = r->token;
	q.by = r->by;
	wb_init(&w, 0);
	schema_encode(&keyring_request_schema, &q, &w);
	r->call = gossip_call(r->g, &m, w.p, w.len, on_operation, r);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
}

static void
looked(struct rotation *r, const struct keyring_responses *a,
    const uint8_t *body, size_t len)
{
	const char	*key = r->key, *operation = next_operation(a, &key);

	if (operation == NULL)
		finished(r, body, len);
	else if (r->nchanges++ == CHANGES_MAX)
		stopped(r, "the keyring keeps changing during the rotation");
	else
		operate(r, operation, key);
}

static void
on_operation(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct rotation			*r = arg;
	struct keyring_responses	 a;
	struct wbuf			 w;
	char				*why;
	size_t				 i;

	r->call = NULL;
	if (status == CALL_OK && schema_decode_all(&keyring_responses_schema,
	    body, len, &a, &error) == -1)
		status = CALL_ERROR;
	if (status != CALL_OK) {
		stopped(r, str_or(error, "gossipd is not running"));
		return;
	}
	wb_init(&w, 0);
	for (i = 0; i < a.responses.n; i++)
		put_error(&a.responses.item[i], &w);
	why = wb_detach_str(&w);
	if (!str_empty(why) && ++r->nfailures == FAILURES_MAX)
		stopped(r, why);
	else if (str_empty(why) && strcmp(r->operation, "list") == 0)
		looked(r, &a, body, len);
	else
		operate(r, "list", NULL);
	free(why);
	schema_clear(&keyring_responses_schema, &a);
}

static void
begin(struct rotation *r, const char *token, const char *by,
    enum rotate_cause cause)
{
	uint8_t	 key[KEY_BYTES];

	if (r->call != NULL)
		return;		/* one is under way, and does for both */
	if (r->key == NULL || cause == ROTATE_ANEW) {
		secret_free(&r->key);
		if (getrandom(key, sizeof(key), 0) != sizeof(key))
			fatal("getrandom");
		r->key = base64_text(key, sizeof(key));
		explicit_bzero(key, sizeof(key));
	}
	str_set(&r->token, token);
	str_set(&r->by, by);
	r->nchanges = r->nfailures = 0;
	r->by_clock = cause == ROTATE_BY_CLOCK;
	operate(r, "list", NULL);
}

/* ---- where ---- */

/* The datacenter that rotates for all.  The caller frees it. */
static char *
home(const struct gossip *g)
{
	struct strs	 names;
	char		*name;

	if (!str_empty(g->primary))
		return xstrdup(g->primary);
	datacenters_names(g->dcs, &names);
	name = xstrdup(names.n > 0 ? names.item[0] :
	    datacenters_own(g->dcs));
	strs_clear(&names);
	return name;
}

static void
on_sent_on(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	c->sent_on = NULL;
	c->step = STEP_END;
	if (status != CALL_OK)
		c->error = xstrdup(str_or(error, "no response"));
	else
		wb_bytes(&c->reply, body, len);
	gossip_run(c);
}

/*
 * Has the datacenter dc, or the leader of this one, do it.  A call that came
 * the same way goes no further: whoever sent it saw another order of things.
 */
static void
send_on(struct gossip_call *c, const char *dc, const char *leader)
{
	struct msg_call	 m = { 0 };
	struct wbuf	 w;

	m.method = (char[]){ "Internal.KeyringRotate" };
	if (dc != NULL) {
		m.target = CALL_DC;
		m.datacenter = (char *)(uintptr_t)dc;
		m.flags = CALL_VIA_DC;
	} else {
		m.target = CALL_SERVER;
		m.server = (char *)(uintptr_t)leader;
		m.flags = CALL_VIA_SERVER;
	}
	if (c->via & m.flags || (dc == NULL && leader == NULL)) {
		c->error = xstrdup(ERR_NO_LEADER);
		return;
	}
	wb_init(&w, 0);
	schema_encode(&keyring_request_schema, &c->keyring, &w);
	c->sent_on = c->g->remote.call(&m, w.p, w.len, FORWARD_MS, on_sent_on,
	    c, c->g->remote.arg);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
}

static const char *
leader_of(const struct gossip *g)
{
	return g->remote.leader == NULL ? "" : g->remote.leader(g->remote.arg);
}

static void
on_leader(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	(void)status;
	(void)error;
	(void)body;
	(void)len;
	c->sent_on = NULL;
	/* A server that was starting has loaded root's token by now. */
	if (c->admin && !str_empty(gossip_admin_token(c)))
		str_set(&c->keyring.token, gossip_admin_token(c));
	gossip_run(c);
}

/* Waits for a leader with a read, which is held while there is none. */
static void
await_leader(struct gossip_call *c)
{
	struct dc_request	 q = { 0 };
	struct msg_call		 m = { .flags = CALL_ADMIN };
	struct wbuf		 w;

	m.target = CALL_HERE;
	m.method = (char[]){ "Operator.RaftGetConfiguration" };
	q.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs);
	wb_init(&w, 0);
	schema_encode(&dc_request_schema, &q, &w);
	c->sent_on = c->g->remote.call(&m, w.p, w.len, FORWARD_MS, on_leader, c,
	    c->g->remote.arg);
	wb_free(&w);
}

static bool
rotate_run(struct gossip_call *c)
{
	const char	*leader = leader_of(c->g);
	char		*dc;
	bool		 first = c->step == STEP_START;

	if (c->step == STEP_END)
		return false;
	c->step = STEP_LAN;
	dc = home(c->g);
	if (strcmp(dc, datacenters_own(c->g->dcs)) != 0)
		send_on(c, dc, NULL);
	else if (leader == NULL && first)
		await_leader(c);
	else if (leader == NULL || *leader != '\0')
		send_on(c, NULL, leader);
	else
		begin(c->g->rotation, c->keyring.token, c->keyring.by,
		    str_equal(c->keyring.operation, KEYRING_RESUME) ?
		    ROTATE_AGAIN : ROTATE_ANEW);
	free(dc);
	return c->error == NULL;
}

const struct gossip_method internal_keyring_rotate_method = {
	.run = rotate_run, .keyring = true
};

/* ---- by the clock ---- */

/* Has a multiple of the interval passed since the last look? */
static bool
is_due(const struct rotation *r, int64_t now)
{
	return r->looked_ns / r->every_ns != now / r->every_ns;
}

static bool
is_ours(const struct gossip *g)
{
	const char	*leader = leader_of(g);
	char		*dc = home(g);
	bool		 ours;

	ours = leader != NULL && *leader == '\0' &&
	    strcmp(dc, datacenters_own(g->dcs)) == 0;
	free(dc);
	return ours;
}

static void
on_clock(void *arg)
{
	struct rotation	*r = arg;
	struct rights	*rights = r->g->rights;
	int64_t		 now = ev_wall_ns(), left;

	left = (r->every_ns - now % r->every_ns) / NS_PER_MS + 1;
	ev_timer_set(r->clock, left < LOOK_MS ? (uint64_t)left : LOOK_MS);
	if (is_due(r, now) && is_ours(r->g))
		begin(r, rights == NULL ? NULL : rights_admin_secret(rights),
		    "encrypt_rotate", ROTATE_BY_CLOCK);
	else if (is_due(r, now) && now % r->every_ns < ELECTION_NS)
		return;
	r->looked_ns = now;
}

void
gossip_rotate_every(struct gossip *g, int64_t ns)
{
	struct rotation	*r = g->rotation;

	if (ns == r->every_ns)
		return;
	r->every_ns = ns;
	r->looked_ns = ev_wall_ns();
	if (r->clock == NULL)
		r->clock = ev_timer_new(g->ev, on_clock, r);
	if (ns > 0)
		ev_timer_set(r->clock, 0);
	else
		ev_timer_stop(r->clock);
}
