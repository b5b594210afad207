/*
 * Messages between rpcd and the suite: members from gossipd, calls from and to
 * catalogd.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "rpcd/rpcd.h"

/* A link bounds the bytes that it has copied, but not those that are lent. */
#define LENT_MAX	(128u << 20)

/* Is there a server of that name, with TLS or without? */
static bool
has_server(const struct rpcd *r, const char *name, bool tls)
{
	const struct server_id	*id = servers_find(r->servers, str_or(name,
				    ""));

	return id != NULL && id->use_tls == tls;
}

void
rpcd_fail_over(void *arg)
{
	struct rpcd	*r = arg;

	forward_fail_over(r->forward);
	hand_review_streams(r->hand);
	home_probe_review(r->home_probe);
}

/*
 * Stops waiting for a server that gossip suspects or has declared failed.  If
 * no other server could take over, waiting is still the best chance.
 */
static void
fail_over(struct rpcd *r, const struct member *m)
{
	const char	*dc = NULL;

	if (str_empty(m->name) ||
	    strcmp(str_or(strmap_get(&m->tags, "role"), ""), "consul") != 0)
		return;
	rpcd_fail_over(r);
	if (m->wan)
		dc = str_or(strmap_get(&m->tags, "dc"), "");
	if (m->status == MEMBER_FAILED &&
	    servers_have_better(r->servers, dc, m->name)) {
		pool_drop(r->pool, m->name, "the server has failed");
		hand_drop(r->hand, m->name, "the server has failed");
	}
}

static void
on_member(struct rpcd *r, const struct imsg *m)
{
	struct member	 member;
	size_t		 nservers = servers_count(r->servers);
	bool		 clear;

	if (!imsg_read(m, &member_schema, &member))
		return;
	clear = has_server(r, member.name, false);
	servers_member(r->servers, &member);
	if (servers_count(r->servers) > nservers) {
		silence_new_server(r->silence);
		roots_up(r->roots);
	}
	known_member(r->known, &member);
	if (clear && has_server(r, member.name, true) &&
	    r->agent.server && r->tls.set != NULL)
		hand_end_clear(r->hand, "another server now uses TLS");
	enroll_servers(r->enroll);
	fail_over(r, &member);
	schema_clear(&member_schema, &member);
}

static void
on_home(struct rpcd *r, const struct imsg *m)
{
	struct msg_home	 home;

	if (!imsg_read(m, &msg_home_schema, &home))
		return;
	servers_set_home(r->servers, &home);
	schema_clear(&msg_home_schema, &home);
	rpcd_fail_over(r);
}

void
rpcd_send_home_found(const char *cluster, void *arg)
{
	struct rpcd	*r = arg;

	ipc_send(child_link(r->child, PROC_GOSSIPD), IMSG_HOME_FOUND, 0, cluster,
	    strlen(cluster), -1);
}

static void
on_call(struct rpcd *r, const struct imsg *m)
{
	struct msg_call	 call;
	const uint8_t	*body;
	size_t		 len;

	if (call_read(m, &call, &body, &len) == -1)
		return;
	if (!forward_call(r->forward, m->id, &call, body, len))
		imsg_fault(m, "the call ID is already in use");
	schema_clear(&msg_call_schema, &call);
}

static void
on_dial(struct rpcd *r, const struct imsg *m)
{
	char	*address = xmemdup_str(m->body + 1, m->len - 1);

	hand_dial(r->hand, m->id, m->body[0], address);
	free(address);
}

void
rpcd_answer(uint32_t id, enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct rpcd	*r = arg;
	struct ipc	*ipc = child_link(r->child, PROC_CATALOGD);

	/* Copying a long response would hold up all other calls. */
	if (status == CALL_OK && ipc_queued(ipc) < LENT_MAX)
		call_answer_relayed(ipc, id, pool_shared(r->pool, body, len),
		    body, len);
	else
		call_answer_status(ipc, id, status, error, body, len);
}

void
rpcd_send_silence(bool silent, void *arg)
{
	struct rpcd	*r = arg;
	struct ipc	*ipc = child_link(r->child, PROC_CATALOGD);
	uint8_t		 body = silent;

	if (ipc != NULL)
		ipc_send(ipc, IMSG_SILENCE, 0, &body, 1, -1);
}

void
rpcd_msg(struct child *c, enum proc peer, struct ipc *ipc,
    const struct imsg *m, void *arg)
{
	struct rpcd	*r = arg;

	(void)c;
	(void)peer;
	(void)ipc;
	switch ((int)m->type) {
	case IMSG_MEMBERS_BEGIN:
		servers_begin(r->servers);
		known_begin(r->known);
		break;
	case IMSG_MEMBER:
		on_member(r, m);
		break;
	case IMSG_MEMBERS_END:
		servers_end(r->servers);
		known_end(r->known);
		rpcd_fail_over(r);
		break;
	case IMSG_HOME:
		on_home(r, m);
		break;
	case IMSG_EVENT:
		/* User events are catalogd's. */
		break;
	case IMSG_CALL:
		on_call(r, m);
		break;
	case IMSG_ANSWER:
		(void)calls_answer(r->calls, m);
		break;
	case IMSG_DIAL:
		on_dial(r, m);
		break;
	case IMSG_CANCEL:
		forward_cancel(r->forward, m->id);
		break;
	default:
		imsg_fault(m, NULL);
	}
}

/* A new link; those that come before on_start() are picked up there. */
void
rpcd_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	struct rpcd	*r = arg;

	(void)c;
	if (peer != PROC_CATALOGD || r->calls == NULL)
		return;
	if (ipc == NULL)
		forward_cancel_all(r->forward);
	/* First end the calls that the old catalogd had; then requests that
	 * wait for a catalogd may call the new one. */
	calls_link(r->calls, ipc);
	hand_link(r->hand, ipc);
	serve_catalog_up(r->serve, ipc != NULL);
	if (ipc != NULL)
		roots_up(r->roots);
	if (silence_observed(r->silence))
		rpcd_send_silence(true, r);
}
