/*
 * gossipd: this node's membership in the LAN pool and, on a server, in the WAN
 * pool.  Here are start, the cores' clock, leaving and the end; gossipd.h lists
 * the other files.
 *
 * Start: configuration, keyrings, snapshots; this node comes alive; then it
 * contacts the members of an earlier life, start_join and retry_join, all at
 * once.
 *
 * The other daemons hear the list of members once it is worth telling: after a
 * restart, when the first member of the earlier life has answered.  If the
 * suite was up meanwhile, calls wait for that, too: a caller that asks for the
 * members, or has a key changed on all of them, means those that were there.
 */
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "gossipd/dev_yield.h"
#include "gossipd/gossipd.h"
#include "gossipd/home_keeper.h"

/* ---- the last working address, for discod/address.c ---- */

/* A node that has never reached a member remembers its first address. */
static void
send_last_address(struct gossipd *g)
{
	struct snapshot	*s = g->lan.snapshot;
	const char	*ip;

	if (*snapshot_address(s) == '\0')
		snapshot_set_address(s, g->agent.advertise_addr, false);
	ip = snapshot_address(s);
	ipc_send(child_parent(g->child), IMSG_LAST_ADDRESS,
	    !snapshot_address_is_confirmed(s), ip, strlen(ip), -1);
}

static void
confirm_address(struct gossipd *g)
{
	if (g->address_works || swim_count_alive(serf_swim(g->lan.serf)) == 0)
		return;
	g->address_works = true;
	snapshot_rejoined(g->lan.snapshot);
	snapshot_set_address(g->lan.snapshot, g->agent.advertise_addr, true);
	ipc_send(child_parent(g->child), IMSG_LAST_ADDRESS, 0, NULL, 0, -1);
}

/* ---- the first gossip key ---- */

/* Returns true if the pool has another member, and encrypted input. */
static bool
key_works(const struct pool *p)
{
	return p != NULL && p->layers.sealed &&
	    swim_count_alive(serf_swim(p->serf)) > 0;
}

static bool
has_client(const struct pool *p)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;

	while ((m = serf_member_next(p->serf, &i)) != NULL)
		if (!consul_valid_server(ident_meta(m->id)))
			return true;
	return false;
}

static void
confirm_keys(struct gossipd *g)
{
	struct pool	*wan = pool_of(g, true);

	if ((!g->lan.key_unconfirmed && !g->wan.key_unconfirmed) ||
	    (!key_works(&g->lan) && !key_works(wan)))
		return;
	/*
	 * All servers of a new datacenter can have the same mistyped key.  Its
	 * clients keep that key, so the LAN pool must then keep it too.
	 */
	if (wan == NULL || g->conf.start_join_wan.n == 0 ||
	    pool_count_servers(wan, 1) > 0) {
		files_keyring_confirm(&g->lan);
		files_keyring_confirm(&g->wan);
	} else if (g->lan.key_unconfirmed && has_client(&g->lan))
		files_keyring_confirm(&g->lan);
}

/* ---- the clock ---- */

/* Runs after each turn of the loop. */
static void
after_turn(void *arg)
{
	struct gossipd	*g = arg;

	pool_announce_features(g);
	/* discod restarts this process, so a join must end first. */
	if (joins_running(g) == 0) {
		clash_report(g);
		(void)dev_yield_review(g);
	}
	retry_report_start(g);
	home_keeper_settle(g->home);
	confirm_address(g);
	confirm_keys(g);
	pool_turn(&g->lan);
	if (pool_of(g, true) != NULL)
		pool_turn(&g->wan);
	imsg_catch_up(g);
}

/* ---- start ---- */

static void
warn_of_half(const struct gossipd *g)
{
	bool	lan = pool_encrypted(&g->lan);

	if (lan != pool_encrypted(&g->wan))
		log_warnx("only the %s pool is encrypted; the other pool has "
		    "no keyring file and encrypt is not set",
		    lan ? "LAN" : "WAN");
}

static void
on_start(struct child *c, void *arg)
{
	struct gossipd	*g = arg;

	(void)c;
	g->started_ms = (uint64_t)(ev_wall_ns() / NS_PER_MS);
	joins_start(g);
	if (pool_start(&g->lan) == -1)
		return;
	if (!consul_acts_as_server(&g->agent))
		g->home = home_keeper_new(&g->lan);
	if (consul_acts_as_server(&g->agent) && g->agent.port_wan != 0) {
		if (pool_start(&g->wan) == -1) {
			files_keyring_undo(&g->lan);
			return;
		}
		warn_of_half(g);
	}
	ev_after(g->ev, after_turn, g);
	send_last_address(g);
	retry_start(g);
}

static void
on_prepare(struct child *c, void *arg)
{
	struct gossipd	*g = arg;

	g->child = c;
	g->ev = child_ev(c);
	g->hosts = hosts_load(NULL);
	g->has_log = clash_log_exists(child_setup(c));
}

