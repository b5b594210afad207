/*
 * cluster create and cluster join: make this host's agent a member of a secure
 * cluster.  discod makes the change (discod/control.h), and these commands wait
 * until the cluster shows it.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/pki/ticket.h"
#include "common/types/msg.h"
#include "discoctl/acl/cmd.h"
#include "discoctl/lib/local_agent.h"
#include "discoctl/setup/cmd.h"

#define FORCE_OPTION(variable)						\
	{ "force", OPT_FLAG, variable, NULL,				\
	  "Continue even if the host belongs to another cluster. Its files " \
	  "are moved aside.", NULL }

/* What the agent reports about itself. */
struct own_node {
	char	*name, *id;
	bool	 server, voter;
};

static const struct json *
first_of(const struct json *list)
{
	return list == NULL ? NULL : list->child;
}

static bool
is_true(const struct json *j, const char *key)
{
	return (j = json_get(j, key)) != NULL && j->truth;
}

/* Does the agent know a server?  Agents without one form no cluster. */
static bool
knows_server(const struct local_agent *a)
{
	struct answer members;
	bool found = false;

	if (!a->was_running || request(a->ctl, "GET", "/v1/agent/members", NULL,
	    NULL, &members) == -1)
		return false;
	for (const struct json *m = first_of(members.json); m != NULL;
	    m = m->next)
		found |= number_of(m, "Status") != MEMBER_LEFT && strcmp(
		    text_of(json_get(m, "Tags"), "role"), "consul") == 0;
	answer_free(&members);
	return found;
}

static bool
read_node(struct ctl *c, struct own_node *n)
{
	const struct json *config, *tags;
	struct answer self;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &self) == -1)
		return false;
	config = json_get(self.json, "Config");
	tags = json_get(json_get(self.json, "Member"), "Tags");
	n->name = xstrdup(text_of(config, "NodeName"));
	n->id = xstrdup(text_of(config, "NodeID"));
	n->server = is_true(config, "Server");
	n->voter = n->server && json_get(tags, "nonvoter") == NULL;
	answer_free(&self);
	return true;
}

/* The ID distinguishes this node from an earlier one with its name. */
static bool
is_in_catalog(struct ctl *c, void *arg)
{
	struct own_node *n = arg;
	struct answer node;
	char *name, *path;
	bool found;

	if (n->name == NULL && !read_node(c, n))
		return false;
	name = escape(n->name);
	xasprintf(&path, "/v1/catalog/node/%s?consistent", name);
	found = request(c, "GET", path, NULL, NULL, &node) == 0 &&
	    strcmp(text_of(json_get(node.json, "Node"), "ID"), n->id) == 0;
	answer_free(&node);
	free(path);
	free(name);
	return found;
}

static bool
is_voter(struct ctl *c, void *arg)
{
	const struct own_node *n = arg;
	struct answer raft;
	bool found = false;

	if (request(c, "GET", "/v1/operator/raft/configuration", NULL, NULL,
	    &raft) == -1)
		return false;
	for (const struct json *s = first_of(json_get(raft.json, "Servers"));
	    s != NULL; s = s->next)
		found |= strcmp(text_of(s, "ID"), n->id) == 0 &&
		    is_true(s, "Voter");
	answer_free(&raft);
	return found;
}

/* Makes the request, and waits until the cluster has this node. */
static bool
become_member(struct local_agent *a, struct control_request *q,
    struct own_node *n)
{
	q->knows_server = knows_server(a);
	return local_agent_request(a, q) &&
	    local_agent_wait(a, "this node is in the catalog", is_in_catalog,
	    n) && (!n->voter || q->action == CONTROL_CREATE ||
	    local_agent_wait(a, "this server is a voter", is_voter, n));
}

static int
finish(struct local_agent *a, struct control_request *q, struct own_node *n,
    bool ok)
{
	local_agent_close(a);
	schema_clear(&control_request_schema, q);
	free(n->name);
	free(n->id);
	return ok ? 0 : 1;
}

/* ---- create ---- */

/* Returns the file's SHA-256 in hex, or NULL with errno set. */
static char *
digest_of(int fd)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t block[65536], sum[EVP_MAX_MD_SIZE];
	char *text = NULL;
	unsigned len;
	ssize_t n = -1;

	if (ctx != NULL && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) == 1)
		while ((n = read(fd, block, sizeof(block))) > 0)
			(void)EVP_DigestUpdate(ctx, block, (size_t)n);
	if (n == 0 && EVP_DigestFinal_ex(ctx, sum, &len) == 1) {
		text = xmalloc(2 * (size_t)len + 1);
		hex_encode(sum, len, text);
	}
	EVP_MD_CTX_free(ctx);
	return text;
}

