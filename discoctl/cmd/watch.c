/*
 * watch: shows one answer, or follows what is watched and tells a handler of
 * each change.  Of an agent's own watches this is the process, started by
 * execd with -plan.
 *
 * Follows by blocking calls: the first answer counts as a change; after that
 * each response that differs from the last.  In the command a handler that
 * fails, and an agent that cannot be asked at first, are its end; with -plan
 * nothing is, and an agent that does not answer is asked again later and later.
 */
#include <curl/curl.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/charset.h"
#include "common/base/duration.h"
#include "common/base/fd_pass.h"
#include "common/base/rng.h"
#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "common/model/watch.h"
#include "common/model/watch_report.h"
#include "common/query/query_loop.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/signals.h"
#include "discoctl/cmd/subprocess.h"
#include "discoctl/lib/api_json.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/https.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/permission.h"

#define PLAN_MAX	(1u << 20)
#define NAMES_MAX	2	/* kinds of names in one result */

static const struct query_pace stale_pace = { 0, 250, 15000, true };
static const struct query_pace leader_pace = { 0, 250, 15000, false };

enum result { RESULT_OTHER, RESULT_EMPTY, RESULT_HIDDEN };

struct watcher {
	struct ctl		*c;
	struct watch		 watch;
	char			*title;
	bool			 plan;		/* goes on whatever happens */
	int			 agent_fd;	/* from execd, or -1 */
	bool			 told;		/* the handler, once */
	enum result		 previous;
	struct query_loop	 loop;
	unsigned long long	 index;		/* for the handler */
	char			*last;		/* what it was told */
	char			*last_event;	/* id */
	char			*hash;		/* of an agent's service */
};

static void
sleep_ms(unsigned ms)
{
	struct timespec	 t = { ms / 1000, (long)(ms % 1000) * 1000000 };

	while (nanosleep(&t, &t) == -1 && errno == EINTR)
		continue;
}

/* Only the agent's own watches have an execd to report to. */
static void
report(const struct watcher *w, enum watch_event event, int number)
{
	if (w->agent_fd == -1)
		return;
	fflush(stderr);
	(void)dprintf(STDERR_FILENO, WATCH_REPORT_FORMAT, (int)event, number);
}

static void
report_position(const struct watcher *w)
{
	if (w->agent_fd == -1 || w->watch.type != WATCH_EVENT)
		return;
	fflush(stderr);
	(void)dprintf(STDERR_FILENO, "\n" WATCH_POSITION_MARK "%s\n",
	    str_or(w->last_event, ""));
}

/* Continues after the events that an earlier process has delivered. */
static void
resume_position(struct watcher *w)
{
	const char	*position = getenv(WATCH_POSITION_VARIABLE);

	if (position == NULL || w->agent_fd == -1 ||
	    w->watch.type != WATCH_EVENT)
		return;
	w->last_event = xstrdup(position);
	w->last = xstrdup("[]");
	w->told = true;
	(void)unsetenv(WATCH_POSITION_VARIABLE);
}

/* ---- handlers ---- */

/* The account of a service usually has a login shell that runs nothing. */
static const char *
handler_shell(void)
{
	const char	*shell = str_or(getenv("SHELL"), "/bin/sh");
	const char	*name = str_or(strrchr(shell, '/'), "");

	return strcmp(name, "/false") == 0 || strcmp(name, "/nologin") == 0 ?
	    "/bin/sh" : shell;
}

static char **
handler_argv(const struct watch *w)
{
	char		**argv;
	size_t		 i;

	if (w->script == NULL) {
		argv = xcalloc(w->args.n + 1, sizeof(*argv));
		for (i = 0; i < w->args.n; i++)
			argv[i] = w->args.item[i];
		return argv;
	}
	argv = xcalloc(4, sizeof(*argv));
	argv[0] = (char *)(uintptr_t)handler_shell();
	argv[1] = (char *)(uintptr_t)"-c";
	argv[2] = w->script;
	return argv;
}

