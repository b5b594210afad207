/*
 * secure: an open cluster becomes a secure one, step by step (common/pki/secure_phase.h).
 * The servers' log has the cluster's step, and members say in their tags how far
 * they are.  Only hosts of neighbouring steps understand each other, so the next
 * step is not requested before every member is near enough.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/pki/secure_phase.h"
#include "common/base/duration.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/departure.h"
#include "common/types/names.h"
#include "common/types/phase.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/build_tag.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/cmd/lock_proto.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/manual_security.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/progress.h"
#include "discoctl/lib/unchanged.h"

#define WAIT_NS	(120 * NS_PER_S)
#define POLL_MS	200
#define RETURN_NS (30 * NS_PER_S)	/* until the catalog follows gossip */
#define EDIT_S	2	/* until a node's tag shows an edit of its files */

enum { ALIVE = 1, LEFT = 3 };		/* as in /v1/agent/members */

static const struct { const char *name, *text; } steps[] = {
#define STEP(id, name, text) { name, text },
	STEPS(STEP)
#undef STEP
};

/* What a member says of itself. */
struct place {
	uint64_t	 order;
	unsigned	 step;
	const char	*cluster;	/* "", or the beginning of its id, and more */
	const char	*key;		/* of its files, against the step; or NULL */
	bool		 alive, disco, server;
	bool		 needs_reload;
};

/* What the phase closed does with a key. */
enum rekey { KEPT, PENDING, REPLACED };

struct secure {
	struct ctl	*ctl;
	struct strs	 except;	/* nodes that nobody waits for */
	int64_t		 wait_ns;
	struct answer	 members;	/* as last seen */
	struct strs	 lost;		/* nodes that have failed, by the catalog:
					   a gossipd that is started anew does not
					   know them */
	struct place	 first;		/* the cluster's own */
	bool		 known;		/* the phase could be read */
	uint64_t	 reached;	/* the latest order of any member */
	uint64_t	 began;		/* the order before this command */
	enum rekey	 gossip_key, root;
};

/* ---- the members ---- */

static void
read_place(const struct json *m, struct place *p)
{
	const struct json	*tags = json_get(m, "Tags");
	const char		*tag = text_of(tags, TAG_SECURE);

	p->order = strtoull(tag, NULL, 10);
	p->step = order_step(p->order) % STEPS_MAX;
	tag += strcspn(tag, ".");
	p->cluster = tag + (*tag == '.');
	p->key = strchr(p->cluster, '.');
	if (p->key != NULL)
		p->key++;
	if ((p->needs_reload = str_equal(p->key, TAG_RELOAD)))
		p->key = NULL;
	p->alive = number_of(m, "Status") == ALIVE;
	p->disco = build_tag_is_disco(text_of(tags, "build"));
	p->server = strcmp(text_of(tags, "role"), "consul") == 0;
}

/* Those that have not left, one after the other. */
static const struct json *
next_member(const struct secure *s, const struct json *m, struct place *p)
{
	m = m != NULL ? m->next : s->members.json == NULL ? NULL :
	    s->members.json->child;
	while (m != NULL && number_of(m, "Status") == LEFT)
		m = m->next;
	if (m != NULL)
		read_place(m, p);
	return m;
}

static int
look_for_lost(struct secure *s, const char *what)
{
	const struct json	*c;
	struct answer		 ans;

	strs_clear(&s->lost);
	if (request(s->ctl, "GET", "/v1/health/state/critical", NULL, what,
	    &ans) == -1)
		return -1;
	for (c = ans.json == NULL ? NULL : ans.json->child; c != NULL;
	    c = c->next)
		if (strcmp(text_of(c, "CheckID"), SERF_HEALTH) == 0 &&
		    !str_equal(text_of(c, "Output"), SERF_STOPPED))
			strs_add(&s->lost, text_of(c, "Node"));
	answer_free(&ans);
	return 0;
}

