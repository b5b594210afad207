/*
 * exec: a command on other nodes, by way of an event and keys.
 *
 *	here				agents whose disable_remote_exec is false
 *	session, key SESSION/job
 *	event _rexec {prefix, session}  ->
 *					SESSION/NODE/ack
 *					SESSION/NODE/out/00000 ...
 *					SESSION/NODE/exit
 *	keys read as they come, until it has been quiet for a while
 *	keys and session removed
 *
 * Agents of disco never take part: whoever may write keys would run commands.
 * Those of Consul do, where they are told to; in another datacenter the session
 * is that of a server there.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

#define SCRIPT_MAX	(256u << 10)	/* it travels in a key */
#define POLL_MS		200
#define RENEW_MS	5000		/* of 15 s */

struct exec {
	struct ctl	*c;
	const char	*node, *service, *tag, *prefix;
	bool		 shell, verbose, foreign;
	int64_t		 wait_ns, wait_repl_ns;
	char		*here;		/* NODE@DATACENTER, if foreign */
	char		*session;
	struct strs	 seen;		/* keys that were shown */
	size_t		 nack, nexit;
	bool		 failed;	/* a command's status was not 0 */
};

static long long
now_ms(void)
{
	struct timespec	 t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000ll + t.tv_nsec / NS_PER_MS;
}

static void
sleep_ns(int64_t ns)
{
	struct timespec	 t = { ns / NS_PER_S, ns % NS_PER_S };

	(void)nanosleep(&t, NULL);
}

/*
 * Asks for PATH in the datacenter that is meant, and frees it.  0, 1 (nothing
 * is there) or -1 (said why).
 */
static int
ask(struct exec *x, const char *method, char *path, const char *body,
    const char *what, struct answer *ans)
{
	char	*query = query_of(x->c), *full;
	int	 rc;

	if (*query != '\0' && strchr(path, '?') != NULL)
		*query = '&';
	xasprintf(&full, "%s%s", path, query);
	if (strcmp(method, "GET") == 0)
		rc = request_bytes(x->c, method, full, NULL, 0, what, ans);
	else
		rc = request(x->c, method, full, body, what, ans);
	free(full);
	free(query);
	free(path);
	return rc;
}

/* ---- what goes out ---- */

/* Is it another datacenter than the agent's? */
static int
look_where(struct exec *x)
{
	const char		*dc = str_or(x->c->target.datacenter, "");
	const struct json	*conf;
	struct answer		 ans;

	if (ask(x, "GET", xstrdup("/v1/agent/self"), NULL,
	    "Error querying Consul agent", &ans) != 0)
		return -1;
	conf = ans.json == NULL ? NULL : json_get(ans.json, "Config");
	x->foreign = *dc != '\0' && strcmp(dc, text_of(conf, "Datacenter")) != 0;
	xasprintf(&x->here, "%s@%s", text_of(conf, "NodeName"),
	    text_of(conf, "Datacenter"));
	answer_free(&ans);
	if (x->foreign && x->verbose)
		printf("Remote exec in foreign datacenter, using Session "
		    "TTL\n");
	return 0;
}

/* A server there, for the session: this agent's node is not in its catalog. */
static char *
node_there(struct exec *x)
{
	struct answer	 ans;
	char		*node;

	if (ask(x, "GET", xstrdup("/v1/health/service/consul?passing=1"), NULL,
	    "Failed to create session: Failed to find Consul server in remote "
	    "datacenter", &ans) != 0)
		return NULL;
	node = xstrdup(text_of(ans.json == NULL || ans.json->child == NULL ?
	    NULL : json_get(ans.json->child, "Node"), "Node"));
	answer_free(&ans);
	if (*node != '\0')
		return node;
	fprintf(stderr, "Failed to create session: Failed to find Consul "
	    "server in remote datacenter\n");
	free(node);
	return NULL;
}

