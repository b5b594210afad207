/*
 * discocloud: reads a cloud auto-join query from standard input, and prints the
 * addresses that it finds.  execd runs it for each attempt to join.
 */
#include <bsd/stdlib.h>
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/file.h"
#include "discocloud/system.h"

#define INPUT_MAX	(1u << 20)
#define TIMEOUT_S	25	/* execd ends a program after 30 seconds */
#define TIMEOUT_MAX_S	3600
#define GRACE_S		2	/* lets a request report its own timeout */

__attribute__((noreturn)) static void
usage(void)
{
	(void)fputs("usage: echo 'provider=NAME key=value ...' | "
	    "discocloud [-t seconds]\n", stderr);
	exit(2);
}

/* Name lookups and reads of files have no deadline of their own. */
static void
on_alarm(int signo)
{
	static const char	text[] = "discocloud: the query has timed out\n";

	(void)signo;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	_exit(1);
}

/*
 * Returns the query, which the caller frees.  The strings that follow it after
 * NUL bytes become environment variables.  execd sends nothing until we have
 * become untraceable and have said so; see execd/input.h.
 */
static char *
read_input(void)
{
	char	*input, *p, *value;
	size_t	 len, n;

	if (prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) == -1)
		err(1, "cannot disable core dumps and ptrace");
	(void)send(STDIN_FILENO, "", 1, MSG_NOSIGNAL);
	if ((input = fd_read(STDIN_FILENO, INPUT_MAX, &len)) == NULL)
		err(1, "cannot read the query from standard input");
	for (p = input + strlen(input) + 1; p < input + len; p += n + 1) {
		n = strlen(p);
		if ((value = strchr(p, '=')) == NULL)
			continue;
		*value++ = '\0';
		if (setenv(p, value, 1) == -1)
			err(1, "cannot set an environment variable");
	}
	return input;
}

/* Returns the exit status. */
static int
run(const struct cloud_query *query, unsigned seconds)
{
	struct search	s;
	size_t		i;
	int		rc;

	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGALRM, on_alarm);
	(void)alarm(seconds + GRACE_S);
	rc = search_run(&s, system_open(seconds), query);
	/* One address is enough to join, and a retry may fail the same way. */
	if (rc == -1 && s.addrs.n > 0) {
		warnx(CLOUD_INCOMPLETE "%s", s.error);
		rc = 0;
	} else if (rc == -1)
		warnx("%s", s.error);
	else if (s.addrs.n == 0)
		warnx("nothing matches the query, or no match has an address "
		    "of the requested type");
	else if (s.addrs.n == SEARCH_ADDRS_MAX)
		warnx("only the first %d addresses follow", SEARCH_ADDRS_MAX);
	for (i = 0; i < s.addrs.n; i++)
		(void)puts(s.addrs.item[i]);
	if (fflush(stdout) == EOF)
		err(1, "cannot write the addresses");
	search_clear(&s);
	system_close();
	return rc == -1;
}

int
main(int argc, char **argv)
{
	struct cloud_query	 query;
	char			*input, *error;
	unsigned		 seconds = TIMEOUT_S;
	size_t			 i;
	int			 c, status = 2;

	while ((c = getopt(argc, argv, "t:")) != -1)
		if (c != 't' || (seconds = (unsigned)strtonum(optarg, 1,
		    TIMEOUT_MAX_S, NULL)) == 0)
			usage();
	if (optind != argc)
		usage();
	input = read_input();
	error = cloud_query_parse(input, &query);
	for (i = 0; i < query.warnings.n; i++)
		warnx("%s", query.warnings.item[i]);
	if (error != NULL)
		warnx("%s", error);
	else
		status = run(&query, seconds);
	cloud_query_clear(&query);
	free(error);
	free(input);
	return status;
}