static enum rekey
rekey_of(const struct json *status, const char *key)
{
	const char	*state = text_of(status, key);

	return strcmp(state, REKEY_PENDING) == 0 ? PENDING :
	    strcmp(state, REKEY_REPLACED) == 0 ? REPLACED : KEPT;
}

static bool
rekey_is_pending(const struct secure *s)
{
	return s->gossip_key == PENDING || s->root == PENDING;
}

/* Returns false if the servers cannot report it. */
static bool
read_order(struct secure *s, uint64_t *order)
{
	const struct json	*n;
	struct answer		 ans;
	bool			 known;

	if (request(s->ctl, "GET", "/v1/disco/secure", NULL, NULL, &ans) == -1)
		return false;
	n = ans.json == NULL ? NULL : json_get(ans.json, "Order");
	if ((known = n != NULL && n->type == JSON_NUMBER))
		*order = strtoull(n->str, NULL, 10);
	s->gossip_key = rekey_of(ans.json, "GossipKey");
	s->root = rekey_of(ans.json, "Root");
	answer_free(&ans);
	return known;
}

/* what NULL: the agent may be busy with a step. */
static int
look(struct secure *s, const char *what)
{
	const struct json	*m = NULL;
	struct place		 p;
	uint64_t		 order = UINT64_MAX;
	bool			 known;

	answer_free(&s->members);
	memset(&s->members, 0, sizeof(s->members));
	memset(&s->first, 0, sizeof(s->first));
	if (look_for_lost(s, what) == -1 || request(s->ctl, "GET",
	    "/v1/agent/members", NULL, what, &s->members) == -1)
		return -1;
	known = read_order(s, &order);
	s->first.cluster = "";
	while ((m = next_member(s, m, &p)) != NULL)
		if (p.order > s->first.order && p.order <= order)
			s->first = p;
	s->reached = s->first.order;
	s->known = known || next_member(s, NULL, &p) != NULL;
	if (known) {
		s->first.order = order;
		s->first.step = order_step(order) % STEPS_MAX;
	}
	return 0;
}

static bool
has_name(const struct strs *list, const char *name)
{
	size_t	i;

	for (i = 0; i < list->n; i++)
		if (strcmp(list->item[i], name) == 0)
			return true;
	return false;
}

static bool
is_excepted(const struct secure *s, const struct json *m)
{
	return has_name(&s->except, text_of(m, "Name"));
}

/* Has it keys that the others do not know? */
static bool
is_stranger(const struct secure *s, const struct place *p)
{
	return p->order != 0 && strncmp(p->cluster, s->first.cluster,
	    TAG_CLUSTER_LEN) != 0;
}

static const char	 failed[] = "the node has failed";

/* Why it is not where the first is; "": it is. */
static const char *
behind(const struct secure *s, const struct place *p)
{
	if (s->first.order == 0)
		return "";
	if (!p->disco)
		return "it runs Consul, which cannot change phases";
	if (is_stranger(s, p))
		return "it has another cluster's keys";
	if (p->key != NULL)
		return "its configuration has a conflicting value for";
	if (!p->alive)
		return failed;
	if (p->needs_reload)
		return "its files have changed; reload its agent";
	return p->order < s->first.order ?
	    "it has not reached the current phase; see its discod.log" : "";
}

static bool
is_member(const struct secure *s, const char *name)
{
	const struct json	*m = NULL;
	struct place		 p;

	while ((m = next_member(s, m, &p)) != NULL)
		if (strcmp(text_of(m, "Name"), name) == 0)
			return true;
	return false;
}

/* ---- showing ---- */

