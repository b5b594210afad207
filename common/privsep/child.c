/*
 * The skeleton of every child: the order of its start, its links, its end.
 * What a child is for stays in its ops.
 *
 *	discod			child
 *	SETUP ------------------> prepare(), privileges
 *	SOCKETs, LINKs ---------> socket(), link()
 *	CONF_BEGIN/ITEM/DONE ---> conf_*(), start(), seccomp
 *	       <----------------- READY		(links are read from here on)
 *	PING ------------------>		(every few seconds)
 *	       <----------------- PONG
 *	LEAVE -----------------> leave()
 *	       <----------------- LEFT		child_left()
 *	STOP or EOF -----------> stop(), exit
 *
 * Links are not read before READY: until then what another child says waits
 * in the socket.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/crash.h"
#include "common/base/limit.h"
#include "common/privsep/child.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/malloc_tune.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/condition.h"
#include "common/privsep/loop_report.h"
#include "common/privsep/metric.h"
#include "common/privsep/sandbox_omit.h"

#define TRIM_MS		1000	/* one burst, one walk over the heap */
#define CONDITIONS_MS	100	/* changes within this time share a message */
#define PARENT_FD	3
#define LINK_BYTES	6	/* the body of LINK */
#define WRITER_BYTES	(64u << 20)	/* file contents that wait for the disk */
#define LAST_WORDS_MS	1000	/* to get queued messages out at the end */

enum phase { PH_SETUP, PH_CONF, PH_READY, PH_STOPPED };

struct link {
	struct child	*child;
	enum proc	 peer;
	unsigned	 worker;
	uint8_t		 name[LINK_BYTES];	/* of the other end, by discod */
	struct ipc	*ipc;
	struct link	*next;		/* to another worker of the peer */
};

struct child {
	const struct child_ops	*ops;
	void			*arg;
	struct ev		*ev;
	struct ipc		*parent;
	struct link		 links[PROC_MAX];	/* to their first */
	unsigned		 peer_worker;
	struct msg_setup	 setup;
	int			 carryover;	/* or -1 */
	enum phase		 phase;
	enum leave_cause	 leave_cause;
	bool			 refused;	/* said so: never READY */
	bool			 landlock;	/* Landlock confines it. */
	bool			 forked;	/* See child_confine(). */
	enum log_level		 level;		/* as configured */
	uint8_t			 monitored;	/* as somebody wants to see */
	struct writer		*writer;	/* NULL: the role has no files */
	struct ev_timer		*trim;		/* child_give_back() */
	struct ev_timer		*resend;	/* of the conditions */
	struct condition_report	 conditions;	/* as discod has them */
};

/* For a child that says nothing of its own: the common calls. */
static const struct sandbox_role plain_role = { .name = "plain" };

#if defined(DISCO_SANITIZED) || defined(__SANITIZE_ADDRESS__)
/* The leak checker traces the process from a clone of it, which is forbidden
 * here.  Unit tests do that part. */
const char	*__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}
#endif

struct ev *
child_ev(struct child *c)
{
	return c->ev;
}

struct ipc *
child_link(struct child *c, enum proc peer)
{
	return (unsigned)peer < PROC_MAX ? c->links[peer].ipc : NULL;
}

unsigned
child_peer_worker(struct child *c)
{
	return c->peer_worker;
}

struct ipc *
child_parent(struct child *c)
{
	return c->parent;
}

const char *
child_dir(struct child *c)
{
	return str_empty(c->setup.dir) ? NULL : c->setup.dir;
}

struct writer *
child_writer(struct child *c)
{
	return c->writer;
}

const struct msg_setup *
child_setup(struct child *c)
{
	return &c->setup;
}

int
child_carryover(struct child *c)
{
	return c->carryover;
}

enum leave_cause
child_leave_cause(const struct child *c)
{
	return c->leave_cause;
}

void
child_left(struct child *c)
{
	ipc_send(c->parent, IMSG_LEFT, 0, NULL, 0, -1);
}

void
child_refuse(struct child *c, const char *fmt, ...)
{
	char	text[2048];
	va_list	ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	ipc_send(c->parent, IMSG_REFUSE, 0, text, strlen(text), -1);
	c->refused = true;
}

