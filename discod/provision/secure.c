/*
 * -secure on a first server makes a cluster's keys and certificates (for
 * -ticket, see enroll.c).  That happens once, before there are
 * children: rpcd and catalogd, started for that alone, do what takes
 * cryptography or the network, and here are the files.  The state is written
 * last: without it the next start begins anew.  A certificate is renewed from
 * half of its life on, and when the cluster's CA has another root.
 *
 * An open cluster that is running becomes a secure one in steps
 * (common/pki/secure_phase.h).  Servers follow their log, and clients a server
 * (node/phase.c):
 *
 *	another process: keys, certificate, the order -> state.json
 *	    -> reload, with what the step makes of them -> gossipd starts anew
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/pki/enrollment.h"
#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "common/privsep/helper.h"
#include "common/codec/json.h"
#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/pki/secure_phase.h"
#include "common/pki/ticket.h"
#include "common/base/util.h"
#include "common/snapshot/raft_dir.h"
#include "common/types/errors.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/provision/helper_run.h"
#include "discod/provision/secure.h"

#define KEY_BYTES	32

/* ---- files ---- */

static char *
keep(const char *dir, const char *name, const void *data, size_t len)
{
	char	*path, *why = NULL;

	xasprintf(&path, "%s/%s", dir, name);
	if (len > 0 && (path_make(dir, 0700) == -1 || chmod(dir, 0700) == -1 ||
	    file_write_atomic(path, data, len, 0600) == -1))
		xasprintf(&why, "cannot write %s: %s", path, strerror(errno));
	free(path);
	return why;
}

static char *
keep_text(const char *dir, const char *name, const char *text)
{
	return keep(dir, name, text, strlen(str_or(text, "")));
}

char *
secure_make_claim(const char *dir, struct bytes *made)
{
	uint8_t	 claim[TICKET_SECRET_LEN];
	char	*why;

	if (getrandom(claim, sizeof(claim), 0) != sizeof(claim))
		return xstrdup(strerror(errno));
	why = keep(dir, SECURE_CLAIM, claim, sizeof(claim));
	if (why == NULL && file_sync_dir_of(dir) == -1)
		xasprintf(&why, "cannot write %s: %s", dir, strerror(errno));
	if (made != NULL)
		bytes_set(made, claim, sizeof(claim));
	return why;
}

static char *
make_claim(const struct provision *p)
{
	char	*dir = config_secure_path(p->cfg->data_dir, "");
	char	*why = secure_make_claim(dir, NULL);

	free(dir);
	return why;
}

static void
drop_claim(const struct provision *p)
{
	char	*path = config_secure_path(p->cfg->data_dir, SECURE_CLAIM);

	(void)unlink(path);
	free(path);
}

char *
secure_store(const char *dir, const struct errand *e)
{
	struct secure_state	 state = e->state;
	struct jw		*jw = jw_new(true);
	char			*node, *why;
	size_t			 len;

	state.node = e->node;
	xasprintf(&node, "%s%s", str_or(e->certs.cert, ""),
	    str_or(e->certs.key, ""));
	schema_json_encode(&secure_state_schema, &state, jw);
	if ((why = keep_text(dir, SECURE_CA, e->certs.ca)) == NULL &&
	    (why = keep_text(dir, SECURE_CA_KEY, e->certs.ca_key)) == NULL &&
	    (why = keep_text(dir, SECURE_NODE, node)) == NULL)
		why = keep_text(dir, SECURE_STATE_FILE, jw_text(jw, &len));
	jw_free(jw);
	explicit_bzero(node, strlen(node));
	free(node);
	return why;
}

/* NULL, or what could not be written. */
static char *
keep_all(const struct provision *p, struct errand *e)
{
	char	*dir = config_secure_path(p->cfg->data_dir, "");
	char	*why = secure_store(dir, e);

	if (why == NULL)
		drop_claim(p);
	free(dir);
	return why;
}

/* ---- a new cluster ---- */

static void
set_default(char **field, const char *value)
{
	if (str_empty(*field))
		str_set(field, value);
}

