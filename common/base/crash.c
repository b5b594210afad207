/*
 * Crash reports; see crash.h.
 *
 * The heap may be corrupt and any lock may be held, so the handler allocates
 * nothing and does not use the log's functions.  It makes only system calls
 * that every sandbox allows.  The unwinder is linked into the program.
 */
#include <sys/mman.h>

#include <fcntl.h>
#include <link.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <unwind.h>

#include "common/base/crash.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/base/version.h"

#if defined(DISCO_SANITIZED) || defined(__SANITIZE_ADDRESS__)
#define SANITIZED true
#else
#define SANITIZED false
#endif

#define STACK_BYTES	(64u << 10)
#define FRAMES_MAX	32
#define HANDLER_FRAMES	2	/* on_signal(), and the return from a signal */
#define BUILD_ID_MAX	32	/* bytes */
#define LINE_BYTES	2048	/* A pipe takes this much in one piece. */
#define S_PER_DAY	86400

/* An executable segment of the program or of a shared library. */
struct segment {
	uintptr_t	 base, start, len;
	const char	*library;	/* NULL for the program */
};

struct line {
	char	text[LINE_BYTES];
	size_t	len;
};

static const int fatal_signals[] = {
	SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP
};

static struct {
	const char	*daemon;
	char		 build_id[2 * BUILD_ID_MAX + 1];
	struct segment	*segments;
	size_t		 nsegments;
	pid_t		 pid, bypass_pid;
	const int	*bypass_file;
	atomic_int	 signal;	/* the first one */
	uintptr_t	 frames[FRAMES_MAX];
	size_t		 nframes;
} crash;

/* ---- the line ---- */

static void
put_text(struct line *l, const char *text)
{
	while (*text != '\0' && l->len < sizeof(l->text) - 1)
		l->text[l->len++] = *text++;
}

static void
put_number(struct line *l, const char *prefix, uint64_t n, unsigned base,
    int width)
{
	char	digits[24] = "", *p = digits + sizeof(digits) - 1;

	for (; n > 0 || width > 0; n /= base, width--)
		*--p = "0123456789abcdef"[n % base];
	put_text(l, prefix);
	put_text(l, p);
}

static unsigned
days_in_month(unsigned year, unsigned month)
{
	if (month == 2)
		return year % (year % 100 == 0 ? 400 : 4) == 0 ? 29 : 28;
	return month == 4 || month == 6 || month == 9 || month == 11 ? 30 : 31;
}

/* gmtime_r() would take a lock. */
static void
put_time(struct line *l)
{
	struct timespec	now = { 0 };
	unsigned	year = 1970, month = 1, day, second;

	(void)clock_gettime(CLOCK_REALTIME, &now);
	day = (unsigned)(now.tv_sec / S_PER_DAY);
	second = (unsigned)(now.tv_sec % S_PER_DAY);
	while (day >= days_in_month(year, month)) {
		day -= days_in_month(year, month);
		year += month / 12;
		month = month % 12 + 1;
	}
	put_number(l, "", year, 10, 4);
	put_number(l, "-", month, 10, 2);
	put_number(l, "-", day + 1, 10, 2);
	put_number(l, "T", second / 3600, 10, 2);
	put_number(l, ":", second / 60 % 60, 10, 2);
	put_number(l, ":", second % 60, 10, 2);
	put_number(l, ".", (uint64_t)(now.tv_nsec / NS_PER_MS), 10, 3);
	put_text(l, "Z");
}

/* A value outside the code is not shown, because it could be data. */
static void
put_frame(struct line *l, uintptr_t address)
{
	put_text(l, " ");
	for (size_t i = 0; i < crash.nsegments; i++) {
		const struct segment *s = &crash.segments[i];

		if (address - s->start >= s->len)
			continue;
		put_text(l, str_or(s->library, ""));
		put_number(l, s->library != NULL ? "+0x" : "0x",
		    address - s->base, 16, 1);
		return;
	}
	put_text(l, "?");
}

static void
write_if_ready(int fd, const struct line *l)
{
	struct pollfd	p = { .fd = fd, .events = POLLOUT };

	if (poll(&p, 1, 0) == 1 && p.revents == POLLOUT)
		(void)!write(fd, l->text, l->len);
}

static void
report(int sig)
{
	struct line	l = { .len = 0 };
	pid_t		pid = getpid();

	put_time(&l);
	put_text(&l, " [ERROR] ");
	put_text(&l, crash.daemon);
	put_number(&l, ": pid ", (uint64_t)pid, 10, 1);
	put_number(&l, " crashed with signal ", (uint64_t)sig, 10, 1);
	put_text(&l, "; disco " DISCO_VERSION ", build ID ");
	put_text(&l, str_or(crash.build_id, "unknown"));
	put_text(&l, ", backtrace:");
	for (size_t i = HANDLER_FRAMES; i < crash.nframes; i++)
		put_frame(&l, crash.frames[i]);
	l.text[l.len++] = '\n';
	write_if_ready(pid == crash.bypass_pid ? STDERR_FILENO : log_fileno(),
	    &l);
	if (pid == crash.bypass_pid && crash.bypass_file != NULL)
		write_if_ready(*crash.bypass_file, &l);
}

/* ---- the handler ---- */

/*
 * A return address can already belong to the next function, so this records
 * the last byte of the call.
 */