/* The same when there is nothing to go on with. */
static void __attribute__((noreturn))
refuse_now(struct child *c, const char *text)
{
	if (c->forked) {
		dprintf(STDERR_FILENO, "%s\n", text);
		_exit(127);
	}
	child_refuse(c, "%s", text);
	ipc_flush(c->parent, LAST_WORDS_MS);
	exit(1);
}

static void
stop(struct child *c)
{
	struct link	*l;
	size_t		 i;

	if (c->phase == PH_STOPPED)
		return;
	if (c->writer != NULL)
		(void)writer_wait(c->writer, 0);
	if (c->phase == PH_READY && c->ops->stop != NULL)
		c->ops->stop(c, c->arg);
	c->phase = PH_STOPPED;
	for (i = 0; i < PROC_MAX; i++)
		for (l = &c->links[i]; l != NULL; l = l->next)
			ipc_flush(l->ipc, LAST_WORDS_MS);
	ipc_flush(c->parent, LAST_WORDS_MS);
	ev_stop(c->ev);
}

/* ---- links ---- */

static void
link_down(struct link *l)
{
	struct child	*c = l->child;

	if (l->ipc == NULL)
		return;
	ipc_free(l->ipc);
	l->ipc = NULL;
	c->peer_worker = l->worker;
	/* After stop() there is nothing left to tell. */
	if (c->ops->link != NULL && c->phase != PH_STOPPED)
		c->ops->link(c, l->peer, NULL, c->arg);
}

/* Has discod start the peer again, and so make a new link. */
static void
tell_fault(struct link *l, const char *why)
{
	struct wbuf	w;

	wb_init(&w, 0);
	wb_bytes(&w, l->name, sizeof(l->name));
	wb_str(&w, why);
	ipc_send(l->child->parent, IMSG_FAULT, 0, w.p, w.len, -1);
	wb_free(&w);
}

static void
on_link(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct link	*l = arg;
	struct child	*c = l->child;

	if (m == NULL) {
		if (ipc_fault(ipc) != NULL)
			tell_fault(l, ipc_fault(ipc));
		log_debug("link to %s: down", proc_name(l->peer));
		link_down(l);
		return;
	}
	if (c->phase == PH_STOPPED || c->ops->msg == NULL) {
		if (m->fd != -1)
			close(m->fd);
		return;
	}
	c->peer_worker = l->worker;
	c->ops->msg(c, l->peer, ipc, m, c->arg);
}

static struct link *
link_to(struct child *c, enum proc peer, unsigned worker)
{
	struct link	*l = &c->links[peer];

	for (; l->worker != worker; l = l->next)
		if (l->next == NULL) {
			l->next = xcalloc(1, sizeof(*l));
			l->next->child = c;
			l->next->peer = peer;
			l->next->worker = worker;
		}
	return l;
}

static void
on_new_link(struct child *c, const struct imsg *m)
{
	enum proc	 peer = (enum proc)m->body[0];
	unsigned	 worker = m->body[1];
	struct link	*l;

	if (peer == PROC_DISCOD || (unsigned)peer >= PROC_MAX ||
	    (proc_peers(c->ops->self) & PROC_BIT(peer)) == 0 ||
	    worker >= (peer == PROC_DNSD ? DNS_WORKERS_MAX : 1))
		fatalx("link to process %d.%u: no such link", (int)peer,
		    worker);
	l = link_to(c, peer, worker);
	link_down(l);
	memcpy(l->name, m->body, sizeof(l->name));
	c->peer_worker = worker;
	l->ipc = ipc_new(c->ev, m->fd, c->ops->self, peer, on_link, l);
	ipc_read(l->ipc, c->phase == PH_READY);
	if (c->ops->link != NULL)
		c->ops->link(c, peer, l->ipc, c->arg);
}

static void
read_links(struct child *c)
{
	struct link	*l;
	size_t		 i;

	for (i = 0; i < PROC_MAX; i++)
		for (l = &c->links[i]; l != NULL; l = l->next)
			if (l->ipc != NULL)
				ipc_read(l->ipc, true);
}

