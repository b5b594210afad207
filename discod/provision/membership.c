/*
 * Creating and joining a cluster on request.  See membership.h.
 *
 * Both use the steps of -secure, -restore and -ticket, which write state.json
 * last.  A host that is killed before that has no new credentials, and one that
 * is killed later starts with them.  Only a restore needs the request again.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "common/pki/ticket.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/config/denial.h"
#include "discod/provision/backup.h"
#include "discod/provision/enroll.h"
#include "discod/provision/helper_run.h"
#include "discod/provision/membership.h"
#include "discod/provision/secure.h"
#include "discod/provision/set_aside.h"

#define BACKUP_FILE	"backup"	/* in secure/: the backup's digest */
#define SMALL_FILE_MAX	(1 << 20)
#define MARK_TEXT	"{ \"secure\": true }\n"
#define USE_FORCE	"; to move its files aside and continue, add -force"

/* What the data directory holds. */
struct holdings {
	bool	secure;		/* credentials */
	bool	closed;		/* in the last security phase */
	bool	unfinished;	/* of a cluster that never existed */
	bool	log;		/* a Raft log of disco or of Consul */
	bool	server;		/* the credentials are a server's */
};

static char *
read_secure_file(const char *data_dir, const char *name)
{
	char *path = config_secure_path(data_dir, name);
	char *text = file_read(path, SMALL_FILE_MAX, NULL);

	free(path);
	return text;
}

/* Returns true if there is a state, even a damaged one.  Always clear it. */
static bool
read_state(const char *data_dir, struct secure_state *state)
{
	struct values *v = xcalloc(1, sizeof(*v));
	struct problems damage = { 0 };
	bool found;

	memset(state, 0, sizeof(*state));
	values_init(v, false);
	found = secure_defaults(v, data_dir, state, &damage) ||
	    damage.line.n > 0;
	strs_clear(&damage.line);
	values_clear(v);
	free(v);
	return found;
}

static bool
has_other_name(const char *data_dir, const char *name)
{
	struct secure_state state;
	bool other = read_state(data_dir, &state) &&
	    strcmp(str_or(state.node, ""), name) != 0;

	schema_clear(&secure_state_schema, &state);
	return other;
}

static struct holdings
find_holdings(const char *data_dir)
{
	struct secure_state state;
	struct holdings h;

	h.secure = read_state(data_dir, &state);
	h.server = state.server;
	h.closed = h.secure && order_step(order_of(state.order)) == STEP_CLOSED;
	h.log = data_dir_has_log(data_dir);
	h.unfinished = state.server && state.servers.n == 0 && !h.log;
	schema_clear(&secure_state_schema, &state);
	return h;
}

/* ---- checks ---- */

/* Returns a key whose value would defeat the request, or KEY_MAX. */
static enum key
find_conflict(const struct values *v, const struct control_request *q,
    const struct holdings *h)
{
	if (v_set(v, KEY_SECURE) && !v_bool(v, KEY_SECURE))
		return KEY_SECURE;
	if (!str_empty(q->node) && v_str(v, KEY_NODE_NAME) != NULL &&
	    strcmp(v_str(v, KEY_NODE_NAME), q->node) != 0)
		return KEY_NODE_NAME;
	if (q->action == CONTROL_CREATE && !(h->secure && h->log)) {
		if (v_set(v, KEY_SERVER) && !v_bool(v, KEY_SERVER))
			return KEY_SERVER;
		if (v_bool(v, KEY_STANDBY))
			return KEY_STANDBY;
		if (v_bool(v, KEY_NON_VOTING))
			return KEY_NON_VOTING;
		if (v_str(v, KEY_RESTORE) != NULL && str_empty(q->backup))
			return KEY_RESTORE;
	}
	return h->secure ? KEY_MAX : secure_overridden_key(v);
}