/* Returns 0, or -1 after printing the reason. */
static int
run_command(const struct watcher *w, const char *text)
{
	char	**argv = handler_argv(&w->watch), *input, number[24];
	int	 status = -1, error;

	snprintf(number, sizeof(number), "%llu", w->index);
	xasprintf(&input, "%s\n", text);
	if (setenv("CONSUL_INDEX", number, 1) == 0)
		status = subprocess_run(&(struct subprocess){ .argv = argv,
		    .input = input, .what = "Error executing handler" });
	if (status == -1) {
		error = errno;
		report(w, WATCH_HANDLER_NOT_RUN, error);
		fprintf(stderr, "Error executing handler: %s\n",
		    strerror(error));
	} else if (WIFSIGNALED(status)) {
		report(w, WATCH_HANDLER_KILLED, WTERMSIG(status));
		fprintf(stderr, "Error executing handler: signal: %s\n",
		    strsignal(WTERMSIG(status)));
	} else if (status != 0) {
		report(w, WATCH_HANDLER_EXITED, WEXITSTATUS(status));
		fprintf(stderr, "Error executing handler: exit status %d\n",
		    WEXITSTATUS(status));
	}
	free(input);
	free(argv);
	return status == 0 ? 0 : -1;
}

/* What the other side says of it is of no use here. */
static size_t
drop(char *p, size_t size, size_t n, void *arg)
{
	(void)p;
	(void)arg;
	return size * n;
}

static int
send_http(const struct watcher *w, const char *text)
{
	const struct watch_http	*h = &w->watch.http;
	struct curl_slist	*headers = NULL;
	char			*index, *url, why[CURL_ERROR_SIZE] = "";
	CURL			*curl = curl_easy_init();
	CURLcode		 rc;
	long			 status = 0;
	size_t			 i;

	if (curl == NULL)
		return -1;
	xasprintf(&index, "X-Consul-Index: %llu", w->index);
	headers = curl_slist_append(headers, "Content-Type: application/json");
	headers = curl_slist_append(headers, "Expect:");
	headers = curl_slist_append(headers, index);
	for (i = 0; i < h->headers.n; i++)
		headers = curl_slist_append(headers, h->headers.item[i]);
	curl_easy_setopt(curl, CURLOPT_URL, h->path);
#if CURL_AT_LEAST_VERSION(7, 85, 0)
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS,
	    (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
	curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, h->method);
	curl_easy_setopt(curl, CURLOPT_POSTFIELDS, text);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS,
	    (long)(h->timeout / NS_PER_MS));
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, drop);
	curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, why);
	if (url_is_loopback(h->path))
		curl_easy_setopt(curl, CURLOPT_PROXY, "");
	https_trust_system(curl, h->path);
	if (h->skip_verify) {
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
	}
	rc = curl_easy_perform(curl);
	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
	curl_slist_free_all(headers);
	curl_easy_cleanup(curl);
	free(index);
	if (rc == CURLE_OK && status >= 200 && status < 300)
		return 0;
	/* The path of a webhook is often its secret. */
	url = w->agent_fd != -1 ? url_origin(h->path) : url_shown(h->path);
	if (rc != CURLE_OK)
		fprintf(stderr, "Error calling handler %s: %s\n", url,
		    why[0] != '\0' ? why : curl_easy_strerror(rc));
	else
		fprintf(stderr, "Error calling handler %s: status %ld\n",
		    url, status);
	free(url);
	report(w, WATCH_WEBHOOK_FAILED, rc == CURLE_OK ? (int)status : 0);
	return -1;
}

static int
tell(const struct watcher *w, const char *text)
{
	int	rc;

	report_position(w);
	report(w, WATCH_HANDLER_BEGAN, 0);
	rc = w->watch.http.path != NULL ? send_http(w, text) :
	    run_command(w, text);
	if (rc == 0)
		report(w, WATCH_HANDLER_WORKED, 0);
	return rc;
}

/* ---- following ---- */

static void
note_last_event(struct watcher *w, const struct json *j)
{
	const char	*id;

	if (w->watch.type != WATCH_EVENT || j == NULL || j->last == NULL)
		return;
	id = text_of(j->last, "ID");
	if (*id != '\0') {
		free(w->last_event);
		w->last_event = xstrdup(id);
	}
}