/* The digest lets the agent recognize a repeated command. */
static bool
add_backup(const struct local_agent *a, const char *path,
    struct control_request *q)
{
	const char *reason = NULL;
	struct stat st;
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd != -1 && fstat(fd, &st) == 0 && !S_ISREG(st.st_mode))
		reason = "it is not a regular file";
	else if (fd == -1 || (q->backup = realpath(path, NULL)) == NULL ||
	    (q->digest = digest_of(fd)) == NULL)
		reason = strerror(errno);
	if (fd != -1)
		close(fd);
	return reason == NULL ||
	    local_agent_fail(a, "cannot read %s: %s", path, reason);
}

static void
print_next_steps(const struct local_agent *a, const struct own_node *n,
    bool restored)
{
	const char *named = restored ? " -node=HOST" : "";

	if (a->changed)
		printf("%s is the first server of a secure cluster.\n",
		    n->name);
	else
		printf("%s is already a server of %s.\n", n->name, restored ?
		    "a cluster that was restored from this backup" :
		    "a secure cluster");
	printf("To add a server, run:\n"
	    "    discoctl ticket -server%s | ssh HOST discoctl cluster join\n"
	    "To add a client, run:\n"
	    "    discoctl ticket | ssh HOST discoctl cluster join\n", named);
}

int
cmd_cluster_create(struct ctl *c, int argc, char **argv)
{
	struct control_request q = { .action = CONTROL_CREATE };
	const char *backup = NULL, *run_dir = NULL;
	bool dns = false, ok;
	const struct opt opts[] = {
		{ "enable-dns", OPT_FLAG, &dns, NULL,
		  "Let DNS queries and callers without a token look up all "
		  "nodes and services.", NULL },
		FORCE_OPTION(&q.force),
		{ "restore", OPT_STR, &backup, "<file>",
		  "Rebuild a cluster from this backup.", NULL },
		LOCAL_AGENT_OPTION(&run_dir),
		{ 0 }
	};
	struct local_agent a;
	struct own_node n = { 0 };
	int status;

	if (!options_only(c, opts, argc, argv, &status))
		return status;
	ok = local_agent_open(&a, c, run_dir, "creating the cluster") &&
	    (backup == NULL || add_backup(&a, backup, &q)) &&
	    become_member(&a, &q, &n) &&
	    (!dns || acl_enable_dns(c, "anonymous") == 0);
	if (ok)
		print_next_steps(&a, &n, backup != NULL);
	return finish(&a, &q, &n, ok);
}

/* ---- join ---- */

static bool
add_ticket(const struct local_agent *a, const char *path,
    struct control_request *q)
{
	struct ticket ticket;
	char why[256];

	if (path != NULL && strstr(path, TICKET_MARK) != NULL &&
	    strchr(path, '/') == NULL)
		return local_agent_fail(a, "other users can see arguments, so "
		    "pass the ticket in a file or on standard input");
	if ((q->ticket = secret_input(path, "ticket")) == NULL)
		return local_agent_fail(a, "cannot read the ticket's file: %s",
		    strerror(errno));
	if (ticket_parse(q->ticket, &ticket, why, sizeof(why)) == -1)
		return local_agent_fail(a, "%s", why);
	ticket_clear(&ticket);
	return true;
}

int
cmd_cluster_join(struct ctl *c, int argc, char **argv)
{
	struct control_request q = { .action = CONTROL_JOIN };
	const char *path = NULL, *run_dir = NULL;
	const struct opt opts[] = {
		FORCE_OPTION(&q.force),
		LOCAL_AGENT_OPTION(&run_dir),
		{ 0 }
	};
	struct local_agent a;
	struct own_node n = { 0 };
	int first, status;
	bool ok;

	if ((first = options(c, opts, argc, argv, &status)) == -1)
		return status;
	if (argc - first > 1) {
		fprintf(stderr, "Specify at most one file\n");
		return 1;
	}
	if (first < argc)
		path = hide(c, argv[first]);
	ok = local_agent_open(&a, c, run_dir, "joining the cluster") &&
	    add_ticket(&a, path, &q) && become_member(&a, &q, &n);
	if (ok)
		printf("%s %s as a %s.\n", n.name, a.changed ? "has joined" :
		    "had already joined", n.server ? "server" : "client");
	return finish(&a, &q, &n, ok);
}