static void
free_links(struct child *c)
{
	struct link	*l, *next;
	size_t		 i;

	for (i = 0; i < PROC_MAX; i++)
		for (l = &c->links[i]; l != NULL; l = next) {
			next = l->next;
			ipc_free(l->ipc);
			if (l != &c->links[i])
				free(l);
		}
}

/* ---- the start, in its order ---- */

static void
use_level(const struct child *c)
{
	log_set_level(c->monitored < c->level ?
	    (enum log_level)c->monitored : c->level);
}

static void
set_level(struct child *c, const char *text)
{
	if (log_level_parse(text, &c->level) == 0)
		use_level(c);
}

/* Fatal, unless the configuration makes the sandbox optional. */
static void
sandbox_failed(struct child *c, const char *err)
{
	char	text[512];

	if (c->setup.sandbox) {
		snprintf(text, sizeof(text), "%s: sandbox: %s",
		    proc_name(c->ops->self), err);
		refuse_now(c, text);
	}
	log_warnx(
	    "sandbox: %s; continuing without it because -sandbox is optional",
	    err);
}

static const struct sandbox_role *
role_of(const struct child *c)
{
	return c->ops->role != NULL ? c->ops->role : &plain_role;
}

static void
drop_privileges(struct child *c)
{
	const struct sandbox_role *role = role_of(c);
	struct sandbox_privs	p = { .max_files =
				    (unsigned)c->setup.max_files };
	char			err[256];

	/* What execd starts would inherit it, and may calculate. */
	p.prompt = !role->exec;
	p.ping = role->exec;
	p.groups = role->exec;
	p.saved_gid = (unsigned)c->setup.saved_gid;
	if (!str_empty(c->setup.user))
		p.user = c->setup.user;
	if (!str_empty(c->setup.chroot))
		p.chroot_dir = c->setup.chroot;
	p.optional = !c->setup.sandbox;
	if (sandbox_privs(&p, err, sizeof(err)) == -1)
		sandbox_failed(c, err);
	/* Its directory was named as it would be inside. */
	if (p.chroot_dir != NULL && !p.in_chroot && c->setup.dir != NULL)
		str_set(&c->setup.dir, sandbox_omits(SANDBOX_CHROOT) ? "." :
		    c->setup.chroot);
	if (sandbox_confine(role, child_dir(c), err, sizeof(err)) == -1)
		sandbox_failed(c, err);
	else
		c->landlock = sandbox_confines(role);
}

static void
filter_syscalls(struct child *c)
{
	char	err[256];

	if (sandbox_syscalls(role_of(c), err, sizeof(err)) == -1)
		sandbox_failed(c, err);
}

void
child_confine(struct child *c)
{
	if (!c->ops->unconfined)
		return;
	c->forked = true;
	/* The other daemons have already warned about what the host lacks. */
	log_set_level(LOG_L_ERR);
	drop_privileges(c);
	filter_syscalls(c);
}

static void
on_setup(struct child *c, const struct imsg *m)
{
	static char	 name[PROC_NAME_MAX];	/* the log's from here on */
	const char	*err;

	if (c->phase != PH_SETUP)
		fatalx("received a second SETUP message");
	if (schema_decode_all(&msg_setup_schema, m->body, m->len, &c->setup,
	    &err) == -1)
		fatalx("invalid SETUP message: %s", err);
	if (c->setup.hash != imsg_hash())
		refuse_now(c, "discod and its daemons have different versions; "
		    "install them together and restart the agent");
	log_init(proc_worker_name(c->ops->self, (unsigned)c->setup.worker,
	    name));
	c->monitored = LOG_LEVEL_NONE;
	set_level(c, c->setup.log_level);
	if (c->ops->prepare != NULL)
		c->ops->prepare(c, c->arg);
	if (role_of(c)->exec && !str_empty(c->setup.user) &&
	    program_share() == -1)
		log_warn("cannot copy the program file for the user %s",
		    c->setup.user);
	if (!c->ops->unconfined)
		drop_privileges(c);
	else if (sandbox_keep_memory() == -1)
		fatal("cannot disable core dumps and ptrace");
	if (role_of(c)->files)
		c->writer = writer_new(c->ev, WRITER_BYTES);
	c->phase = PH_CONF;
}