/* What is new in an answer goes to the handler: 0, or -1 if that failed. */
static int
on_answer(struct watcher *w, const struct answer *ans)
{
	char	*text;

	if (ans->from_agents)
		query_loop_adopt(&w->loop, ans->index);
	else if (query_loop_accept(&w->loop, ans->index, 0,
	    ans->known_leader) < QUERY_USE)
		return 0;
	w->index = ans->index;
	text = shape_text(w->watch.type, ans->json, w->last_event, false);
	note_last_event(w, ans->json);
	if (!w->told || (strcmp(text, w->last) != 0 &&
	    !(w->watch.type == WATCH_EVENT && strcmp(text, "[]") == 0))) {
		free(w->last);
		w->last = text;
		w->told = true;
		return tell(w, text);
	}
	free(text);
	return 0;
}

static void
warn_of_hidden_rows(struct ctl *c, const struct watch *p)
{
	if (p->type == WATCH_KEYPREFIX)
		permission_warn(c, SCOPE_SERVERS, "key",
		    p->name + strspn(p->name, "/"));
	else if (p->type == WATCH_SERVICES)
		permission_warn(c, SCOPE_SERVERS, "service", "");
	else if (p->type == WATCH_NODES)
		permission_warn(c, SCOPE_SERVERS, "node", "");
	else if (p->type == WATCH_SERVICE || p->type == WATCH_CHECKS)
		permission_warn_instances(c, SCOPE_SERVERS, p->name);
	else if (p->type == WATCH_EVENT)
		permission_warn(c, SCOPE_AGENT, "event", str_or(p->name, ""));
}

/*
 * Stores the names of which a result's rows need read permission, and returns
 * their number.  The API denies the other types itself.
 */
static size_t
names_of(const struct watch *p, struct list_names out[static NAMES_MAX])
{
	const char	*name = str_or(p->name, "");
	bool		 all = *name == '\0';
	bool		 health = p->type == WATCH_SERVICE ||
			    p->type == WATCH_CHECKS;
	size_t		 n = 0;

	if (p->type == WATCH_KEYPREFIX)
		out[n++] = (struct list_names){ SCOPE_SERVERS, "key",
		    name + strspn(name, "/"), true };
	if (p->type == WATCH_EVENT)
		out[n++] = (struct list_names){ SCOPE_AGENT, "event", name,
		    all };
	if (p->type == WATCH_SERVICES || (health && !all))
		out[n++] = (struct list_names){ SCOPE_SERVERS, "service", name,
		    all };
	if (p->type == WATCH_NODES || health)
		out[n++] = (struct list_names){ SCOPE_SERVERS, "node", "",
		    true };
	return n;
}

static bool
is_empty(const struct answer *ans)
{
	return ans->json == NULL || ans->json->child == NULL;
}

/* Returns true for the command's first response, if ACLs may have cut it. */
static bool
is_first_with_acls(const struct watcher *w, const struct answer *ans)
{
	return ans->acls != ACLS_OFF && !w->plan && !w->told;
}

/*
 * Consul and disco 1.1 can test only one name, and Consul 1.8 does not report
 * that it has ACLs.  A token may cover a part of a list, so a list counts only
 * without one, and if Consul's command would fail too for lack of agent:read.
 */
static enum permission
test_one_name(struct watcher *w, const struct list_names *n)
{
	const enum watch_type	 type = w->watch.type;
	bool			 list;
	enum permission		 result;

	list = type == WATCH_KEYPREFIX || type == WATCH_SERVICES ||
	    type == WATCH_NODES;
	if (n->prefix && (!list || token_given(&w->c->target)))
		return PERMISSION_UNKNOWN;
	result = permission_test(w->c, n->scope, n->resource, "read", n->name);
	return result == PERMISSION_DENIED && n->prefix &&
	    agent_there(w->c) == 0 ? PERMISSION_UNKNOWN : result;
}

/*
 * Prints an error and returns true if the result is empty and the token could
 * get no other.  The header for filtered results cannot decide that, because it
 * is also set when the part that the token may read is empty.
 */
static bool
is_hidden(struct watcher *w, const struct answer *ans, const char *what)
{
	struct list_names	names[NAMES_MAX];
	size_t			n = names_of(&w->watch, names);
	enum permission		result;

	for (size_t i = 0; i < n && is_empty(ans); i++) {
		result = permission_test_names(w->c, &names[i], ans,
		    w->previous == RESULT_EMPTY);
		if (result == PERMISSION_UNKNOWN && is_first_with_acls(w, ans))
			result = test_one_name(w, &names[i]);
		if (result == PERMISSION_DENIED) {
			permission_print_hidden(w->c, &names[i], what);
			return true;
		}
	}
	return false;
}

