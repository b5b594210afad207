/*
 * A secure cluster (-secure, -ticket): what this node has of it lies in the
 * folder secure/ of the data directory, for root alone, and makes the defaults
 * of keys.  Whoever sets one of them in a file or on the command line is heard.
 * How it got there is provision/secure.c's.
 *
 * While an open cluster is being secured, they are those of its step.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/shell_word.h"
#include "common/pki/x509.h"
#include "common/codec/json.h"
#include "common/pki/pem.h"
#include "common/pki/secure_phase.h"
#include "common/pki/ticket.h"
#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "discod/config/config.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"

#define STATE_MAX	65536

char *
config_secure_path(const char *data_dir, const char *name)
{
	char	*path;

	xasprintf(&path, "%s/secure%s%s", data_dir, *name != '\0' ? "/" : "",
	    name);
	return path;
}

/* ---- defaults ---- */

/* The same for every node, in those steps. */
static const struct {
	enum key		 key;
	enum secure_step	 from, to;
	const char		*text;
} same[] = {
	{ KEY_SECURE, STEP_KEYS, STEP_CLOSED, "true" },
	{ KEY_ENCRYPT_OUT, STEP_KEYS, STEP_KEYS, "false" },
	{ KEY_ENCRYPT_IN, STEP_KEYS, STEP_ENCRYPT, "false" },
	{ KEY_VERIFY_OUT, STEP_ENCRYPT, STEP_CLOSED, "true" },
	{ KEY_VERIFY_NAME, STEP_ENCRYPT, STEP_CLOSED, "true" },
	{ KEY_VERIFY_IN_RPC, STEP_DEMAND, STEP_CLOSED, "true" },
	{ KEY_ACL_ENABLED, STEP_TOKENS, STEP_CLOSED, "true" },
	{ KEY_ACL_PERSIST, STEP_TOKENS, STEP_CLOSED, "true" },
	{ KEY_ACL_DEFAULT, STEP_CLOSED, STEP_CLOSED, "deny" },
};

static const struct { enum key key; const char *name; } files[] = {
	{ KEY_CA_FILE, SECURE_CA },
	{ KEY_CERT_FILE, SECURE_NODE },
	{ KEY_KEY_FILE, SECURE_NODE },
};