/* Creates whatever the errand does not have from a backup. */
static char *
begin(const struct provision *p, struct errand *e)
{
	const struct conf_agent	*a = &p->cfg->agent;
	uint8_t			 key[KEY_BYTES];
	char			 secret[37], *why;

	e->state.server = true;
	set_default(&e->state.datacenter, a->datacenter);
	set_default(&e->state.primary, a->primary_datacenter);
	set_default(&e->state.domain, a->domain);
	if (getrandom(key, sizeof(key), 0) != sizeof(key))
		return xstrdup(strerror(errno));
	if (e->state.encrypt == NULL)
		e->state.encrypt = base64_text(key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	uuid_make(secret);
	e->state.master = xstrdup(secret);
	e->state.agent = xstrdup(secret);
	why = errand_run(p, PROC_RPCD, e);
	return why != NULL ? why : errand_run(p, PROC_CATALOGD, e);
}

/*
 * Creates the keys for -secure.  They are marked as provisional until their
 * cluster exists (discod/founding.c).
 */
static char *
begin_cluster(const struct provision *p, struct errand *e)
{
	char	*dir, *why;
	bool	 has_log;

	xasprintf(&dir, "%s/%s", p->cfg->data_dir, dirs_name(PROC_CATALOGD));
	has_log = replica_dir_has_log(dir);
	free(dir);
	if (has_log && p->cfg->agent.bootstrap_expect > 1)
		return xstrdup("this server already belongs to a cluster; if "
		    "that is open, start without -secure and run \"discoctl "
		    "secure\"; otherwise start with a server ticket");
	if ((why = begin(p, e)) != NULL || has_log || p->cfg->restore != NULL)
		return why;
	dir = config_secure_path(p->cfg->data_dir, "");
	why = keep_text(dir, SECURE_FOUNDING, "\n");
	free(dir);
	return why;
}

char *
secure_recreate(const struct provision *p, struct errand *e)
{
	char	*why;

	str_set(&e->node, p->cfg->agent.node_name);
	why = begin(p, e);
	return why != NULL ? why : keep_all(p, e);
}

char *
secure_make(const struct provision *p)
{
	struct errand	 e = { .node = xstrdup(p->cfg->agent.node_name) };
	char		*why;

	why = begin_cluster(p, &e);
	if (why == NULL)
		why = keep_all(p, &e);
	schema_clear(&errand_schema, &e);
	return why;
}

/* ---- renewing ---- */

/*
 * Returns true if the clock is earlier than every root in the text, and so must
 * be wrong.  A certificate of that time may have expired once the clock is right.
 */
static bool
precedes_roots(const char *pem, int64_t now_s)
{
	X509	*x;
	int64_t	 from;
	bool	 early = false;

	for (pem = str_or(pem, "");
	    (pem = strstr(pem, "-----BEGIN CERTIFICATE")) != NULL; pem++) {
		x = crt_read(pem);
		early = x != NULL &&
		    crt_get_time(X509_get0_notBefore(x), &from) && now_s < from;
		X509_free(x);
		if (!early)
			break;
	}
	return early;
}

bool
secure_cert_is_old(const struct provision *p, int64_t now_s)
{
	char	*path = config_secure_path(p->cfg->data_dir, SECURE_NODE);
	char	*text = file_read(path, ERRAND_MAX, NULL);
	X509	*x = text == NULL ? NULL : crt_read(text);
	int64_t	 from, to;
	bool	 old;

	old = x != NULL && crt_get_time(X509_get0_notBefore(x), &from) &&
	    crt_get_time(X509_get0_notAfter(x), &to) &&
	    (now_s < from || now_s > to - GRANT_LIFE_S / 2);
	X509_free(x);
	crt_key_free(text);	/* which is behind it */
	free(path);
	return old && !precedes_roots(p->cfg->rpc.tls.ca, now_s);
}

/* Reads the node's state, its CA, and its certificate with the key. */
static char *
read_own(const struct provision *p, struct errand *e)
{
	const struct config	*c = p->cfg;
	struct problems		 none = { 0 };
	struct values		*v = xcalloc(1, sizeof(*v));
	char			*why = NULL, *path;

	path = config_secure_path(c->data_dir, SECURE_NODE);
	if ((e->held = file_read(path, ERRAND_MAX, NULL)) == NULL)
		problem(&none, path, "%s", strerror(errno));
	free(path);
	values_init(v, false);
	if (!secure_defaults(v, c->data_dir, &e->state, &none))
		why = xstrdup("the data directory has no secure/state.json");
	else
		secure_ca(c->data_dir, e->state.server, &e->certs, &none);
	if (none.line.n > 0 && why == NULL)
		why = xstrdup(none.line.item[0]);
	strs_clear(&none.line);
	values_clear(v);
	free(v);
	return why;
}

/*
 * Runs rpcd.  If the servers do not accept the token that this client enrolled
 * with, it tries the agent token that the administrator has set instead.
 */
static char *
run_rpcd(const struct provision *p, struct errand *e)
{
	char	*own = xstrdup(e->state.agent), *other, *why;

	why = errand_run(p, PROC_RPCD, e);
	if ((other = secure_api_agent_token(p->cfg->data_dir)) == NULL)
		other = xstrdup(v_str(p->cfg->values, KEY_TOKEN_AGENT));
	if (err_is_acl_not_found(why) && !str_empty(other) &&
	    strcmp(other, str_or(own, "")) != 0) {
		free(why);
		str_set(&e->error, NULL);
		str_set(&e->state.agent, other);
		why = errand_run(p, PROC_RPCD, e);
		str_set(&e->state.agent, own);
	}
	free(other);
	free(own);
	return why;
}

/* with: the CA that is to sign, or the server to ask, if not as ever. */
int
secure_renew_cert(const struct provision *p, const struct errand *with)
{
	struct errand	 e = { .node = xstrdup(p->cfg->agent.node_name),
			    .from = xstrdup(p->cfg->agent.advertise_addr) };
	char		*why = read_own(p, &e), *had = xstrdup(e.certs.ca);

	/* Whom a client believes is not for its catalogd to say. */
	if (e.state.server && !str_empty(with->certs.ca)) {
		str_set(&e.certs.ca, with->certs.ca);
		str_set(&e.certs.ca_key, with->certs.ca_key);
	}
	str_set(&e.ahead, with->ahead);
	if (why == NULL && precedes_roots(e.certs.ca, time(NULL)))
		why = xstrdup("this host's clock is earlier than the CA's "
		    "root; correct the clock");
	if (why == NULL)
		why = run_rpcd(p, &e);
	if (why == NULL && e.state.server)
		why = errand_run(p, PROC_CATALOGD, &e);
	/* Members are told nothing but the order that is in force, and a server
	 * may not know the new root yet. */
	if (why == NULL && (str_empty(e.certs.cert) || (!str_empty(
	    with->ahead) && strcmp(e.certs.ca, str_or(had, "")) == 0)))
		return 1;
	if (why == NULL)
		why = keep_all(p, &e);
	if (why != NULL)
		log_warnx("cannot renew the certificate: %s", why);
	return why == NULL ? 0 : 1;
}

/* ---- the node's name ---- */

char *
secure_rename_server(const struct provision *p)
{
	struct errand	 e = { .node = xstrdup(p->cfg->agent.node_name) };
	char		*why = read_own(p, &e);

	if (why == NULL)
		why = errand_run(p, PROC_RPCD, &e);
	if (why == NULL)
		why = errand_run(p, PROC_CATALOGD, &e);
	if (why == NULL)
		why = keep_all(p, &e);
	schema_clear(&errand_schema, &e);
	return why;
}

static bool
is_certified_as(const char *node_pem, const char *name)
{
	X509		*x = crt_read(str_or(node_pem, ""));
	struct identity	 id = { 0 };
	bool		 same;

	if (x != NULL)
		identity_from_cert(x, NULL, &id);
	same = strcasecmp(str_or(id.name, ""), name) == 0;
	identity_clear(&id);
	X509_free(x);
	return same;
}

/* ---- the list of servers ---- */

/* A join address could otherwise name a program to run. */
static bool
are_addresses(const struct strs *list)
{
	struct sockaddr_storage	a;
	size_t			i;

	for (i = 0; i < list->n; i++)
		if (addr_parse(str_or(list->item[i], ""), 0, &a) == -1)
			return false;
	return list->n > 0;
}

void
secure_write_servers(const struct provision *p, const struct secure_state *list)
{
	struct errand		 e = { 0 };
	struct secure_state	 next;
	struct jw		*jw = jw_new(true);
	char			*why = read_own(p, &e), *dir;
	size_t			 len;

	dir = config_secure_path(p->cfg->data_dir, "");
	if (why == NULL &&
	    (!are_addresses(&list->join) || !are_addresses(&list->servers)))
		why = xstrdup("catalogd reported an invalid address");
	next = e.state;
	/* Versions before 0.7 did not store the node's name. */
	if (next.node == NULL &&
	    is_certified_as(e.held, p->cfg->agent.node_name))
		next.node = p->cfg->agent.node_name;
	next.join = list->join;
	next.servers = list->servers;
	if (why == NULL &&
	    !schema_equal(&secure_state_schema, &next, &e.state)) {
		schema_json_encode(&secure_state_schema, &next, jw);
		why = keep_text(dir, SECURE_STATE_FILE, jw_text(jw, &len));
	}
	if (why != NULL)
		log_warnx("cannot store the list of servers: %s", why);
	free(why);
	free(dir);
	jw_free(jw);
	schema_clear(&errand_schema, &e);
}

/* ---- from an open cluster to a secure one ---- */

/* Goes where the order says, or, if it is 0, where that server is. */
int
secure_take_step(const struct provision *p, uint64_t order, const char *ahead)
{
	struct errand	 e = { .node = xstrdup(p->cfg->agent.node_name),
			    .from = xstrdup(p->cfg->agent.advertise_addr),
			    .ahead = xstrdup(ahead) };
	bool		 first = !p->cfg->secured;
	char		*why = first ? NULL : read_own(p, &e);

	if (first)
		e.state.server = v_bool(p->cfg->values, KEY_SERVER);
	/* The servers accept a claim only after a reload has published it. */
	if (first && order == 0) {
		if (!secure_claim(p->cfg->data_dir, &e.claim))
			why = make_claim(p);
		if (why == NULL &&
		    (e.claim.n == 0 || p->cfg->agent.claim == NULL))
			return 0;
	}
	if (why == NULL && order == 0)
		why = run_rpcd(p, &e);
	else if (why == NULL && first)
		why = begin(p, &e);
	if (order != 0)
		e.state.order = order;
	/* Its tag said more than is true. */
	if (why == NULL && order_of(e.state.order) <= p->cfg->order)
		return 1;
	if (why == NULL)
		why = keep_all(p, &e);
	if (why != NULL)
		log_warnx(
		    "secure: cannot change this node's security phase: %s",
		    why);
	return why == NULL ? 0 : 1;
}

/* Has somebody encrypted something here by hand? */
static bool
has_own_keys(const struct provision *p)
{
	char	*path;
	bool	 has;

	xasprintf(&path, "%s/%s/local.keyring", p->cfg->data_dir,
	    dirs_name(PROC_GOSSIPD));
	has = p->cfg->gossip.encrypt != NULL || p->cfg->rpc.tls.ca != NULL ||
	    p->cfg->rpc.tls.cert != NULL || access(path, F_OK) == 0 ||
	    v_bool(p->cfg->values, KEY_AUTO_ENCRYPT);
	free(path);
	return has;
}

/*
 * A node takes its first keys from a server that it cannot authenticate, and
 * they become defaults of its configuration.  Only a node that has no
 * protection to lose may do that.  Servers obey the same rule, so that they do
 * not begin a conversion that their clients refuse.
 */
const char *
secure_obstacle(const struct provision *p)
{
	const struct values	*v = p->cfg->values;

	if (p->cfg->data_dir == NULL)
		return "this node has no data directory to store keys in; "
		    "start it with -data-dir";
	if (v_set(v, KEY_SECURE) && !v_bool(v, KEY_SECURE))
		return "\"secure\" is false in its configuration";
	if (p->cfg->secured)
		return NULL;
	if (has_own_keys(p))
		return "this node has a manually configured gossip key or "
		    "certificates; see docs/guides/manual-security.md";
	if (p->cfg->agent.use_acl)
		return "this node has manually configured ACLs; see "
		    "docs/guides/manual-security.md";
	return NULL;
}

const char *
secure_check_server(const struct provision *p)
{
	if (!p->cfg->agent.server)
		return "this node is a client; change the security phase on a "
		    "server";
	return NULL;
}