/* Returns 0, or -1 after printing an error. */
static int
query(struct watcher *w, const char *path, const char *what, struct answer *ans)
{
	/* A key that is not there is an answer. */
	if (request_bytes(w->c, "GET", path, NULL, 0, what, ans) == -1)
		return -1;
	if (is_hidden(w, ans, what)) {
		w->previous = RESULT_HIDDEN;
		answer_free(ans);
		return -1;
	}
	/* The permission may have returned only after this response. */
	if (w->previous == RESULT_HIDDEN && is_empty(ans)) {
		w->previous = RESULT_OTHER;
		answer_free(ans);
		return query(w, path, what, ans);
	}
	w->previous = is_empty(ans) ? RESULT_EMPTY : RESULT_OTHER;
	return 0;
}

static int
ask(struct watcher *w, struct answer *ans)
{
	char	*path, *what;
	int	 rc;

	query_loop_begin(&w->loop);
	path = w->watch.type == WATCH_AGENT_SERVICE ?
	    watch_path_hash(&w->watch, w->hash) :
	    watch_path(&w->watch, w->loop.index, w->loop.consistent);
	if (w->plan)
		xasprintf(&what, "Error watching %s", w->title);
	else
		what = xstrdup("Error querying Consul agent");
	rc = query(w, path, what, ans);
	if (rc == 0 && is_first_with_acls(w, ans))
		warn_of_hidden_rows(w->c, &w->watch);
	report(w, rc == -1 ? WATCH_QUERY_FAILED : WATCH_QUERY_WORKED, 0);
	free(what);
	free(path);
	return rc;
}

/* Whether a question can wait for the next change of what was answered. */
static bool
can_wait(struct watcher *w, const struct answer *ans)
{
	const char	*hash;

	if (w->watch.type != WATCH_AGENT_SERVICE)
		return ans->index != 0;
	hash = ans->json == NULL ? "" : text_of(ans->json, "ContentHash");
	free(w->hash);
	w->hash = *hash == '\0' ? NULL : xstrdup(hash);
	return w->hash != NULL;
}

/* A service that the agent does not have is no change, as in Consul. */
static bool
is_missing(const struct watcher *w, const struct answer *ans)
{
	return w->watch.type == WATCH_AGENT_SERVICE && ans->json == NULL;
}

static int
follow(struct watcher *w)
{
	struct answer	 ans;
	struct rng	 rng;

	rng_seed_os(&rng);
	for (;;) {
		fflush(stdout);
		sleep_ms((unsigned)query_loop_delay_ms(&w->loop, &rng));
		if (ask(w, &ans) == -1) {
			if (!w->plan && !w->told)
				return 1;
			query_loop_failed(&w->loop);
			installation_expire();
			free(w->hash);
			w->hash = NULL;
			continue;
		}
		if (!is_missing(w, &ans) && on_answer(w, &ans) == -1 &&
		    !w->plan) {
			answer_free(&ans);
			return 1;
		}
		/* What answers at once, always, is not to be asked so. */
		if (!can_wait(w, &ans)) {
			query_loop_invalidate(&w->loop);
			sleep_ms(1000);
		}
		answer_free(&ans);
	}
}

/* Without a handler: one answer. */
static int
show(struct watcher *w)
{
	struct answer	 ans;
	char		*text;

	if (ask(w, &ans) == -1)
		return 1;
	text = shape_text(w->watch.type, ans.json, NULL, true);
	printf("%s", text);
	free(text);
	answer_free(&ans);
	return 0;
}

static void
on_signal(int signo)
{
	(void)signo;
	_exit(0);
}

static void
catch_signals(void)
{
	signals_catch(SIGINT, on_signal);
	signals_catch(SIGTERM, on_signal);
	(void)signal(SIGPIPE, SIG_IGN);
}

/* ---- the command line ---- */

struct watch_opts {
	const char	*type, *key, *name, *passing, *prefix, *service,
			*state, *plan, *filter;
	struct strs	 tags;
	bool		 shell;
};

static void
put_opt(struct jw *jw, const char *key, const char *value)
{
	if (value == NULL)
		return;
	jw_key(jw, key);
	jw_str(jw, value);
}