static int
make_session(struct exec *x)
{
	struct jw	*jw = jw_new(false);
	struct answer	 ans;
	char		*node = NULL, *name;
	int		 rc = -1;

	if (x->foreign && (node = node_there(x)) == NULL)
		goto out;
	if (node != NULL && x->verbose)
		printf("Binding session to remote node %s@%s\n", node,
		    x->c->target.datacenter);
	jw_obj(jw);
	if (node != NULL) {
		xasprintf(&name, "Remote Exec via %s", x->here);
		jw_key(jw, "Name");
		jw_str(jw, name);
		free(name);
		jw_key(jw, "Node");
		jw_str(jw, node);
		jw_key(jw, "Checks");
		jw_arr(jw);
		jw_end_arr(jw);
	} else {
		jw_key(jw, "Name");
		jw_str(jw, "Remote Exec");
	}
	jw_key(jw, "Behavior");
	jw_str(jw, "delete");
	jw_key(jw, "TTL");
	jw_str(jw, "15s");
	jw_end_obj(jw);
	if (ask(x, "PUT", xstrdup("/v1/session/create"), jw_text(jw, NULL),
	    "Failed to create session", &ans) == -1)
		goto out;
	rc = 0;
	x->session = xstrdup(text_of(ans.json, "ID"));
	answer_free(&ans);
	if (x->verbose)
		printf("Created remote execution session: %s\n", x->session);
out:
	free(node);
	jw_free(jw);
	return rc;
}

static int
put_job(struct exec *x, int argc, char **argv, const char *script)
{
	struct jw	*jw = jw_new(false);
	struct answer	 ans;
	struct wbuf	 line;
	char		*path, *text;
	int		 i, rc;

	jw_obj(jw);
	if (script != NULL) {
		text = base64_text(script, strlen(script));
		jw_key(jw, "Script");
		jw_str(jw, text);
		free(text);
	} else if (x->shell) {
		wb_init(&line, 0);
		for (i = 0; i < argc; i++)
			wb_printf(&line, "%s%s", i > 0 ? " " : "", argv[i]);
		text = wb_detach_str(&line);
		jw_key(jw, "Command");
		jw_str(jw, text);
		free(text);
	} else {
		jw_key(jw, "Args");
		jw_arr(jw);
		for (i = 0; i < argc; i++)
			jw_str(jw, argv[i]);
		jw_end_arr(jw);
	}
	jw_key(jw, "Wait");
	jw_int(jw, x->wait_ns);
	jw_end_obj(jw);
	xasprintf(&path, "/v1/kv/%s/%s/job?acquire=%s", x->prefix, x->session,
	    x->session);
	rc = ask(x, "PUT", path, jw_text(jw, NULL),
	    "Failed to create job file", &ans);
	jw_free(jw);
	answer_free(&ans);
	if (rc == 0 && x->verbose)
		printf("Uploaded remote execution spec\n");
	return rc;
}

static void
put_filter(struct wbuf *b, const char *name, const char *value)
{
	char	*e;

	if (value == NULL)
		return;
	e = escape(value);
	wb_printf(b, "%c%s=%s", memchr(b->p, '?', b->len) == NULL ? '?' : '&',
	    name, e);
	free(e);
}

static int
fire(struct exec *x)
{
	struct jw	*jw = jw_new(false);
	struct answer	 ans;
	struct wbuf	 b;
	char		*path;
	int		 rc;

	jw_obj(jw);
	jw_key(jw, "Prefix");
	jw_str(jw, x->prefix);
	jw_key(jw, "Session");
	jw_str(jw, x->session);
	jw_end_obj(jw);
	wb_init(&b, 0);
	wb_str(&b, "/v1/event/fire/_rexec");
	put_filter(&b, "node", x->node);
	put_filter(&b, "service", x->service);
	put_filter(&b, "tag", x->tag);
	path = wb_detach_str(&b);
	rc = ask(x, "PUT", path, jw_text(jw, NULL), "Failed to fire event",
	    &ans);
	if (rc == 0 && x->verbose)
		printf("Fired remote execution event: %s\n",
		    text_of(ans.json, "ID"));
	jw_free(jw);
	answer_free(&ans);
	return rc;
}