static void
show(const struct secure *s)
{
	struct table		*t = table_new(TABLE_GAP);
	const struct json	*m = NULL;
	unsigned		 step = s->first.step;
	struct place		 p;
	size_t			 i;
	const char		*manual = s->first.order == 0 ?
				    manual_security(s->ctl) : NULL;

	/* Scripts depend on the JSON keys. */
	table_row(t, json_wanted(s->ctl) ? "Node\tAs\tStep\tBehind" :
	    "Node\tType\tPhase\tProblem");
	while ((m = next_member(s, m, &p)) != NULL)
		table_row(t, "%s\t%s\t%s\t%s%s%s", text_of(m, "Name"),
		    p.server ? "server" : "client",
		    manual != NULL ? "manual" : steps[p.step].name,
		    behind(s, &p), p.key != NULL ? " " : "",
		    str_or(p.key, ""));
	for (i = 0; i < s->lost.n; i++)
		if (!is_member(s, s->lost.item[i]))
			table_row(t, "%s\t\t\t%s", s->lost.item[i], failed);
	table_show(t, s->ctl, NULL);
	table_free(t);
	permission_warn(s->ctl, SCOPE_AGENT, "node", "");
	if (!s->known)
		fprintf(stderr, "The security phase is unknown: the servers "
		    "did not report it, and no member is visible\n");
	if (json_wanted(s->ctl) || !s->known)
		return;
	if (manual != NULL) {
		printf(installation_format("\nThe cluster has its own %s.\n"
		    "Phases do not apply to it; see "
		    "docs/guides/manual-security.md\n"), manual);
		return;
	}
	printf("\nThe cluster is in phase %u of %u (%s): %s.\n", step,
	    STEPS_MAX - 1, steps[step].name, steps[step].text);
	if (step < STEP_CLOSED)
		printf(installation_format(
		    "Next, run \"discoctl secure -to=%s\": "
		    "%s.\n"), steps[step + 1].name, steps[step + 1].text);
	if (rekey_is_pending(s))
		puts("The servers will replace the earlier keys once every "
		    "node is running in this phase.");
}

/* Reports what closing the cluster has done with its keys. */
static void
show_keys(const struct secure *s)
{
	FILE	*out = json_wanted(s->ctl) ? stderr : stdout;

	fputs(installation_format(s->gossip_key == REPLACED ?
	    "The gossip key was replaced.\n" :
	    "The gossip key was not replaced. To replace it, run \"discoctl "
	    "keyring -rotate\".\n"), out);
	fputs(installation_format(s->root == REPLACED ?
	    "The CA's root was replaced.\n" :
	    "The CA's root was not replaced, and earlier backups have its key. "
	    "To replace it, run \"discoctl tls rotate\".\n"), out);
}

/* ---- going on ---- */

static void
say_out(const char *name, unsigned to, const char *why, const char *key)
{
	fprintf(stderr, "Phase \"%s\" would lock out %s: %s%s%s\n",
	    steps[to].name, name, installation_format(why),
	    key != NULL ? " " : "", str_or(key, ""));
}

/* Would it and those that take the step understand each other? */
static bool
is_near(const struct secure *s, const struct place *p, unsigned to)
{
	return p->step + 1 >= to && to + 1 >= p->step && !is_stranger(s, p) &&
	    (p->key == NULL || to == STEP_KEYS) &&
	    (!p->needs_reload || to != STEP_CLOSED);
}

/* Else says who would be shut out.  Who is away may miss more than one step. */
static bool
all_near(const struct secure *s, unsigned to)
{
	const struct json	*m = NULL;
	struct place		 p;
	const char		*why;
	size_t			 i;
	bool			 near = true;

	while ((m = next_member(s, m, &p)) != NULL)
		if (!is_near(s, &p, to) && !is_excepted(s, m)) {
			why = behind(s, &p);
			say_out(text_of(m, "Name"), to, *why != '\0' ? why :
			    "it is more than one phase away", p.key);
			near = false;
		}
	for (i = 0; to > STEP_KEYS && to > s->first.step && i < s->lost.n; i++)
		if (!has_name(&s->except, s->lost.item[i])) {
			say_out(s->lost.item[i], to, failed, NULL);
			near = false;
		}
	return near;
}