/* Types that a configuration may have, and the command may not. */
static bool
plans_only(const char *type)
{
	static const char *const	 types[] = {
		"agent_service", "connect_roots", "connect_leaf"
	};
	size_t				 i;

	for (i = 0; i < NELEM(types); i++)
		if (strcmp(type, types[i]) == 0)
			return true;
	return false;
}

/* The options as a configuration would have them. */
static struct json *
plan_of_options(const struct ctl *c, const struct watch_opts *o)
{
	struct jw	*jw = jw_new(false);
	struct json	*j;
	const char	*text;
	char		 err[128];
	size_t		 i, len;

	jw_obj(jw);
	put_opt(jw, "type", o->type);
	put_opt(jw, "datacenter", c->target.datacenter);
	put_opt(jw, "key", o->key);
	put_opt(jw, "filter", o->filter);
	put_opt(jw, "name", o->name);
	put_opt(jw, "passingonly", o->passing);
	put_opt(jw, "prefix", o->prefix);
	put_opt(jw, "service", o->service);
	put_opt(jw, "state", o->state);
	if (c->target.stale)
		put_opt(jw, "stale", "true");
	if (o->tags.n > 0) {
		jw_key(jw, "tag");
		jw_arr(jw);
		for (i = 0; i < o->tags.n; i++)
			jw_str(jw, o->tags.item[i]);
		jw_end_arr(jw);
	}
	jw_end_obj(jw);
	text = jw_text(jw, &len);
	j = json_parse(text, len, err, sizeof(err));
	jw_free(jw);
	return j;
}

/* Returns a new connection to the agent that has started us, or -1. */
static int
dial_agent(void *arg)
{
	const struct watcher	*w = arg;
	int			 pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == -1)
		return -1;
	if (fd_send(w->agent_fd, "", 1, pair[1]) == -1) {
		close(pair[0]);
		pair[0] = -1;
	}
	close(pair[1]);
	return pair[0];
}

static ssize_t
read_input(char *buf, size_t len, int *agent_fd)
{
	ssize_t	 n = fd_receive(STDIN_FILENO, buf, len, agent_fd);

	return n == -1 && errno == ENOTSOCK ? read(STDIN_FILENO, buf, len) : n;
}

/*
 * Reads standard input to its end.  execd, which gives plans with tokens to us,
 * waits for a byte that says that nobody else of our user can look into this
 * process any more.  Where standard input is no socket, nobody waits.
 */
static char *
read_stdin(size_t *len, int *agent_fd)
{
	struct wbuf	 b;
	char		 buf[4096];
	ssize_t		 n;

	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	(void)send(STDIN_FILENO, "", 1, MSG_NOSIGNAL);
	wb_init(&b, PLAN_MAX);
	while ((n = read_input(buf, sizeof(buf), agent_fd)) > 0 ||
	    (n == -1 && errno == EINTR))
		if (n > 0)
			wb_bytes(&b, buf, (size_t)n);
	explicit_bzero(buf, sizeof(buf));
	if (n == -1 || b.err) {
		errno = b.err ? EFBIG : errno;
		wb_free(&b);
		return NULL;
	}
	*len = b.len;
	return wb_detach_str(&b);
}

/* Of a file, or - for standard input. */
static struct json *
plan_of_file(const char *path, int *agent_fd)
{
	struct json	*j;
	char		*text, err[256];
	size_t		 len;

	text = strcmp(path, "-") == 0 ? read_stdin(&len, agent_fd) :
	    text_read(path, PLAN_MAX, &len, NULL);
	if (text == NULL) {
		fprintf(stderr, "Error reading %s: %s\n", path,
		    text_strerror(errno));
		return NULL;
	}
	if ((j = json_parse(text, len, err, sizeof(err))) == NULL)
		fprintf(stderr, "Error reading %s: %s\n", path, err);
	free(text);
	return j;
}

static void
take_handler(struct watch *w, bool shell, int argc, char **argv)
{
	struct wbuf	 b;
	int		 i;

	if (argc == 0)
		return;
	if (!shell) {
		for (i = 0; i < argc; i++)
			strs_add(&w->args, argv[i]);
		return;
	}
	wb_init(&b, 0);
	for (i = 0; i < argc; i++)
		wb_printf(&b, "%s%s", i > 0 ? " " : "", argv[i]);
	w->script = wb_detach_str(&b);
}