static void
clean_up(struct exec *x)
{
	struct answer	 ans;
	char		*path;

	xasprintf(&path, "/v1/kv/%s/%s/?recurse", x->prefix, x->session);
	if (ask(x, "DELETE", path, NULL, "Failed to remove keys", &ans) == 0)
		answer_free(&ans);
	xasprintf(&path, "/v1/session/destroy/%s", x->session);
	if (ask(x, "PUT", path, NULL, "Failed to destroy session", &ans) == 0)
		answer_free(&ans);
}

/* ---- what comes back ---- */

/* Each line under the node's name; empty ones at the end lose their space. */
static void
show_output(const char *node, const char *text)
{
	size_t	 n;

	for (;;) {
		n = strcspn(text, "\n");
		printf("    %s:%s%.*s\n", node, n > 0 ? " " : "", (int)n,
		    text);
		if (text[n] == '\0')
			break;
		text += n + 1;
	}
}

static char *
value_of(struct exec *x, const char *key)
{
	struct answer	 ans;
	char		*path = key_path(x->c, key, ""), *value;
	size_t		 len;
	int		 rc;

	rc = request_bytes(x->c, "GET", path, NULL, 0, "Failed to read key",
	    &ans);
	free(path);
	if (rc != 0)
		return xstrdup("");
	value = key_value(ans.json == NULL ? NULL : ans.json->child, &len);
	answer_free(&ans);
	return value;
}

/* KEY is PREFIX/SESSION/NODE/what: after the session. */
static void
on_key(struct exec *x, const char *key, const char *rest)
{
	size_t		 n = strcspn(rest, "/");
	char		*node = xstrndup(rest, n), *value;
	const char	*what = rest[n] == '/' ? rest + n + 1 : "";

	if (strcmp(what, "ack") == 0) {
		x->nack++;
		if (x->verbose)
			printf("==> %s: acknowledged\n", node);
	} else if (strcmp(what, "exit") == 0) {
		value = value_of(x, key);
		x->nexit++;
		x->failed |= strcmp(value, "0") != 0;
		printf("==> %s: finished with exit code %s\n", node, value);
		free(value);
	} else if (strncmp(what, "out/", 4) == 0) {
		value = value_of(x, key);
		if (*value != '\0')	/* else it says that it is alive */
			show_output(node, value);
		free(value);
	}
	free(node);
}

static bool
ends_with(const char *s, const char *end)
{
	size_t	 n = strlen(s), m = strlen(end);

	return n >= m && strcmp(s + n - m, end) == 0;
}

/* What a command printed comes before its end. */
static bool
new_keys(struct exec *x, const struct json *list, const char *dir, bool ends)
{
	const struct json	*j;
	bool			 any = false;

	for (j = list == NULL ? NULL : list->child; j != NULL; j = j->next) {
		if (j->str == NULL || strncmp(j->str, dir, strlen(dir)) != 0 ||
		    ends_with(j->str, "/exit") != ends ||
		    strs_has(&x->seen, j->str))
			continue;
		strs_add(&x->seen, j->str);
		if (strcmp(j->str + strlen(dir), "job") == 0)
			continue;
		on_key(x, j->str, j->str + strlen(dir));
		any = true;
	}
	return any;
}

/* true: something new came. */
static bool
poll_keys(struct exec *x)
{
	struct answer	 ans;
	char		*path, *dir;
	bool		 any = false;

	xasprintf(&dir, "%s/%s/", x->prefix, x->session);
	xasprintf(&path, "/v1/kv/%s?keys", dir);
	if (ask(x, "GET", path, NULL, "Failed to read keys", &ans) == 0) {
		any = new_keys(x, ans.json, dir, false);
		any |= new_keys(x, ans.json, dir, true);
		answer_free(&ans);
	}
	free(dir);
	fflush(stdout);
	return any;
}

