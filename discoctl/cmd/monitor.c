/*
 * monitor: the agent's log as it is written, until somebody ends it.
 */
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

static void
on_signal(int signo)
{
	(void)signo;
	_exit(0);
}

int
cmd_monitor(struct ctl *c, int argc, char **argv)
{
	const char		*level = "INFO";
	bool			 json = false;
	const struct opt	 opts[] = {
		{ "log-json", OPT_FLAG, &json, NULL,
		  "Print each message as a JSON object.", NULL },
		{ "log-level", OPT_STR, &level, "<string>",
		  "Lowest level to show: trace, debug, info, warn or err. "
		  "Default: info.", NULL },
		{ 0 }
	};
	struct sigaction	 sa = { .sa_handler = on_signal };
	struct answer		 ans;
	char			*path, *e;
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	(void)sigaction(SIGINT, &sa, NULL);
	(void)sigaction(SIGTERM, &sa, NULL);
	/* Each line when it comes, also into a pipe. */
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	e = escape(level);
	xasprintf(&path, "/v1/agent/monitor?loglevel=%s%s", e,
	    json ? "&logjson=true" : "");
	free(e);
	rc = request_files(c, "GET", path, NULL, 0, stdout, "starting monitor",
	    &ans);
	free(path);
	if (rc == -1)
		return 1;
	answer_free(&ans);
	printf("\nRemote side ended the monitor! This usually means that the\n"
	    "remote side has exited or crashed.\n");
	return 1;
}