static void
on_socket(struct child *c, const struct msg_socket *s, int fd, void *arg)
{
	struct gossipd	*g = arg;
	int		*slot = NULL;

	(void)c;
	switch ((enum socket_kind)s->kind) {
	case SOCK_LAN_UDP:
		slot = &g->lan.udp_fd;
		break;
	case SOCK_LAN_TCP:
		slot = &g->lan.tcp_fd;
		break;
	case SOCK_WAN_UDP:
		slot = &g->wan.udp_fd;
		break;
	case SOCK_WAN_TCP:
		slot = &g->wan.tcp_fd;
		break;
	default:
		break;
	}
	if (slot == NULL || *slot != -1)
		close(fd);
	else
		*slot = fd;
}

static void
on_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	(void)c;
	imsg_link(arg, peer, ipc);
}

/* A reload can change two tags: the roots of the CA, and the claim. */
static void
take_roots(struct gossipd *g, struct rbuf *r)
{
	struct conf_agent	 a;

	if (schema_decode(&conf_agent_schema, r, &a) == -1)
		fatalx("configuration: %s", r->err);
	if (strcmp(str_or(a.roots, ""), str_or(g->agent.roots, "")) != 0 ||
	    strcmp(str_or(a.claim, ""), str_or(g->agent.claim, "")) != 0) {
		str_set(&g->agent.claim, a.claim);
		str_set(&g->agent.roots, a.roots);
		pool_retag(&g->lan);
	}
	schema_clear(&conf_agent_schema, &a);
}

/* Of the gossip settings, a reload changes only gossip_through_servers. */
static void
reload_gossip(struct gossipd *g, struct rbuf *r)
{
	struct conf_gossip	c;

	if (schema_decode(&conf_gossip_schema, r, &c) == -1)
		fatalx("configuration: %s", r->err);
	if (c.through_servers != g->conf.through_servers && !g->leaving) {
		g->conf.through_servers = c.through_servers;
		pool_retag(&g->lan);
	}
	schema_clear(&conf_gossip_schema, &c);
}

static void
on_conf_item(struct child *c, enum conf_kind kind, struct rbuf *r, void *arg)
{
	struct gossipd	*g = arg;

	(void)c;
	/*
	 * The configuration is read once: a member's name, address and key do
	 * not change while it runs.
	 */
	if (g->lan.serf != NULL) {
		if (kind == CONF_AGENT)
			take_roots(g, r);
		if (kind == CONF_GOSSIP)
			reload_gossip(g, r);
		return;
	}
	if ((kind == CONF_AGENT &&
	    schema_decode(&conf_agent_schema, r, &g->agent) == -1) ||
	    (kind == CONF_GOSSIP &&
	    schema_decode(&conf_gossip_schema, r, &g->conf) == -1))
		fatalx("configuration: %s", r->err);
}

static void
on_msg(struct child *c, enum proc peer, struct ipc *ipc, const struct imsg *m,
    void *arg)
{
	(void)c;
	imsg_msg(arg, peer, ipc, m);
}

static void
on_report(struct loop_report *report, void *arg)
{
	struct gossipd	*g = arg;

	(void)report;
	if (g->leaving || pool_of(g, false) == NULL)
		return;
	pool_report_conditions(&g->lan);
	pool_observe_queues(&g->lan);
	home_keeper_report(g->home);
	if (pool_of(g, true) == NULL)
		return;
	pool_report_conditions(&g->wan);
	pool_observe_queues(&g->wan);
}

/* ---- leaving: the WAN pool first ---- */

void
gossipd_left(struct pool *p)
{
	if (p->wan)
		pool_leave(&p->g->lan);
	else
		child_left(p->g->child);
}

static void
on_leave(struct child *c, void *arg)
{
	struct gossipd	*g = arg;

	(void)c;
	g->leaving = true;
	pool_leave(pool_of(g, true) != NULL ? &g->wan : &g->lan);
}

static void
on_stop(struct child *c, void *arg)
{
	struct gossipd	*g = arg;

	(void)c;
	ev_after(g->ev, NULL, NULL);
	/* The cores first, for they answer callers that are forgotten after. */
	pool_stop(&g->lan);
	pool_stop(&g->wan);
	methods_stop(g);
	joins_stop(g);
	retry_stop(g);
	home_keeper_free(g->home);
	hosts_free(g->hosts);
	strmap_clear(&g->features);
	schema_clear(&conf_agent_schema, &g->agent);
	schema_clear(&conf_gossip_schema, &g->conf);
}

static const struct sandbox_role role = {
	.name = "gossipd", .files = true, .dials = true
};

static const struct child_ops ops = {
	.self = PROC_GOSSIPD,
	.prepare = on_prepare,
	.socket = on_socket,
	.link = on_link,
	.conf_item = on_conf_item,
	.start = on_start,
	.msg = on_msg,
	.report = on_report,
	.leave = on_leave,
	.stop = on_stop,
	.role = &role,
};

int
main(int argc, char **argv)
{
	static struct gossipd	g;

	crypt_init();
	pool_init(&g, &g.lan, false);
	pool_init(&g, &g.wan, true);
	TAILQ_INIT(&g.link_calls);
	STAILQ_INIT(&g.early);
	return child_main(argc, argv, &ops, &g);
}