/* The node's own, from that step on. */
static const struct {
	enum key		 key;
	enum secure_step	 from;
	size_t			 off;
} texts[] = {
#define TEXT(key, from, member)						\
	{ KEY_##key, STEP_##from, offsetof(struct secure_state, member) }
	TEXT(DATACENTER, KEYS, datacenter),
	TEXT(PRIMARY_DC, KEYS, primary),
	TEXT(DOMAIN, KEYS, domain),
	TEXT(ENCRYPT, KEYS, encrypt),
	TEXT(TOKEN_MASTER, TOKENS, master),
	TEXT(TOKEN_AGENT, TOKENS, agent),
	TEXT(TOKEN_REPLICATION, TOKENS, replication),
#undef TEXT
};

static void
put(struct values *v, enum key key, const char *text, const char *where,
    struct problems *p)
{
	if (!v_set(v, key) && !str_empty(text))
		values_text(v, key, text, where, p);
}

static bool
is_text(const struct values *v, enum key key, const char *text)
{
	return config_keys[key].type == T_BOOL ?
	    v_bool(v, key) == (strcmp(text, "true") == 0) :
	    strcmp(str_or(v_str(v, key), ""), text) == 0;
}

static void
put_all(struct values *v, const char *dir, const struct secure_state *s,
    const char *where, struct problems *p)
{
	bool		 alone = v->v[KEY_RETRY_JOIN].list.n == 0 &&
			    v->v[KEY_START_JOIN].list.n == 0;
	/* After a promotion, the former primary is gone. */
	bool		 seeks_primary = !v_set(v, KEY_RETRY_JOIN_WAN) &&
			    !v_set(v, KEY_START_JOIN_WAN) &&
			    (!v_set(v, KEY_PRIMARY_DC) || is_text(v,
			    KEY_PRIMARY_DC, str_or(s->primary, "")));
	unsigned	 step = order_step(order_of(s->order));
	char		*path;
	size_t		 i;

	for (i = 0; i < NELEM(same); i++)
		if (step >= same[i].from && step <= same[i].to)
			put(v, same[i].key, same[i].text, where, p);
	for (i = 0; i < NELEM(files); i++) {
		path = config_secure_path(dir, files[i].name);
		put(v, files[i].key, path, where, p);
		free(path);
	}
	for (i = 0; i < NELEM(texts); i++)
		if (step >= texts[i].from)
			put(v, texts[i].key, *(char *const *)((const char *)s +
			    texts[i].off), where, p);
	/* An empty node_name sets no name. */
	if (v_str(v, KEY_NODE_NAME) == NULL && !str_empty(s->node))
		values_text(v, KEY_NODE_NAME, s->node, where, p);
	if (s->server)
		put(v, KEY_SERVER, "true", where, p);
	if (s->replicate_tokens)
		put(v, KEY_ACL_REPLICATE, "true", where, p);
	/* The hosts' CA is Connect's, which the leader puts into the catalog. */
	if (v_bool(v, KEY_SERVER))
		put(v, KEY_CONNECT, "true", where, p);
	for (i = 0; alone && i < s->join.n; i++)
		values_text(v, KEY_RETRY_JOIN, s->join.item[i], where, p);
	for (i = 0; seeks_primary && i < s->join_wan.n; i++)
		values_text(v, KEY_RETRY_JOIN_WAN, s->join_wan.item[i], where,
		    p);
}

/* ---- what others see of it ---- */

/* A key of a file that somebody has set to another one, or KEY_MAX. */
static enum key
find_other_file(const struct values *v, const char *dir)
{
	char	*path;
	size_t	 i;
	bool	 fits;

	for (i = 0; i < NELEM(files); i++) {
		path = config_secure_path(dir, files[i].name);
		fits = is_text(v, files[i].key, path);
		free(path);
		if (!fits)
			return files[i].key;
	}
	return KEY_MAX;
}

/* A key that somebody has set to another value than the step's, or KEY_MAX. */
static enum key
find_contrary(const struct values *v, const char *dir, unsigned step)
{
	size_t	 i;

	for (i = 0; i < NELEM(same); i++)
		if (step >= same[i].from && step <= same[i].to &&
		    !is_text(v, same[i].key, same[i].text))
			return same[i].key;
	/* The next phase replaces the gossip key, which a restart would lose. */
	if (step == STEP_TOKENS && v_bool(v, KEY_NO_KEYRING_FILE))
		return KEY_NO_KEYRING_FILE;
	return find_other_file(v, dir);
}

enum key
secure_overridden_key(const struct values *v)
{
	size_t	 i;

	for (i = 0; i < NELEM(same); i++)
		if (same[i].to == STEP_CLOSED && v_set(v, same[i].key) &&
		    !is_text(v, same[i].key, same[i].text))
			return same[i].key;
	for (i = 0; i < NELEM(files); i++)
		if (v_set(v, files[i].key))
			return files[i].key;
	if (v_bool(v, KEY_AUTO_CONFIG_CLIENT))
		return KEY_AUTO_CONFIG_CLIENT;
	if (v_bool(v, KEY_AUTO_ENCRYPT))
		return KEY_AUTO_ENCRYPT;
	return v_set(v, KEY_ENCRYPT) ? KEY_ENCRYPT : KEY_MAX;
}

char *
secure_roots(const struct values *v, const char *dir, const char *ca)
{
	return find_other_file(v, dir) != KEY_MAX || ca == NULL ? NULL :
	    crt_marks(ca);
}

char *
secure_tag(const struct values *v, const char *dir,
    const struct secure_state *s)
{
	uint64_t	 order = order_of(s->order);
	enum key	 key = find_contrary(v, dir, order_step(order));
	char		*tag;

	xasprintf(&tag, "%llu.%.*s%s%s", (unsigned long long)order,
	    TAG_CLUSTER_LEN, str_or(s->cluster, ""), key != KEY_MAX ? "." : "",
	    key != KEY_MAX ? config_keys[key].path : "");
	return tag;
}

/* ---- files ---- */

/* The list came from a server, and other join entries can name a program. */
static void
keep_addresses(struct strs *list)
{
	struct sockaddr_storage	a;
	size_t			i, n = 0;

	for (i = 0; i < list->n; i++)
		if (addr_parse(str_or(list->item[i], ""), 0, &a) == 0)
			list->item[n++] = list->item[i];
		else
			free(list->item[i]);
	list->n = n;
}

/* 0, or -1: there is no state, or there is a problem with it. */
static int
read_state(const char *path, struct secure_state *s, struct problems *p)
{
	struct json	*tree;
	char		*text, err[256];
	size_t		 len;
	int		 rc = -1;

	if ((text = file_read(path, STATE_MAX, &len)) == NULL) {
		if (errno != ENOENT && errno != ENOTDIR)
			problem(p, path, "cannot read the file: %s",
			    strerror(errno));
		return -1;
	}
	if ((tree = json_parse(text, len, err, sizeof(err))) != NULL)
		rc = schema_json_decode(&secure_state_schema, tree, 0, s, err,
		    sizeof(err), NULL);
	if (rc == -1)
		problem(p, path, "%s", err);
	else {
		keep_addresses(&s->join);
		keep_addresses(&s->join_wan);
	}
	json_free(tree);
	explicit_bzero(text, len);
	free(text);
	return rc;
}

void
secure_auto_config_defaults(struct values *v, struct problems *p)
{
	if (!v_bool(v, KEY_SECURE) || !v_bool(v, KEY_AUTO_CONFIG_CLIENT))
		return;
	for (size_t i = 0; i < NELEM(same); i++)
		if (same[i].to == STEP_CLOSED)
			put(v, same[i].key, same[i].text,
			    v_where(v, KEY_SECURE), p);
}

bool
secure_defaults(struct values *v, const char *dir, struct secure_state *s,
    struct problems *p)
{
	char	*path;
	bool	 there;

	if (dir == NULL || (v_set(v, KEY_SECURE) && !v_bool(v, KEY_SECURE)))
		return false;
	path = config_secure_path(dir, SECURE_STATE_FILE);
	if ((there = read_state(path, s, p) == 0))
		put_all(v, dir, s, path, p);
	free(path);
	return there;
}

char *
secure_cluster_id(const char *secure_dir)
{
	struct secure_state	 s = { 0 };
	struct problems		 ignored = { 0 };
	char			*path, *id = NULL;

	xasprintf(&path, "%s/" SECURE_STATE_FILE, secure_dir);
	if (read_state(path, &s, &ignored) == 0)
		id = xstrdup(s.cluster);
	schema_clear(&secure_state_schema, &s);
	strs_clear(&ignored.line);
	free(path);
	return id;
}

/* catalogd owns the file, so it may be a link, a FIFO or anything else. */
char *
secure_api_agent_token(const char *dir)
{
	const struct json	*agent;
	struct json		*tree;
	char			*path, *text, *token = NULL, err[256];
	size_t			 len;
	int			 fd;

	xasprintf(&path, "%s/%s/" API_TOKENS_FILE, dir,
	    dirs_name(PROC_CATALOGD));
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	free(path);
	if (fd == -1)
		return NULL;
	text = fd_read(fd, STATE_MAX, &len);
	close(fd);
	if (text == NULL)
		return NULL;
	tree = json_parse(text, len, err, sizeof(err));
	if (tree != NULL && (agent = json_get(tree, "agent")) != NULL &&
	    agent->type == JSON_STRING && !str_empty(agent->str))
		token = xstrdup(agent->str);
	json_free(tree);
	explicit_bzero(text, len);
	free(text);
	return token;
}

static char *
read_pem(const char *dir, const char *name, struct problems *p)
{
	char	*path = config_secure_path(dir, name), *text, why[256];

	if ((text = pem_read(path, why, sizeof(why))) == NULL)
		problem(p, path, "%s", why);
	free(path);
	return text;
}

void
secure_ca(const char *dir, bool server, struct secure_certs *c,
    struct problems *p)
{
	c->ca = read_pem(dir, SECURE_CA, p);
	if (server)
		c->ca_key = read_pem(dir, SECURE_CA_KEY, p);
}

void
secure_check_role(const struct values *v, const char *dir,
    const struct secure_state *s, struct problems *p)
{
	char	*key = config_secure_path(dir, SECURE_CA_KEY);

	if (v_bool(v, KEY_SERVER) && !s->server && access(key, F_OK) == -1)
		problem(p, v_where(v, KEY_SERVER), "\"server\" is true, but "
		    "this host is enrolled as a client; remove that setting, "
		    "or, to make the host a server, enroll it again with a "
		    "ticket from \"discoctl ticket -server\"");
	free(key);
}

void
secure_advise(const char *dir, bool has_state, struct problems *p)
{
	char	*folder = config_secure_path(dir, ""), *line;

	for (size_t i = p->line.n; i-- > 0 && access(folder, R_OK) == 0;) {
		line = p->line.item[i];
		/* An intact state is named only as the source of a setting. */
		if (strstr(line, folder) == NULL ||
		    (has_state && strstr(line, SECURE_STATE_FILE) != NULL))
			continue;
		xasprintf(&p->line.item[i], "%s; if the file is damaged, "
		    "enroll this host again with a new ticket; on the only "
		    "server, instead run \"discod -save FILE -data-dir %s\", "
		    "move secure and catalog/raft out of that directory, and "
		    "start once with \"-restore FILE\"", line,
		    shell_word(dir).text);
		free(line);
		break;
	}
	free(folder);
}

/* ---- what is not there yet ---- */

bool
secure_claim(const char *dir, struct bytes *claim)
{
	char	*path = config_secure_path(dir, SECURE_CLAIM), *text;
	size_t	 len = 0;
	bool	 found;

	text = file_read(path, STATE_MAX, &len);
	found = text != NULL && len == TICKET_SECRET_LEN;
	if (found)
		bytes_set(claim, text, len);
	free(text);
	free(path);
	return found;
}

char *
secure_claim_tag(const char *dir)
{
	struct bytes	claim = { 0 };
	char		hash[TICKET_HASH_TEXT];

	if (dir == NULL || !secure_claim(dir, &claim))
		return NULL;
	ticket_hash(claim.p, hash);
	free(claim.p);
	return xstrdup(hash);
}

void
secure_check(const struct values *v, const char *ticket, bool dev,
    struct problems *p)
{
	bool	 wanted = v_bool(v, KEY_SECURE);
	int64_t	 expect = v_num(v, KEY_BOOTSTRAP_EXPECT);
	bool	 first = v_bool(v, KEY_SERVER) &&
		    (v_bool(v, KEY_BOOTSTRAP) || expect > 0);

	if (ticket == NULL && (!wanted || v_bool(v, KEY_AUTO_CONFIG_CLIENT)))
		return;
	if (dev || v_str(v, KEY_DATA_DIR) == NULL)
		problem(p, NULL, "%s requires a persistent -data-dir for keys "
		    "and certificates", ticket != NULL ? "-ticket" : "-secure");
	if (ticket != NULL && v_set(v, KEY_SECURE) && !wanted)
		problem(p, v_where(v, KEY_SECURE), "-ticket cannot be used "
		    "while secure is false");
	if (ticket == NULL && !first)
		problem(p, v_where(v, KEY_SECURE), "the data directory has no "
		    "credentials; to join a cluster, run \"discoctl ticket "
		    "[-server] -node=NAME\" on one of its servers, and "
		    "\"discoctl cluster join\" or discod -ticket here; only the "
		    "first server of a new cluster starts with -server and "
		    "-bootstrap-expect");
	else if (ticket == NULL && config_is_read_replica(v))
		problem(p, v_where(v, KEY_SECURE), "a read replica cannot "
		    "create a secure cluster; start it with -ticket (see "
		    "\"discoctl ticket -server\")");
	else if (ticket == NULL && expect > 1 && !v_set(v, KEY_RESTORE) &&
	    !v_set(v, KEY_RETRY_JOIN) && !v_set(v, KEY_START_JOIN))
		problem(p, v_where(v, KEY_SECURE), "to create a secure cluster "
		    "of several servers, list them all in -retry-join, so that "
		    "this one can check that it is the first; start the others "
		    "with -ticket (see \"discoctl ticket -server\")");
}