static void
on_socket(struct child *c, const struct imsg *m)
{
	struct msg_socket	s;
	const char		*err;

	if (schema_decode_all(&msg_socket_schema, m->body, m->len, &s,
	    &err) == -1)
		fatalx("invalid SOCKET message: %s", err);
	if (c->ops->socket != NULL)
		c->ops->socket(c, &s, m->fd, c->arg);
	else
		close(m->fd);
	schema_clear(&msg_socket_schema, &s);
}

/* The level may change at a reload: every child gets it with CONF_AGENT. */
static void
peek_level(struct child *c, const struct imsg *m)
{
	struct conf_agent	agent;
	const char		*err;

	if (schema_decode_all(&conf_agent_schema, m->body + 1, m->len - 1,
	    &agent, &err) == -1)
		fatalx("invalid agent configuration in CONF_ITEM: %s", err);
	set_level(c, agent.log_level);
	schema_clear(&conf_agent_schema, &agent);
}

static void
on_conf_item(struct child *c, const struct imsg *m)
{
	struct rbuf	r;

	if (m->body[0] == CONF_AGENT)
		peek_level(c, m);
	if (c->ops->conf_item == NULL)
		return;
	rb_init(&r, m->body + 1, m->len - 1);
	c->ops->conf_item(c, (enum conf_kind)m->body[0], &r, c->arg);
	/* It may have keys in it. */
	explicit_bzero((void *)(uintptr_t)m->body, m->len);
}

static void
on_conf_done(struct child *c)
{
	bool	first = c->phase == PH_CONF;

	if (c->ops->conf_done != NULL)
		c->ops->conf_done(c, first, c->arg);
	if (!first)
		return;
	if (c->ops->start != NULL)
		c->ops->start(c, c->arg);
	if (c->refused)
		return;		/* STOP will come */
	if (!c->ops->unconfined)
		filter_syscalls(c);
	c->phase = PH_READY;
	/* /proc does not show Landlock, so the message's ID reports it. */
	ipc_send(c->parent, IMSG_READY, c->landlock, NULL, 0, -1);
	read_links(c);
	child_give_back(c);
}

static void
on_leave(struct child *c)
{
	if (c->ops->leave != NULL && c->phase == PH_READY)
		c->ops->leave(c, c->arg);
	else
		child_left(c);
}

static void
send_conditions(void *arg)
{
	struct child		*c = arg;
	struct condition_report	 r = { 0 };

	conditions_list(&r, ev_hrtime() / NS_PER_MS);
	if (!schema_equal(&condition_report_schema, &r, &c->conditions))
		ipc_send_schema(c->parent, IMSG_CONDITIONS, 0,
		    &condition_report_schema, &r);
	schema_clear(&condition_report_schema, &c->conditions);
	c->conditions = r;
}

static void
on_pressure(const char *name, const char *evidence)
{
	condition_set(CONDITION_BUDGET_PRESSURE, name, "%s", evidence);
}

static void
on_conditions_changed(void *arg)
{
	struct child	*c = arg;

	if (!ev_timer_pending(c->resend))
		ev_timer_set(c->resend, CONDITIONS_MS);
}

static void
on_ping(struct child *c)
{
	struct loop_report	r = loop_report_take(c->ev);

	if (c->ops->report != NULL)
		c->ops->report(&r, c->arg);
	metric_take(&r.metrics);
	conditions_sweep(ev_hrtime() / NS_PER_MS);
	send_conditions(c);
	ipc_send_schema(c->parent, IMSG_PONG, 0, &loop_report_schema, &r);
	schema_clear(&loop_report_schema, &r);
	memory_review();
}

