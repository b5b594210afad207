/*
 * Probes of the host's sandbox mechanisms.  See sandbox_probe.h.
 *
 * Each probe runs in a process of its own, because systemd's SystemCallFilter
 * kills a process that makes a forbidden call.
 */
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/privsep/sandbox_omit.h"
#include "discod/sandbox_probe.h"
#include "discod/start.h"

/* The result of a probe is 0, an errno, or this. */
#define KILLED	(-1)

typedef long probe_fn(void);

static long
try_seccomp(void)
{
	struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
	struct sock_fprog program = { .len = 1, .filter = &allow };

	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
	    SECCOMP_FILTER_FLAG_TSYNC, &program);
}

/* A filter of the host may forbid any one of the three calls. */
static long
try_landlock(void)
{
	struct landlock_ruleset_attr		handled = {
		.handled_access_fs = LANDLOCK_ACCESS_FS_READ_FILE };
	struct landlock_path_beneath_attr	rule = {
		.allowed_access = LANDLOCK_ACCESS_FS_READ_FILE,
		.parent_fd = open("/", O_PATH | O_CLOEXEC) };
	long					fd;

	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	if ((fd = syscall(SYS_landlock_create_ruleset, &handled,
	    sizeof(handled), 0)) == -1 || syscall(SYS_landlock_add_rule, fd,
	    LANDLOCK_RULE_PATH_BENEATH, &rule, 0) == -1)
		return -1;
	return syscall(SYS_landlock_restrict_self, fd, 0);
}

static long
try_chroot(void)
{
	return chroot("/");
}