static _Unwind_Reason_Code
add_frame(struct _Unwind_Context *context, void *arg)
{
	uintptr_t	address = _Unwind_GetIP(context);

	(void)arg;
	if (address == 0 || crash.nframes == FRAMES_MAX)
		return _URC_END_OF_STACK;
	if (crash.nframes > HANDLER_FRAMES)
		address--;
	crash.frames[crash.nframes++] = address;
	return _URC_NO_REASON;
}

/* After a call through a null pointer, the unwinder must begin at the caller. */
static void
undo_null_call(ucontext_t *context)
{
	mcontext_t	*m = &context->uc_mcontext;

#if defined(__x86_64__)
	const greg_t	*top;

	if (m->gregs[REG_RIP] == 0) {
		memcpy(&top, &m->gregs[REG_RSP], sizeof(top));
		m->gregs[REG_RIP] = *top - 1;
		m->gregs[REG_RSP] += (greg_t)sizeof(*top);
	}
#elif defined(__aarch64__)
	if (m->pc == 0)
		m->pc = m->regs[30] - 4;
#else
	(void)m;
#endif
}

/*
 * A filter allows raise() only in the process that loaded it.  A forked one has
 * the kernel send the signal, as the notification that a pipe is readable.
 */
static _Noreturn void
die_by(int sig)
{
	int	fds[2];

	(void)signal(sig, SIG_DFL);
	if (getpid() == crash.pid)
		(void)raise(sig);
	else if (pipe(fds) == 0 && fcntl(fds[0], F_SETOWN, getpid()) == 0 &&
	    fcntl(fds[0], F_SETSIG, sig) == 0 &&
	    fcntl(fds[0], F_SETFL, O_ASYNC) == 0 && write(fds[1], "", 1) == 1)
		(void)poll(NULL, 0, 1000);	/* Another thread may get it. */
	/* A container's first process cannot signal itself. */
	_exit(128 + sig);
}

/* If the unwinder faults, a second call reports the frames found so far. */
static void
on_signal(int sig, siginfo_t *info, void *context)
{
	static atomic_flag	reported = ATOMIC_FLAG_INIT;
	int			none = 0;

	(void)info;
	if (atomic_compare_exchange_strong(&crash.signal, &none, sig)) {
		crash.nframes = 0;
		undo_null_call(context);
		(void)_Unwind_Backtrace(add_frame, NULL);
	}
	if (!atomic_flag_test_and_set(&reported))
		report(crash.signal);
	die_by(crash.signal);
}

/* ---- preparation ---- */

static void
find_build_id(const char *notes, size_t len)
{
	ElfW(Nhdr)	note;
	size_t		value, at = 0;

	while (at + sizeof(note) <= len) {
		memcpy(&note, notes + at, sizeof(note));
		value = at + sizeof(note) + ((note.n_namesz + 3) & ~3u);
		if (note.n_type == NT_GNU_BUILD_ID &&
		    note.n_descsz <= BUILD_ID_MAX &&
		    strcmp(notes + at + sizeof(note), "GNU") == 0)
			hex_encode(notes + value, note.n_descsz, crash.build_id);
		at = value + ((note.n_descsz + 3) & ~3u);
	}
}

/* The first object is the program. */
static int
add_object(struct dl_phdr_info *object, size_t size, void *arg)
{
	const char	*slash = strrchr(object->dlpi_name, '/');
	const char	*name = slash != NULL ? slash + 1 : object->dlpi_name;
	bool		 is_program = crash.nsegments == 0;

	(void)size;
	(void)arg;
	for (size_t i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr)	*h = &object->dlpi_phdr[i];
		uintptr_t		 start = object->dlpi_addr + h->p_vaddr;

		if (is_program && h->p_type == PT_NOTE)
			find_build_id((const char *)start, h->p_memsz);
		if (h->p_type != PT_LOAD || (h->p_flags & PF_X) == 0)
			continue;
		crash.segments = xreallocarray(crash.segments,
		    crash.nsegments + 1, sizeof(*crash.segments));
		crash.segments[crash.nsegments++] = (struct segment){
		    object->dlpi_addr, start, h->p_memsz,
		    is_program ? NULL : name };
	}
	return 0;
}

void
crash_init_thread(void)
{
	stack_t		alternate = { .ss_size = STACK_BYTES };
	sigset_t	set;

	if (crash.daemon == NULL)
		return;
	alternate.ss_sp = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (alternate.ss_sp != MAP_FAILED)
		(void)sigaltstack(&alternate, NULL);
	sigemptyset(&set);
	for (size_t i = 0; i < NELEM(fatal_signals); i++)
		sigaddset(&set, fatal_signals[i]);
	(void)pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

void
crash_init(const char *daemon)
{
	struct sigaction	action = { .sa_sigaction = on_signal,
				    .sa_flags = SA_SIGINFO | SA_ONSTACK |
				    SA_NODEFER };

	if (SANITIZED || crash.daemon != NULL)
		return;
	crash.daemon = daemon;
	crash.pid = getpid();
	(void)dl_iterate_phdr(add_object, NULL);
	/* The unwinder sets up its tables at the first call. */
	(void)_Unwind_Backtrace(add_frame, NULL);
	crash_init_thread();
	sigemptyset(&action.sa_mask);
	for (size_t i = 0; i < NELEM(fatal_signals); i++)
		(void)sigaction(fatal_signals[i], &action, NULL);
}

void
crash_bypass_log(const int *file)
{
	crash.bypass_pid = getpid();
	crash.bypass_file = file;
}