/* Removing the keys that conflict would cut such an agent off. */
static bool
is_secured_manually(const struct values *v, const struct control_request *q,
    const struct holdings *h)
{
	return !h->secure && (h->log || q->knows_server) &&
	    v_set(v, KEY_ENCRYPT) && v_bool(v, KEY_VERIFY_OUT) &&
	    v_bool(v, KEY_ACL_ENABLED);
}

static const char *
open_cluster_refusal(const struct control_request *q, const struct holdings *h)
{
	if (h->secure || q->force)
		return NULL;
	if (h->log)
		return "this server has the data of an open cluster; to secure "
		    "that cluster, run \"discoctl secure\"" USE_FORCE;
	return !q->knows_server ? NULL : "this agent is a member of an open "
	    "cluster; to secure that cluster, run \"discoctl secure\" on a "
	    "server" USE_FORCE;
}

static const char *
check_create(const char *data_dir, const struct control_request *q,
    const struct holdings *h, bool *reached)
{
	char *digest = read_secure_file(data_dir, BACKUP_FILE);
	bool same_backup = !str_empty(q->backup) && digest != NULL &&
	    strcmp(digest, str_or(q->digest, "")) == 0;

	free(digest);
	*reached = h->closed && h->log && (str_empty(q->backup) || same_backup);
	if (*reached || h->unfinished || q->force || !h->secure)
		return NULL;
	/*
	 * The restore was interrupted.  The host may know of servers, because
	 * clients with the backup's gossip key still report the lost ones.
	 */
	if (same_backup && !h->log)
		return NULL;
	if (!h->closed)
		return "this host's cluster is being secured; finish that "
		    "with \"discoctl secure\"" USE_FORCE;
	if (h->log)
		return "this server has the data of a secure cluster; to "
		    "replace that data, run \"discoctl snapshot restore\""
		    USE_FORCE;
	return "this host belongs to a secure cluster" USE_FORCE;
}

static bool
has_root_of(const char *data_dir, const struct ticket *ticket)
{
	char *pem = read_secure_file(data_dir, SECURE_CA);
	uint8_t root[TICKET_CA_LEN];
	bool same = ticket_ca(pem, root) &&
	    memcmp(root, ticket->ca, sizeof(root)) == 0;

	free(pem);
	return same;
}

/* Within one cluster, a quorum accepts the ticket and so has all data. */
static const char *
check_join(const char *data_dir, const struct control_request *q,
    const struct holdings *h, bool *reached)
{
	struct ticket ticket;
	char why[256];
	bool foreign, founds;

	if (ticket_parse(str_or(q->ticket, ""), &ticket, why,
	    sizeof(why)) == -1)
		return "the ticket is not valid";
	*reached = enroll_has_used(data_dir, &ticket);
	foreign = !has_root_of(data_dir, &ticket);
	founds = ticket.founds[0] != '\0';
	ticket_clear(&ticket);
	if (*reached || q->force || !h->secure)
		return NULL;
	if (founds && !h->unfinished)
		return "this host belongs to a datacenter, and the ticket is "
		    "for a new one" USE_FORCE;
	if (!h->log || !foreign)
		return NULL;
	return "this server has the data of a cluster whose CA is not the one "
	    "in the ticket" USE_FORCE;
}

static const char *
check_rename(const char *data_dir, const struct control_request *q,
    const struct holdings *h, bool *reached)
{
	if (!h->closed)
		return "this host is not in a secure cluster; set node_name in "
		    "its configuration, and restart the agent";
	*reached = !has_other_name(data_dir, str_or(q->node, ""));
	return *reached || h->server || !str_empty(q->ticket) ? NULL :
	    "a client needs a ticket for its new name";
}

char *
membership_check(const struct config *c, const struct control_request *q,
    enum membership_state *state)
{
	const struct holdings h = find_holdings(c->data_dir);
	enum key key = find_conflict(c->values, q, &h);
	const char *refusal;
	char *error;
	bool reached = false;

