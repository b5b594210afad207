/*
 * The command's side of the control socket.  See local_agent.h.
 */
#include <sys/file.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/charset.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/local_agent.h"
#include "discoctl/lib/progress.h"
#include "discoctl/lib/socket.h"

#define START_LOCK	CONTROL_RUN_DIR "/start.lock"
#define SECRET_MAX	4096
#define POLL_MS		250
#define CONTACT_S	90	/* for an agent to start, or to respond */
#define CHANGE_S	900	/* for a step, such as a large restore */
#define GOAL_S		180
#define STEPS_MAX	6	/* more mean a loop of crashes */

enum outcome { OUTCOME_OPEN, OUTCOME_DONE, OUTCOME_FAILED };

static time_t
now_s(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec;
}

bool
local_agent_fail(const struct local_agent *a, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	xvasprintf(&text, installation_format(fmt), ap);
	va_end(ap);
	progress_end();
	fprintf(stderr, "Error %s: %s\n", a->what, text);
	free(text);
	return false;
}

static void
print_step(const char *text)
{
	printf("%s\n", text);
	fflush(stdout);
	progress_begin("Working");
}

/* ---- the agent's process ---- */

/* discod has created the socket.  Returns its process ID, or 0. */
static pid_t
agent_pid(const struct local_agent *a)
{
	struct ucred peer;
	int fd = control_connect(a->run_dir, API_SOCKET, SOCK_STREAM, 1, &peer);

	if (fd == -1)
		return 0;
	close(fd);
	return peer.pid;
}

