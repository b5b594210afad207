/*
 * What tests of every folder share: see common_unit.h.
 */
#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "tests/unit/common_unit.h"

#define TIMEOUT_S 300		/* of a test that hangs */
/* On a busy machine the time of a loop may be over after its first turn. */
#define TURNS_MIN 10

static char	**wanted;	/* names from the command line, up to NULL */
static bool	 found;		/* a test of such a name */

/* The C library gives main()'s arguments to constructors, too. */
__attribute__((constructor)) static void
read_arguments(int argc, char *argv[])
{
	wanted = argv + (argc > 0);
}

/* WITHOUT, in the environment, names tests that cannot run here. */
static bool
left_out(const char *test)
{
	const char	*p = getenv("WITHOUT");
	size_t		 n;

	for (; p != NULL && *p != '\0'; p += n + (p[n] != '\0')) {
		n = strcspn(p, " ");
		if (n == strlen(test) && strncmp(p, test, n) == 0) {
			printf("skipped - %s is listed in WITHOUT\n", test);
			return true;
		}
	}
	return false;
}

bool
unit_skip_if(bool condition, const char *reason)
{
	if (condition) {
		/* Each test is a process that ends without flushing. */
		printf("skipped - %s\n", reason);
		fflush(stdout);
	}
	return condition;
}

bool
unit_wanted(const char *test)
{
	size_t	 i;

	if (left_out(test))
		return false;
	for (i = 0; wanted[i] != NULL; i++)
		if (strcmp(wanted[i], test) == 0)
			return found = true;
	return i == 0;
}

TCase *
unit_case(const char *name)
{
	TCase	*tc = tcase_create(name);

	tcase_set_timeout(tc, TIMEOUT_S);
	return tc;
}

int
unit_case_run(const char *name, TCase *tc)
{
	Suite	*s = suite_create(name);
	SRunner	*sr;
	int	 failed;

	if (wanted[0] != NULL && !found)
		errx(1, "%s has no test %s", name, wanted[0]);
	suite_add_tcase(s, tc);
	sr = srunner_create(s);
	srunner_run_all(sr, CK_ENV);
	failed = srunner_ntests_failed(sr);
	srunner_free(sr);
	return failed != 0;
}

int
unit_run(const char *name, const TTest *const *tests, size_t n)
{
	TCase	*tc = unit_case(name);
	size_t	 i;

	for (i = 0; i < n; i++)
		tcase_add_test(tc, tests[i]);
	return unit_case_run(name, tc);
}

struct limit {
	struct ev	*ev;
	struct ev_timer	*timer;
	struct ev_job	*again;
	int		 turns;
};

/* A timer that sets itself to 0 can fire again without a poll in between. */
static void
on_again(void *arg)
{
	struct limit	*l = arg;

	ev_timer_set(l->timer, 0);
}

static void
on_limit(void *arg)
{
	struct limit	*l = arg;

	if (++l->turns < TURNS_MIN)
		ev_job_set(l->again);
	else
		ev_stop(l->ev);
}

bool
unit_loop(struct ev *ev, uint64_t ms)
{
	struct limit	 l = { .ev = ev };

	l.timer = ev_timer_new(ev, on_limit, &l);
	l.again = ev_job_new(ev, on_again, &l);
	ev_timer_set(l.timer, ms);
	ev_run(ev);
	ev_job_free(l.again);
	ev_timer_free(l.timer);
	return l.turns < TURNS_MIN;
}

void
unit_await(struct ev *ev)
{
	ck_assert_msg(unit_loop(ev, UNIT_HANG_MS), "nothing came");
}

ssize_t
unit_recv(struct ev *ev, int fd, void *buf, size_t len)
{
	ssize_t	n;

	while ((n = recv(fd, buf, len, MSG_DONTWAIT)) == -1 && errno == EAGAIN)
		unit_loop(ev, 1);
	return n;
}

void
unit_dir_make(char *dir, size_t len)
{
	if (snprintf(dir, len, "/tmp/disco-unit.XXXXXX") >= (int)len ||
	    mkdtemp(dir) == NULL)
		err(1, "%s", dir);
}

size_t
unit_dir_files(const char *dir, const char *prefix, char *path, size_t len)
{
	struct dirent	*de;
	size_t		 n = 0;
	DIR		*d;

	ck_assert_ptr_nonnull(d = opendir(dir));
	while ((de = readdir(d)) != NULL)
		if (strncmp(de->d_name, prefix, strlen(prefix)) == 0 &&
		    n++ == 0 && path != NULL)
			snprintf(path, len, "%s/%s", dir, de->d_name);
	closedir(d);
	return n;
}

void
unit_certs_make(char *dir, size_t len)
{
	char	cmd[128];

	unit_dir_make(dir, len);
	if (snprintf(cmd, sizeof(cmd), "tests/tls/make %s", dir) >=
	    (int)sizeof(cmd) || system(cmd) != 0)
		errx(1, "%s", cmd);
}

static int
remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

void
unit_dir_remove(const char *dir)
{
	nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}