/* Returns 1 if there are other datacenters, 0 if not, and -1 on an error. */
static int
is_federated(struct secure *s)
{
	struct answer	 ans;
	bool		 several;

	if (request(s->ctl, "GET", "/v1/catalog/datacenters", NULL,
	    "listing datacenters", &ans) == -1)
		return -1;
	several = ans.json != NULL && ans.json->child != NULL &&
	    ans.json->child->next != NULL;
	answer_free(&ans);
	return several;
}

/* The servers of all datacenters gossip with each other. */
static bool
is_alone(struct secure *s)
{
	int	federated = is_federated(s);

	if (federated == 1)
		fprintf(stderr, installation_format(
		    "This cluster spans several datacenters, which "
		    "must be encrypted together; see "
		    "docs/guides/manual-security.md\n"));
	return federated == 0;
}

/* Has everybody followed who can?  Shows how many have. */
static bool
all_there(const struct secure *s, uint64_t order)
{
	const struct json	*m = NULL;
	struct place		 p;
	uint64_t		 there = 0, all = 0;

	while ((m = next_member(s, m, &p)) != NULL)
		if (p.alive && p.disco && !is_excepted(s, m)) {
			all++;
			there += p.order >= order;
		}
	progress_count(there, all);
	return there == all && s->reached >= order;
}

static int
await(struct secure *s, uint64_t order)
{
	struct timespec	pause = { 0, POLL_MS * NS_PER_MS };
	uint64_t	end = lock_now_ms() + (uint64_t)(s->wait_ns /
			    NS_PER_MS);

	while (look(s, NULL) == -1 || !all_there(s, order)) {
		if (lock_now_ms() > end) {
			fprintf(stderr, "Timed out waiting for all nodes to "
			    "reach the new phase; run the command again, or "
			    "increase -wait\n");
			return -1;
		}
		nanosleep(&pause, NULL);
	}
	return 0;
}

/* Does the catalog still list a node as failed that is alive again? */
static bool
any_returning(const struct secure *s)
{
	const struct json	*m = NULL;
	struct place		 p;

	while ((m = next_member(s, m, &p)) != NULL)
		if (p.alive && !is_excepted(s, m) &&
		    has_name(&s->lost, text_of(m, "Name")))
			return true;
	return false;
}

/* Waits a while for such nodes.  Returns -1 if a request fails. */
static int
await_returning(struct secure *s)
{
	struct timespec	pause = { 0, POLL_MS * NS_PER_MS };
	int64_t		ns = s->wait_ns < RETURN_NS ? s->wait_ns : RETURN_NS;
	uint64_t	end = lock_now_ms() + (uint64_t)(ns / NS_PER_MS);

	while (any_returning(s) && lock_now_ms() < end) {
		nanosleep(&pause, NULL);
		if (look(s, "retrieving members") == -1)
			return -1;
	}
	return 0;
}

/*
 * Names each node that has left with the cluster's keys, as one does that is
 * rebooting.  Returns true if there is none.
 */
static bool
none_has_left(const struct secure *s)
{
	const struct json	*m = s->members.json;
	struct place		 p;
	bool			 none = true;

	for (m = m != NULL ? m->child : NULL; m != NULL; m = m->next) {
		const char	*name = text_of(m, "Name");

		read_place(m, &p);
		if (number_of(m, "Status") != LEFT || p.order == 0 ||
		    is_stranger(s, &p))
			continue;
		say_out(name, STEP_CLOSED, "it has left, and would miss the "
		    "new gossip key; start it, or run: discoctl force-leave "
		    "-prune", shell_operands(name, NULL).text);
		none = false;
	}
	return none;
}

/*
 * Prepares the step to the phase closed.  Returns 1 if the keys must stay,
 * because not every node could follow, 0 if not, and -1 on an error.
 */
static int
prepare_closing(struct secure *s)
{
	int	keep;

	sleep(EDIT_S);
	if (look(s, "retrieving members") == -1)
		return -1;
	keep = s->except.n > 0 ? 1 : is_federated(s);
	return keep == 0 && !none_has_left(s) ? -1 : keep;
}