	*state = MEMBERSHIP_OTHER;
	if (!q->force && is_secured_manually(c->values, q, &h))
		return xstrdup("this agent's cluster has its own gossip key, "
		    "TLS and ACLs; see docs/guides/manual-security.md");
	if (key != KEY_MAX) {
		xasprintf(&error, "%s: %s conflicts with this command; remove "
		    "it first", str_or(v_where(c->values, key),
		    "the configuration"), config_keys[key].path);
		return error;
	}
	if (q->action == CONTROL_RENAME)
		refusal = check_rename(c->data_dir, q, &h, &reached);
	else if (q->action == CONTROL_JOIN)
		refusal = check_join(c->data_dir, q, &h, &reached);
	else
		refusal = check_create(c->data_dir, q, &h, &reached);
	if (reached && !str_empty(q->node) &&
	    v_str(c->values, KEY_NODE_NAME) == NULL &&
	    has_other_name(c->data_dir, q->node))
		refusal = "this host is already a member under another name; "
		    "to change that, run \"discoctl cluster rename\"";
	else if (reached)
		*state = MEMBERSHIP_REACHED;
	return xstrdup(refusal != NULL ? refusal : open_cluster_refusal(q, &h));
}

/* ---- a member with another ticket ---- */

/* The host's token must not go to the servers of another cluster. */
bool
membership_may_stay(const struct config *c, const struct control_request *q)
{
	struct ticket ticket;
	char why[256];
	bool own;

	if (q->action != CONTROL_JOIN || !c->secured ||
	    (!str_empty(q->node) && !str_equal(q->node, c->agent.node_name)) ||
	    ticket_parse(str_or(q->ticket, ""), &ticket, why,
	    sizeof(why)) == -1)
		return false;
	own = ticket.founds[0] == '\0' && has_root_of(c->data_dir, &ticket);
	ticket_clear(&ticket);
	return own;
}

char *
membership_confirm(const struct provision *p, const struct control_request *q,
    enum membership_state *state)
{
	const struct conf_agent *agent = &p->cfg->agent;
	struct errand e = { .node = xstrdup(agent->node_name),
	    .ticket = xstrdup(q->ticket), .state.server = agent->server,
	    .holder = xcalloc(1, sizeof(*e.holder)) };
	struct secure_state own;
	char *cause, *error = NULL;

	(void)read_state(p->cfg->data_dir, &own);
	e.holder->id = xstrdup(agent->node_id);
	e.holder->address = xstrdup(agent->advertise_addr);
	e.holder->token = xstrdup(own.agent);
	cause = errand_run(p, PROC_RPCD, &e);
	*state = cause == NULL ? MEMBERSHIP_REACHED : MEMBERSHIP_OTHER;
	if (cause != NULL && !e.refused)
		xasprintf(&error, "%s; the agent runs as before", cause);
	free(cause);
	schema_clear(&secure_state_schema, &own);
	schema_clear(&errand_schema, &e);
	return error;
}

/* ---- changes ---- */

void
membership_name_node(struct config *c, const struct control_request *q)
{
	const char *name = str_empty(q->node) ? q->hostname : q->node;

	if (v_str(c->values, KEY_NODE_NAME) == NULL && !str_empty(name))
		str_set(&c->agent.node_name, name);
}

/* A server keeps its ID and its log.  A client enrolls as a new node. */
static char *
rename_node(const struct provision *p, char **moved_to)
{
	struct secure_state state;
	char *error;
	int lock = -1;

	(void)read_state(p->cfg->data_dir, &state);
	if (!state.server)
		error = enroll_in_any_role(p, str_or(state.agent, ""),
		    moved_to);
	else if ((error = data_dir_lock(p->cfg->data_dir, &lock)) == NULL)
		error = secure_rename_server(p);
	if (lock != -1)
		close(lock);
	schema_clear(&secure_state_schema, &state);
	return error;
}

