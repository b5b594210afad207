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
#include "discoctl/acl/cmd.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/local_agent.h"
#include "discoctl/setup/cmd.h"
#include "discoctl/setup/member.h"

#define FORCE_OPTION(variable)						\
	{ "force", OPT_FLAG, variable, NULL,				\
	  "Continue even if the host belongs to another cluster. Its files " \
	  "are moved aside.", NULL }
#define NODE_OPTION(variable)						\
	{ "node", OPT_STR, variable, "<name>",				\
	  "The node's name. Default: node_name, or else the host name.", NULL }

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
	printf(installation_format(
	    "To add a server, run:\n"
	    "    discoctl ticket -server%s | ssh HOST discoctl cluster join\n"
	    "To add a client, run:\n"
	    "    discoctl ticket | ssh HOST discoctl cluster join\n"), named);
}

int
cmd_cluster_create(struct ctl *c, int argc, char **argv)
{
	struct control_request q = { .action = CONTROL_CREATE };
	const char *backup = NULL, *node = NULL, *run_dir = NULL;
	bool dns = false, granted = false, ok;
	const struct opt opts[] = {
		{ "enable-dns", OPT_FLAG, &dns, NULL,
		  "Let DNS queries and callers without a token look up all "
		  "nodes and services.", NULL },
		FORCE_OPTION(&q.force),
		NODE_OPTION(&node),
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
	    member_set_name(&a, node, &q) &&
	    (backup == NULL || add_backup(&a, backup, &q)) &&
	    member_become(&a, &q, &n) &&
	    (!dns || acl_enable_dns(c, "anonymous", &granted) == 0);
	if (ok)
		print_next_steps(&a, &n, backup != NULL);
	a.changed |= granted;
	return member_finish(&a, &q, &n, ok);
}

/* ---- join ---- */

/* Asks the primary for a renewable intermediate to replace the ticket's. */
static bool
has_own_intermediate(struct ctl *c, void *arg)
{
	struct answer joined;
	bool done;

	(void)arg;
	done = request(c, "PUT", "/v1/disco/ca/join-primary", NULL, NULL,
	    &joined) == 0 && joined.json != NULL && joined.json->truth;
	answer_free(&joined);
	return done;
}

/* Root needs a replicated management token, for example to restore a backup. */
static bool
has_primary_tokens(struct ctl *c, void *arg)
{
	struct answer status;
	bool done;

	(void)arg;
	done = request(c, "GET", "/v1/acl/replication", NULL, NULL,
	    &status) == 0 &&
	    (number_of(status.json, "ReplicatedTokenIndex") > 0 ||
	    strcmp(text_of(status.json, "ReplicationType"), "policies") == 0);
	answer_free(&status);
	return done;
}

static bool
await_primary(struct local_agent *a)
{
	return local_agent_wait(a,
	    "the primary has signed this datacenter's CA",
	    has_own_intermediate, NULL) && (!a->changed ||
	    local_agent_wait(a, "the primary's tokens are replicated",
	    has_primary_tokens, NULL));
}

static void
print_joined(const struct local_agent *a, const struct own_node *n,
    const char *founded)
{
	printf("%s %s as ", n->name, a->changed ? "has joined" :
	    "had already joined");
	if (*founded != '\0')
		printf("the first server of the datacenter %s.\n", founded);
	else
		printf("a %s.\n", n->server ? "server" : "client");
}

int
cmd_cluster_join(struct ctl *c, int argc, char **argv)
{
	struct control_request q = { .action = CONTROL_JOIN, .confirm = true };
	const char *path = NULL, *node = NULL, *run_dir = NULL;
	const struct opt opts[] = {
		FORCE_OPTION(&q.force),
		NODE_OPTION(&node),
		LOCAL_AGENT_OPTION(&run_dir),
		{ 0 }
	};
	struct local_agent a;
	struct own_node n = { 0 };
	char founds[TICKET_NAME_MAX + 1];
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
	    member_set_name(&a, node, &q) &&
	    member_add_ticket(&a, path, &q, founds) &&
	    member_become(&a, &q, &n) && (*founds == '\0' || await_primary(&a));
	if (ok)
		print_joined(&a, &n, founds);
	return member_finish(&a, &q, &n, ok);
}