static int
await_rekey(struct secure *s)
{
	struct timespec	pause = { 0, POLL_MS * NS_PER_MS };
	uint64_t	end = lock_now_ms() + (uint64_t)(s->wait_ns /
			    NS_PER_MS), order;

	progress_begin("Replacing the gossip key and the CA's root");
	while (!read_order(s, &order) || rekey_is_pending(s)) {
		if (lock_now_ms() > end) {
			fprintf(stderr, "Timed out waiting for the new keys; "
			    "the leader keeps trying, and logs each failure. "
			    "If a node will not return, remove it with "
			    "PUT /v1/catalog/deregister.\n");
			return -1;
		}
		progress_tick();
		nanosleep(&pause, NULL);
	}
	return 0;
}

static int
take_step(struct secure *s, unsigned to)
{
	uint64_t	 order = order_next(s->first.order, to);
	struct answer	 ans;
	char		*path;
	int		 rc, keep = to == STEP_CLOSED ? prepare_closing(s) : 0;

	if (keep == -1 || await_returning(s) == -1 || !all_near(s, to) ||
	    (s->first.order == 0 && !is_alone(s)))
		return -1;
	progress_begin("Moving the nodes to phase %s", steps[to].name);
	xasprintf(&path, "/v1/disco/secure?order=%llu%s",
	    (unsigned long long)order, keep ? "&keep-keys" : "");
	rc = request(s->ctl, "PUT", path, NULL, "changing the security phase",
	    &ans);
	free(path);
	if (rc == -1)
		return -1;
	answer_free(&ans);
	return await(s, order);
}

static int
go(struct secure *s, const char *to)
{
	unsigned	i = STEP_KEYS;
	int		rc = 0;

	while (i < STEPS_MAX && strcmp(steps[i].name, to) != 0)
		i++;
	if (i == STEPS_MAX) {
		fprintf(stderr, "The -to option must be keys, encrypt, demand, "
		    "tokens or closed\n");
		return 1;
	}
	while (rc == 0 && s->first.step != i)
		rc = take_step(s, s->first.step < i ? s->first.step + 1 :
		    s->first.step - 1);
	if (rc == 0 && i == STEP_CLOSED && s->except.n == 0 &&
	    (s->first.order != s->began || rekey_is_pending(s)))
		rc = await_rekey(s);
	progress_end();
	return rc == 0 ? 0 : 1;
}

int
cmd_secure(struct ctl *c, int argc, char **argv)
{
	struct secure		 s = { .ctl = c, .wait_ns = WAIT_NS };
	const char		*to = NULL;
	const struct opt	 opts[] = {
		{ "except", OPT_LIST, &s.except, "<node>",
		  "Continue without this node, even if that locks it out. The "
		  "phase closed then replaces no key.", NULL },
		{ "to", OPT_STR, &to, "<step>",
		  "Move the cluster forward or back to this phase: keys, "
		  "encrypt, demand, tokens or closed.", NULL },
		{ "wait", OPT_DUR, &s.wait_ns, "<duration>",
		  "How long to wait for all nodes to reach each phase. "
		  "Default: 2m.", NULL },
		{ 0 }
	};
	bool			 changes;
	int			 rc = 0;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (look(&s, "retrieving members") == -1)
		return 1;
	s.began = s.first.order;
	changes = rekey_is_pending(&s);
	if (to != NULL)
		rc = s.known ? go(&s, to) : 1;
	show(&s);
	changes = changes || s.first.order != s.began;
	if (to != NULL && rc == 0 && !changes && !json_wanted(c))
		puts(NOTHING_CHANGED);
	if (to != NULL && rc == 0 && changes && s.first.step == STEP_CLOSED &&
	    !rekey_is_pending(&s))
		show_keys(&s);
	conditions_warn_of_split(c);
	answer_free(&s.members);
	strs_clear(&s.except);
	strs_clear(&s.lost);
	return rc;
}