/* The agent serves the other types itself, with indexes of its own. */
static bool
may_lag(const struct watch *p)
{
	return p->stale && p->type != WATCH_EVENT &&
	    p->type != WATCH_CONNECT_LEAF && p->type != WATCH_AGENT_SERVICE;
}

static int
run_watch(struct watcher *w)
{
	const struct watch	*p = &w->watch;
	int			 rc;

	/* The agent's environment is for the handler, and gives us no token. */
	if (w->agent_fd != -1)
		w->c->target = (struct target){ .addr = "unix://agent",
		    .dial = dial_agent, .arg = w };
	if (p->token != NULL)
		w->c->target.token = p->token;
	w->c->target.datacenter = p->datacenter;
	w->title = watch_title(p);
	resume_position(w);
	query_loop_init(&w->loop, may_lag(p) ? &stale_pace : &leader_pace);
	catch_signals();
	rc = p->args.n == 0 && p->script == NULL && p->http.path == NULL ?
	    show(w) : follow(w);
	free(w->last);
	free(w->last_event);
	free(w->hash);
	free(w->title);
	return rc;
}

int
cmd_watch(struct ctl *c, int argc, char **argv)
{
	struct watch_opts	 o = { .shell = true };
	struct watcher		 w = { .c = c, .agent_fd = -1 };
	const struct opt	 opts[] = {
		{ "type", OPT_STR, &o.type, "<string>",
		  "What to watch: key, keyprefix, services, nodes, service, "
		  "checks or event.", NULL },
		{ "filter", OPT_STR, &o.filter, "<string>",
		  "Report only what matches this filter expression. For the "
		  "types services, nodes, service and checks.", NULL },
		{ "key", OPT_STR, &o.key, "<string>",
		  "Key to watch, for -type=key.", NULL },
		{ "name", OPT_STR, &o.name, "<string>",
		  "Event name to watch, for -type=event.", NULL },
		{ "passingonly", OPT_STR, &o.passing, "<true|false>",
		  "With -type=service, report only instances whose checks all "
		  "pass.", NULL },
		{ "plan", OPT_STR, &o.plan, "<file>",
		  "Read the watch and its handler from this file, or from "
		  "standard input for -. The format is that of a watch in "
		  "disco.conf(5). The watch then continues after errors.",
		  NULL },
		{ "prefix", OPT_STR, &o.prefix, "<string>",
		  "Key prefix to watch, for -type=keyprefix.", NULL },
		{ "service", OPT_STR, &o.service, "<string>",
		  "Service to watch. Required for -type=service, optional for "
		  "-type=checks.", NULL },
		{ "shell", OPT_FLAG, &o.shell, NULL,
		  "Run the handler with $SHELL. Use -shell=false to run it "
		  "directly.", NULL },
		{ "state", OPT_STR, &o.state, "<string>",
		  "With -type=checks, report only checks in this state.",
		  NULL },
		{ "tag", OPT_LIST, &o.tags, "<value>",
		  "With -type=service, report only instances with this tag.",
		  NULL },
		{ 0 }
	};
	struct json		*plan = NULL;
	char			 err[256];
	int			 i, rc;

	if ((i = options_first(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (o.plan == NULL && str_empty(o.type)) {
		fprintf(stderr, "Watch type must be specified\n\n");
		usage(c, opts, stderr);
		return 1;
	}
	w.plan = o.plan != NULL;
	if (!w.plan && plans_only(o.type)) {
		fprintf(stderr, "Type %s is not supported in the CLI tool\n",
		    o.type);
		return 1;
	}
	plan = w.plan ? plan_of_file(o.plan, &w.agent_fd) :
	    plan_of_options(c, &o);
	if (plan == NULL)
		return 1;
	rc = watch_read(plan, w.plan, &w.watch, err, sizeof(err));
	json_free(plan);
	strs_clear(&o.tags);
	if (rc == -1) {
		fprintf(stderr, "%s\n", err);
		return 1;
	}
	if (!w.plan)
		take_handler(&w.watch, o.shell, argc - i, argv + i);
	rc = run_watch(&w);
	watch_clear(&w.watch);
	return rc;
}