/* It does not wait, because the start may depend on this command's request. */
static bool
start_service(const struct local_agent *a)
{
	bool systemd = access("/run/systemd/system", F_OK) == 0;
	pid_t pid;
	int null, lock;

	if (geteuid() != 0 || strcmp(a->run_dir, CONTROL_RUN_DIR) != 0 ||
	    (!systemd && access(INIT_SCRIPT, X_OK) == -1))
		return false;
	if ((pid = fork()) != 0)
		return pid != -1;
	(void)setsid();
	if ((null = open("/dev/null", O_RDWR | O_CLOEXEC)) == -1)
		_exit(1);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		(void)dup2(null, fd);
	close(a->lock);
	close(a->listener);
	if (systemd) {
		execlp("systemctl", "systemctl", "start", "disco",
		    (char *)NULL);
		_exit(1);
	}
	/* The start for a command that was killed may still be in progress. */
	lock = open(START_LOCK, O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
	if (lock != -1)
		(void)flock(lock, LOCK_EX);
	execl(INIT_SCRIPT, INIT_SCRIPT, "start", (char *)NULL);
	_exit(1);
}

/* Returns the step to print.  "consul agent" chooses a new run directory. */
static const char *
start_agent(const struct local_agent *a)
{
	if (strcmp(a->run_dir, CONTROL_RUN_DIR) == 0 &&
	    installation_is_consul())
		return "No agent runs; start \"consul agent\" or its unit, and "
		    "then repeat this command";
	return start_service(a) ? "Starting the agent" :
	    "Waiting for the agent; start it now";
}

/* Returns true also if this user may not connect, or cannot see the process. */
static bool
has_socket(const struct local_agent *a)
{
	struct ucred peer;
	int fd = control_connect(a->run_dir, API_SOCKET, SOCK_STREAM, 1, &peer);

	if (fd == -1)
		return errno != ENOENT && errno != ECONNREFUSED;
	close(fd);
	return true;
}

/*
 * Returns true if the default port belongs to a disco agent that does not use
 * the default run directory.  Starting the service would add a second agent.
 */
static bool
runs_elsewhere(const struct local_agent *a)
{
	struct ctl port = { .prog = a->ctl->prog, .target.addr = DEFAULT_ADDR };
	struct answer caller;
	bool found;

	if (has_socket(a))
		return false;
	(void)request(&port, "GET", "/v1/disco/caller", NULL, NULL, &caller);
	found = *text_of(caller.json, "Instance") != '\0';
	answer_free(&caller);
	/* The service may have been starting. */
	return found && !has_socket(a);
}

/*
 * An agent that the user has not named gets tickets, and decides where root
 * writes files.  Its own user is no administrator of a secure cluster.
 */
static bool
may_change(const struct local_agent *a, const struct consul_agent *found)
{
	if (geteuid() != 0)
		return local_agent_fail(a, "run the command as root");
	return found->trusted || local_agent_fail(a, "the agent on "
	    DEFAULT_ADDR " runs as the user with the ID %lu; if that is your "
	    "agent, add -run-dir=%s", (unsigned long)found->user,
	    shell_word(a->run_dir).text);
}

/* ---- the socket ---- */

bool
local_agent_open(struct local_agent *a, struct ctl *c, const char *run_dir,
    const char *what)
{
	const struct consul_agent *found = installation_agent();
	struct stat st;

	if (found != NULL && run_dir != NULL &&
	    strcmp(run_dir, found->run_dir) != 0)
		found = NULL;
	*a = (struct local_agent){ .ctl = c, .what = what,
	    .run_dir = found != NULL ? found->run_dir :
	    str_or(run_dir, CONTROL_RUN_DIR),
	    .config_dir = found != NULL ? found->config_dir : NULL,
	    .lock = -1, .listener = -1, .connection = -1 };
	xasprintf(&a->address, "unix://%s/" API_SOCKET, a->run_dir);
	c->target.addr = a->address;
	if (run_dir == NULL && found != NULL &&
	    strcmp(a->run_dir, CONTROL_RUN_DIR) != 0 && !may_change(a, found))
		return false;
	if (run_dir == NULL && runs_elsewhere(a))
		return local_agent_fail(a, "the agent on " DEFAULT_ADDR " has "
		    "no socket in " CONTROL_RUN_DIR "; name its directory with "
		    "-run-dir, and run the command as root");
	(void)mkdir(a->run_dir, 0755);
	a->lock = open(a->run_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (a->lock == -1 || fstat(a->lock, &st) == -1)
		return local_agent_fail(a, "cannot open %s: %s; run the "
		    "command as root, or name the agent's -run-dir", a->run_dir,
		    strerror(errno));
	a->owner = st.st_uid;
	if (geteuid() != 0 && geteuid() != a->owner)
		return local_agent_fail(a, "only root and the owner of %s may "
		    "run this command", a->run_dir);
	if (flock(a->lock, LOCK_EX | LOCK_NB) == -1 && errno == EWOULDBLOCK)
		return local_agent_fail(a, "another command is changing this "
		    "agent; wait until it has ended");
	a->was_running = agent_pid(a) != 0;
	return true;
}

static bool
start_listening(struct local_agent *a)
{
	struct sockaddr_un address;
	mode_t mask = umask(0177);
	bool ok;

	/* A command that was killed leaves its socket behind. */
	(void)unlinkat(a->lock, CONTROL_SOCKET, 0);
	a->listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	ok = a->listener != -1 &&
	    control_address(&address, a->run_dir, CONTROL_SOCKET) &&
	    bind(a->listener, (struct sockaddr *)&address,
	    sizeof(address)) == 0 && fchownat(a->lock, CONTROL_SOCKET, a->owner,
	    (gid_t)-1, AT_SYMLINK_NOFOLLOW) == 0 && listen(a->listener, 4) == 0;
	(void)umask(mask);
	return ok || local_agent_fail(a, "cannot listen on %s/" CONTROL_SOCKET
	    ": %s", a->run_dir, strerror(errno));
}

static void
close_descriptor(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

/* The agent must find no request when it goes on. */
static void
stop_listening(struct local_agent *a)
{
	if (a->listener != -1)
		(void)unlinkat(a->lock, CONTROL_SOCKET, 0);
	close_descriptor(&a->listener);
	close_descriptor(&a->connection);
}

static bool
is_readable(int fd)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	progress_tick();
	return poll(&p, 1, POLL_MS) == 1;
}

/* ---- a request ---- */

static enum outcome
take_reply(struct local_agent *a, const struct control_reply *r,
    struct control_request *q, int *steps)
{
	const char *text = str_or(r->text, "");

	switch (r->status) {
	case CONTROL_STEP:
		a->changed = true;
		q->confirm = false;
		print_step(text);
		if (++*steps <= STEPS_MAX)
			return OUTCOME_OPEN;
		text = "the agent keeps restarting; see its log";
		break;
	case CONTROL_NOTICE:
		fprintf(stderr, "Note: %s\n", installation_message(text));
		return OUTCOME_OPEN;
	case CONTROL_UNCONFIRMED:
		q->confirm = false;
		return OUTCOME_OPEN;
	case CONTROL_DONE:
		return OUTCOME_DONE;
	default:
		break;
	}
	(void)local_agent_fail(a, "%s", installation_message(text));
	return OUTCOME_FAILED;
}

/* Serves one connection.  The ticket goes only to root or the agent's user. */
static enum outcome
serve(struct local_agent *a, struct control_request *q, int *steps)
{
	enum outcome outcome = OUTCOME_OPEN;
	struct control_reply r;
	struct ucred peer;
	socklen_t len = sizeof(peer);
	time_t end = now_s() + CHANGE_S;
	int fd = a->connection = accept4(a->listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd == -1 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == -1 ||
	    (peer.uid != 0 && peer.uid != a->owner) ||
	    !control_send(fd, &control_request_schema, q))
		end = 0;
	while (outcome == OUTCOME_OPEN && now_s() < end) {
		if (!is_readable(fd))
			continue;
		if (!control_receive(fd, &control_reply_schema, &r))
			break;
		outcome = take_reply(a, &r, q, steps);
		schema_clear(&control_reply_schema, &r);
	}
	if (outcome != OUTCOME_FAILED)
		close_descriptor(&a->connection);
	return outcome;
}

bool
local_agent_request(struct local_agent *a, const struct control_request *first)
{
	struct control_request q = *first;
	enum outcome outcome = OUTCOME_OPEN;
	time_t began = now_s(), seen = began;
	pid_t pid;
	int steps = 0;
	bool may_start = true;

	if (!start_listening(a))
		return false;
	while (outcome == OUTCOME_OPEN) {
		if ((pid = agent_pid(a)) > 0) {
			(void)kill(pid, CONTROL_SIGNAL);
			seen = now_s();
		} else if (may_start) {
			print_step(start_agent(a));
			may_start = false;
		}
		if (is_readable(a->listener)) {
			may_start = false;
			outcome = serve(a, &q, &steps);
			seen = now_s();
			if (outcome == OUTCOME_OPEN)
				(void)poll(NULL, 0, POLL_MS);
		} else if (now_s() - seen > CONTACT_S)
			return local_agent_fail(a, "no agent runs in %s; see "
			    "its log, and repeat the command", a->run_dir);
		if (outcome == OUTCOME_OPEN &&
		    now_s() - began > (steps > 0 ? CHANGE_S : CONTACT_S))
			return local_agent_fail(a, "%s", steps > 0 ?
			    "the agent has not finished; see its log" :
			    "the agent does not respond; see its log, and "
			    "restart it if it is older than discoctl");
	}
	if (outcome == OUTCOME_DONE)
		stop_listening(a);
	return outcome == OUTCOME_DONE;
}

/* ---- waiting ---- */

static bool
poll_until(struct local_agent *a, time_t limit_s,
    bool (*condition)(struct ctl *, void *), void *arg)
{
	time_t end = now_s() + limit_s;

	while (!condition(a->ctl, arg)) {
		if (now_s() > end)
			return false;
		progress_tick();
		(void)poll(NULL, 0, POLL_MS);
	}
	return true;
}

bool
local_agent_wait(struct local_agent *a, const char *goal,
    bool (*condition)(struct ctl *, void *), void *arg)
{
	char *line;

	xasprintf(&line, "Waiting until %s", goal);
	print_step(line);
	free(line);
	if (!poll_until(a, GOAL_S, condition, arg))
		return local_agent_fail(a, "gave up waiting until %s; run "
		    "\"discoctl doctor\", and then repeat the command", goal);
	progress_end();
	return true;
}

static bool
responds(struct ctl *c, void *arg)
{
	struct answer response;
	int rc = request(c, "GET", "/v1/disco/caller", NULL, NULL, &response);

	(void)arg;
	answer_free(&response);
	return rc == 0;
}

void
local_agent_release(struct local_agent *a)
{
	bool waits = a->connection != -1;

	stop_listening(a);
	if (waits && a->was_running &&
	    !poll_until(a, CONTACT_S, responds, NULL))
		fprintf(stderr, "The agent has not come back; see its log.\n");
}

void
local_agent_close(struct local_agent *a)
{
	local_agent_release(a);
	progress_end();
	close_descriptor(&a->lock);
	a->ctl->target.addr = NULL;
	free(a->address);
}

char *
secret_input(const char *path, const char *noun)
{
	char line[SECRET_MAX] = "", *text, *start, *word;
	size_t len;
	unsigned odd;

	if (path != NULL && strcmp(path, "-") != 0)
		text = text_read(path, SECRET_MAX, NULL, NULL);
	else if (isatty(STDIN_FILENO) == 1) {
		fprintf(stderr, "Paste the %s: ", noun);
		text = xstrdup(fgets(line, sizeof(line), stdin) != NULL ?
		    line : "");
	} else {
		len = fread(line, 1, sizeof(line), stdin);
		text = text_take(xmemdup_str(line, len), &len, &odd);
	}
	explicit_bzero(line, sizeof(line));
	if (text == NULL)
		return NULL;
	start = text + strspn(text, " \t\r\n");
	word = xstrndup(start, strcspn(start, " \t\r\n"));
	explicit_bzero(text, strlen(text));
	free(text);
	return word;
}