static char *
restore_keys(const struct provision *p, const char *digest)
{
	char *dir = config_secure_path(p->cfg->data_dir, "");
	char *path = config_secure_path(p->cfg->data_dir, BACKUP_FILE);
	char *error = NULL;

	if (dir_make(dir, 0700) == -1 ||
	    file_write_atomic(path, digest, strlen(digest), 0600) == -1)
		xasprintf(&error, "cannot write %s: %s", path, strerror(errno));
	else
		error = backup_provision(p);
	free(path);
	free(dir);
	return error;
}

static char *
create(const struct provision *p, const struct control_request *q,
    char **moved_to)
{
	const char *data_dir = p->cfg->data_dir;
	char *error;
	int lock = -1;

	if ((error = data_dir_lock(data_dir, &lock)) == NULL &&
	    (error = set_aside(data_dir, false, moved_to)) == NULL) {
		if (!str_empty(q->backup))
			error = restore_keys(p, str_or(q->digest, ""));
		/* The backup of an open cluster has no keys. */
		if (error == NULL && !find_holdings(data_dir).secure)
			error = secure_make(p);
		if (error != NULL)
			free(set_aside_undo(data_dir, *moved_to));
	}
	if (lock != -1)
		close(lock);
	return error;
}

char *
membership_apply(const struct provision *p, const struct control_request *q,
    struct membership_change *change)
{
	const struct holdings h = find_holdings(p->cfg->data_dir);
	char *error;

	*change = (struct membership_change){
		.data_dir = xstrdup(p->cfg->data_dir),
		.joined = q->action != CONTROL_CREATE, .was_secure = h.secure,
		.was_member = (h.secure && !h.unfinished) || h.log ||
		    q->knows_server };
	if (q->action == CONTROL_RENAME)
		error = rename_node(p, &change->moved_to);
	else if (q->action == CONTROL_JOIN)
		error = enroll_in_any_role(p, NULL, &change->moved_to);
	else
		error = create(p, q, &change->moved_to);
	if (error != NULL)
		membership_clear(change);
	return error;
}

char *
membership_mark(const struct config *c, struct membership_change *change)
{
	char *warning = NULL;

	if (c->enrolled_path == NULL)
		return xstrdup("the agent has no configuration directory; "
		    "always start it with -secure and without "
		    "-bootstrap-expect, so that it stays closed if it loses "
		    "its data directory");
	if (access(c->enrolled_path, F_OK) == 0)
		return NULL;
	if (file_write_atomic(c->enrolled_path, MARK_TEXT, strlen(MARK_TEXT),
	    0644) == -1)
		xasprintf(&warning, "cannot write %s: %s; always start the "
		    "agent with -secure and without -bootstrap-expect, so that "
		    "it stays closed if it loses its data directory",
		    c->enrolled_path, strerror(errno));
	else if (change != NULL)
		change->mark = xstrdup(c->enrolled_path);
	return warning;
}

char *
membership_undo(const struct membership_change *change)
{
	char *error;
	int lock = -1;

	/* The servers have deleted the token of its earlier credentials. */
	if (change->joined && change->was_secure)
		return xstrdup("the host keeps its new credentials; correct "
		    "the cause and start the agent");
	error = data_dir_lock(change->data_dir, &lock);
	if (error == NULL)
		denial_forget_phase(change->data_dir);
	if (error == NULL && change->mark != NULL)
		(void)file_remove(change->mark);
	/*
	 * The credentials go last.  Otherwise a crash could leave an agent
	 * without ACLs that has the cluster's gossip key.
	 */
	if (error == NULL && change->joined &&
	    (error = set_aside_abandon(change->data_dir, true)) == NULL)
		error = enroll_suspend(change->data_dir);
	if (error == NULL)
		error = set_aside_undo(change->data_dir, change->moved_to);
	if (lock != -1)
		close(lock);
	return error;
}

void
membership_forget_backup(const char *data_dir)
{
	char *path = config_secure_path(data_dir, BACKUP_FILE);

	(void)file_remove(path);
	free(path);
}

void
membership_clear(struct membership_change *change)
{
	free(change->data_dir);
	free(change->moved_to);
	free(change->mark);
	memset(change, 0, sizeof(*change));
}