/* Only an ordinary user's capabilities may stay, such as that for port 53. */
static long
try_capset(void)
{
	struct __user_cap_header_struct	h = {
		.version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct	d[2] = { { 0 }, { 0 } };

	if (geteuid() == 0 || syscall(SYS_capget, &h, d) == -1 ||
	    (d[0].permitted | d[0].inheritable | d[1].permitted |
	    d[1].inheritable) == 0)
		return 0;
	return syscall(SYS_capset, &h, d);
}

/* The daemons ignore an error of this call, so only being killed counts. */
static long
try_slices(void)
{
	(void)syscall(SYS_sched_setattr, 0, NULL, 0);
	return 0;
}

/* The daemons report an error of these calls themselves. */
static long
try_changing_user(void)
{
	(void)!setgroups(0, NULL);
	(void)!setresgid((gid_t)-1, (gid_t)-1, (gid_t)-1);
	(void)!setresuid((uid_t)-1, (uid_t)-1, (uid_t)-1);
	(void)!fchown(-1, 0, 0);
	return 0;
}

static const struct {
	const char	*name;		/* NULL: it is never reported */
	const char	*calls;
	probe_fn	*probe;
} parts[SANDBOX_PARTS] = {
	[SANDBOX_SECCOMP] = { "seccomp", "seccomp", try_seccomp },
	[SANDBOX_LANDLOCK] = { "Landlock", "landlock_create_ruleset "
	    "landlock_add_rule landlock_restrict_self", try_landlock },
	[SANDBOX_CHROOT] = { "chroot", "chroot", try_chroot },
	[SANDBOX_CAPSET] = { "capset", "capset", try_capset },
	[SANDBOX_SLICES] = { NULL, NULL, try_slices }
};

/* The host does not change while this process runs. */
static int	results[SANDBOX_PARTS];
static bool	probed;

/* Other errors, such as a lack of memory, are left for the daemons to meet. */
static bool
means_unavailable(int error)
{
	return error == ENOSYS || error == EINVAL || error == EOPNOTSUPP ||
	    error == EPERM || error == EACCES;
}

static int
run_probe(probe_fn *probe)
{
	int	status = 0;
	pid_t	pid;

	if ((pid = fork()) == 0)
		_exit(probe() == -1 && means_unavailable(errno) ? errno : 0);
	while (pid != -1 && waitpid(pid, &status, 0) == -1 && errno == EINTR)
		;
	if (WIFSIGNALED(status))
		return WTERMSIG(status) == SIGSYS ? KILLED : 0;
	return WEXITSTATUS(status);
}

static void
run_probes(struct parent *p)
{
	/* If the signal is ignored, waitpid() returns no status. */
	(void)signal(SIGCHLD, SIG_DFL);
	if (p->as_root && run_probe(try_changing_user) == KILLED)
		start_fail(p, "cannot drop root, because a system call filter "
		    "forbids changing the user; in a systemd unit, set User= "
		    "or add the line: SystemCallFilter=@setuid @chown");
	for (enum sandbox_part i = 0; i < SANDBOX_PARTS; i++)
		if (i != SANDBOX_CHROOT || p->as_root)
			results[i] = run_probe(parts[i].probe);
	probed = true;
}

/* Many kernels have no Landlock, so a sandbox is complete without it. */
static bool
is_incomplete(void)
{
	return results[SANDBOX_SECCOMP] != 0 || results[SANDBOX_CHROOT] != 0 ||
	    results[SANDBOX_CAPSET] != 0 || results[SANDBOX_LANDLOCK] == KILLED;
}

static bool
is_missing(enum sandbox_part i)
{
	return results[i] != 0 && parts[i].name != NULL;
}

bool
sandbox_host_filters(void)
{
	return prctl(PR_GET_SECCOMP, 0, 0, 0, 0) == SECCOMP_MODE_FILTER;
}

static bool
lacks_capability(const struct parent *p, enum sandbox_part i)
{
	return i == SANDBOX_CHROOT && !p->chroots;
}

/* Both functions return a string that the caller frees. */
static char *
describe_causes(const struct parent *p)
{
	struct wbuf	w;

	wb_init(&w, 0);
	for (enum sandbox_part i = 0; i < SANDBOX_PARTS; i++) {
		if (!is_missing(i))
			continue;
		wb_printf(&w, "%s%s (%s)", w.len > 0 ? ", " : "", parts[i].name,
		    results[i] == KILLED ? "forbidden by a system call filter" :
		    lacks_capability(p, i) ? "root lacks SYS_CHROOT" :
		    strerror(results[i]));
	}
	return wb_detach_str(&w);
}

static char *
describe_remedy(const struct parent *p)
{
	struct wbuf	w;

	wb_init(&w, 0);
	if (is_missing(SANDBOX_CHROOT) && lacks_capability(p, SANDBOX_CHROOT) &&
	    results[SANDBOX_CHROOT] != KILLED)
		wb_printf(&w, "Give the agent the capability SYS_CHROOT, with "
		    "--cap-add or CapabilityBoundingSet");
	else if (!sandbox_host_filters())
		wb_printf(&w, "Use a kernel that has these features");
	else {
		wb_printf(&w, "Allow the calls in the container's seccomp "
		    "profile, or add this line to the systemd unit: "
		    "SystemCallFilter=");
		for (size_t i = 0, n = 0; i < SANDBOX_PARTS; i++)
			if (is_missing((enum sandbox_part)i))
				wb_printf(&w, "%s%s", n++ > 0 ? " " : "",
				    parts[i].calls);
	}
	return wb_detach_str(&w);
}

void
sandbox_probe(struct parent *p)
{
	unsigned	omitted = 0;

	if (!probed)
		run_probes(p);
	if (is_incomplete() && p->cfg.sandbox == SANDBOX_REQUIRED)
		start_fail(p, "the sandbox is required, but this host does not "
		    "offer %s. To run without that, use -sandbox optional. %s",
		    describe_causes(p), describe_remedy(p));
	for (enum sandbox_part i = 0; i < SANDBOX_PARTS; i++)
		if (results[i] != 0)
			omitted |= 1U << i;
	sandbox_omit(omitted);
}

void
sandbox_probe_report(const struct parent *p)
{
	char	*causes, *remedy;

	if (!is_incomplete())
		return;
	causes = describe_causes(p);
	remedy = describe_remedy(p);
	log_warnx("sandbox: the daemons run without %s. %s", causes, remedy);
	if (p->cfg.sandbox != SANDBOX_OPTIONAL) {
		condition_set(CONDITION_SANDBOX_INCOMPLETE, "",
		    "The host does not offer %s.", causes);
		condition_advise(CONDITION_SANDBOX_INCOMPLETE, "", remedy, "",
		    "");
	}
	free(causes);
	free(remedy);
}