static void
renew(struct exec *x)
{
	struct answer	 ans;
	char		*path;

	xasprintf(&path, "/v1/session/renew/%s", x->session);
	if (ask(x, "PUT", path, NULL, "Failed to renew session", &ans) == 0)
		answer_free(&ans);
}

/* Until it has been quiet; twice as long while somebody is not done. */
static void
follow(struct exec *x)
{
	long long	 quiet = now_ms(), renewed = quiet, wait, now;

	for (;;) {
		now = now_ms();
		if (poll_keys(x))
			quiet = now;
		wait = x->wait_ns / NS_PER_MS * (x->nexit < x->nack ? 2 : 1);
		if (now - quiet > wait)
			return;
		if (now - renewed > RENEW_MS) {
			renew(x);
			renewed = now;
		}
		sleep_ns(POLL_MS * NS_PER_MS);
	}
}

/* ---- the command ---- */

static char *
read_script(void)
{
	size_t	 len;
	char	*text = file_read("/dev/stdin", SCRIPT_MAX, &len);

	if (text == NULL)
		fprintf(stderr, "Failed to read stdin\n");
	return text;
}

static int
run(struct exec *x, int argc, char **argv, const char *script)
{
	long long	 start = now_ms();
	int		 rc = 1;

	if (look_where(x) == -1 || make_session(x) == -1)
		return 1;
	if (put_job(x, argc, argv, script) == 0) {
		/* So that stale reads see it. */
		sleep_ns(x->wait_repl_ns);
		if (fire(x) == 0) {
			follow(x);
			printf("%zu / %zu node(s) completed / acknowledged\n",
			    x->nexit, x->nack);
			if (x->verbose)
				printf("Completed in %0.2f seconds\n",
				    (double)(now_ms() - start) / 1000);
			rc = x->failed || x->nexit < x->nack ? 2 : 0;
		}
	}
	clean_up(x);
	return rc;
}

int
cmd_exec(struct ctl *c, int argc, char **argv)
{
	struct exec		 x = { .c = c, .prefix = "_rexec",
				    .shell = true, .wait_ns = 2 * NS_PER_S,
				    .wait_repl_ns = 200 * NS_PER_MS };
	const struct opt	 opts[] = {
		{ "node", OPT_STR, &x.node, "<string>",
		  "Run only on nodes whose name matches this regular "
		  "expression.", NULL },
		{ "prefix", OPT_STR, &x.prefix, "<string>",
		  "Key prefix for the job and its output. Default: _rexec.",
		  NULL },
		{ "service", OPT_STR, &x.service, "<string>",
		  "Run only on nodes with a service that matches this regular "
		  "expression.", NULL },
		{ "shell", OPT_FLAG, &x.shell, NULL,
		  "Run the command in a shell. Default: true.", NULL },
		{ "tag", OPT_STR, &x.tag, "<string>",
		  "With -service, also require a tag that matches this regular "
		  "expression.", NULL },
		{ "verbose", OPT_FLAG, &x.verbose, NULL,
		  "Report each step.", NULL },
		{ "wait", OPT_DUR, &x.wait_ns, "<duration>",
		  "Stop when no node has responded for this long. Default: 2s.",
		  NULL },
		{ "wait-repl", OPT_DUR, &x.wait_repl_ns, "<duration>",
		  "Time to allow for the job to replicate before it is "
		  "announced. Default: 200ms.", NULL },
		{ 0 }
	};
	char			*script = NULL;
	int			 i, rc;

	if ((i = options_first(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (i == argc) {
		fprintf(stderr, "Must specify a command to execute\n\n");
		usage(c, opts, stderr);
		return 1;
	}
	if (!event_filters_good(x.node, x.service, x.tag))
		return 1;
	if (argc == i + 1 && strcmp(argv[i], "-") == 0 &&
	    (script = read_script()) == NULL)
		return 1;
	rc = run(&x, argc - i, argv + i, script);
	strs_clear(&x.seen);
	free(x.session);
	free(x.here);
	free(script);
	return rc;
}