static void
on_parent(struct ipc *l, const struct imsg *m, void *arg)
{
	struct child	*c = arg;

	/* A message can follow STOP, which has freed the daemon's state. */
	if (c->phase == PH_STOPPED) {
		if (m != NULL && m->fd != -1)
			close(m->fd);
		return;
	}
	if (m == NULL) {
		/* discod is gone; so are we. */
		log_warnx("lost the link to discod; stopping");
		stop(c);
		return;
	}
	if (c->phase == PH_SETUP && m->type != IMSG_SETUP &&
	    m->type != IMSG_STOP)
		fatalx("received %s before SETUP", imsg_name(m->type));
	if (m->fd == -1 && (m->type == IMSG_SOCKET || m->type == IMSG_LINK))
		fatalx("%s: too many open files", imsg_name(m->type));
	switch ((int)m->type) {
	case IMSG_SETUP:
		on_setup(c, m);
		break;
	case IMSG_PING:
		on_ping(c);
		break;
	case IMSG_LOG_LEVEL:
		c->monitored = m->body[0];
		use_level(c);
		break;
	case IMSG_CARRYOVER:
		c->carryover = m->fd;
		break;
	case IMSG_SOCKET:
		on_socket(c, m);
		break;
	case IMSG_LINK:
		on_new_link(c, m);
		break;
	case IMSG_CONF_BEGIN:
		if (c->ops->conf_begin != NULL)
			c->ops->conf_begin(c, c->arg);
		break;
	case IMSG_CONF_ITEM:
		on_conf_item(c, m);
		break;
	case IMSG_CONF_DONE:
		on_conf_done(c);
		break;
	case IMSG_LEAVE:
		c->leave_cause = (enum leave_cause)m->id;
		on_leave(c);
		break;
	case IMSG_STOP:
		stop(c);
		break;
	default:	/* CALL, ANSWER */
		if (c->ops->msg != NULL && c->phase == PH_READY)
			c->ops->msg(c, PROC_DISCOD, l, m, c->arg);
		else if (m->fd != -1)
			close(m->fd);
	}
}

/* ---- */

/*
 * A terminal's or a service manager's signals go to the whole group, but when
 * to stop is for discod to say, in its order.
 */
static void
ignore_signals(void)
{
	static const int	sigs[] = { SIGPIPE, SIGHUP, SIGINT, SIGTERM,
				    SIGQUIT, SIGUSR1, SIGUSR2 };
	size_t			i;

	for (i = 0; i < NELEM(sigs); i++)
		signal(sigs[i], SIG_IGN);
}

static void
need_discod(const char *name)
{
	struct stat	st;

	if (fstat(PARENT_FD, &st) == 0 && S_ISSOCK(st.st_mode))
		return;
	fprintf(stderr,
	    "%s is part of disco and must be started by discod(8).\n", name);
	exit(1);
}

/* ---- memory ---- */

static void
on_trim(void *arg)
{
	(void)arg;
	memory_give_back();
	memory_review();	/* the first ping can be seconds away */
}

void
child_give_back(struct child *c)
{
	if (c->trim == NULL)
		c->trim = ev_timer_new(c->ev, on_trim, c);
	if (!ev_timer_pending(c->trim))
		ev_timer_set(c->trim, TRIM_MS);
}

int
child_main(int argc, char **argv, const struct child_ops *ops, void *arg)
{
	struct child	*c;
	size_t		 i;

	(void)argc;
	(void)argv;
	log_init(proc_name(ops->self));
	memory_start();
	crash_init(proc_name(ops->self));
	need_discod(proc_name(ops->self));
	ignore_signals();

	c = xcalloc(1, sizeof(*c));
	c->ops = ops;
	c->arg = arg;
	c->carryover = -1;
	if (!ops->unconfined)
		sandbox_no_ring();
	c->ev = ev_new();
	for (i = 0; i < PROC_MAX; i++) {
		c->links[i].child = c;
		c->links[i].peer = (enum proc)i;
	}
	(void)fcntl(PARENT_FD, F_SETFD, FD_CLOEXEC);
	c->parent = ipc_new(c->ev, PARENT_FD, ops->self, PROC_DISCOD,
	    on_parent, c);
	c->resend = ev_timer_new(c->ev, send_conditions, c);
	conditions_notify(on_conditions_changed, c);
	limits_notify(on_pressure);
	ev_run(c->ev);

	conditions_notify(NULL, NULL);
	ev_timer_free(c->resend);
	schema_clear(&condition_report_schema, &c->conditions);
	writer_free(c->writer);
	free_links(c);
	ipc_free(c->parent);
	ev_timer_free(c->trim);
	ev_free(c->ev);
	schema_clear(&msg_setup_schema, &c->setup);
	free(c);
	return 0;
}
