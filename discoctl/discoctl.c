/*
 * discoctl: every command of the suite.  Called as consul it is a stand-in for
 * that command; `consul agent ...` becomes discod in the foreground.
 *
 * This file owns the way from argv to a command of the table in commands.c.
 */
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/commands.h"
#include "discoctl/complete.h"
#include "discoctl/entry_point.h"
#include "discoctl/help.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/progress.h"
#include "discoctl/proxy/cmd.h"

static bool
is_option(const char *arg, const char *name)
{
	if (*arg != '-')
		return false;
	arg += arg[1] == '-' ? 2 : 1;
	return strcmp(arg, name) == 0;
}

/* Nomad starts the image with Envoy's options, and without a command. */
static const struct command *
command_for_envoy(int argc, char **argv)
{
	char	 group[] = "connect", name[] = "sidecar";
	char	*words[] = { group, name };
	int	 n;

	for (int i = 0; i < argc && argv[0][0] == '-'; i++)
		if (is_option(argv[i], "c") ||
		    is_option(argv[i], "config-path"))
			return command_find(NELEM(words), words, &n);
	return NULL;
}

/* A backup that the disk had no place for is not to pass for one. */
static int
printed(const char *prog, int status)
{
	if ((fflush(stdout) == 0 && !ferror(stdout)) || errno == EBADF)
		return status;		/* who closed it wants nothing */
	fprintf(stderr, "%s: standard output: %s\n", prog, strerror(errno));
	return status == 0 ? 1 : status;
}

int
main(int argc, char **argv)
{
	struct ctl	 ctl;
	const char	*slash, *last;
	int		 words = 0, status;

	memset(&ctl, 0, sizeof(ctl));
	slash = strrchr(argv[0], '/');
	ctl.prog = slash == NULL ? argv[0] : slash + 1;
	if (strcmp(ctl.prog, "consul-cni") == 0)
		return cni_main();
	if (strcmp(ctl.prog, "consul") != 0)
		ctl.prog = "discoctl";

	installation_init(ctl.prog, argv);
	terminal_guard();
	if (complete_line(ctl.prog))
		return 0;
	if (argc > 2 && strcmp(argv[1], "help") == 0)
		return help_command(&ctl, argc - 2, argv + 2);
	if (argc < 2) {
		help_short(ctl.prog);
		return STATUS_NO_COMMAND;
	}
	/* Consul has no such command, and a script gets the same failure. */
	if (strcmp(argv[1], "help") == 0 && !advice_wanted(&ctl)) {
		help_list(ctl.prog, stderr);
		return STATUS_NO_COMMAND;
	}
	if (strcmp(argv[1], "help") == 0 || is_option(argv[1], "h") ||
	    is_option(argv[1], "help")) {
		help_list(ctl.prog, stdout);
		return 0;
	}
	if (is_option(argv[1], "v") || is_option(argv[1], "version"))
		return printed(ctl.prog, cmd_version(&ctl, 0, NULL));
	if (is_option(argv[1], "autocomplete-install"))
		return autocomplete(ctl.prog, true);
	if (is_option(argv[1], "autocomplete-uninstall"))
		return autocomplete(ctl.prog, false);

	if ((ctl.cmd = command_for_envoy(argc - 1, argv + 1)) == NULL &&
	    (ctl.cmd = command_find(argc - 1, argv + 1, &words)) == NULL) {
		entry_point_exec(argv + 1);
		last = argv[argc - 1];
		return help_partial(&ctl, argc - 1, argv + 1,
		    is_option(last, "h") || is_option(last, "help"));
	}
	status = ctl.cmd->run(&ctl, argc - 1 - words, argv + 1 + words);
	progress_end();
	if (status != 0)
		options_hint(&ctl);
	strs_clear(&ctl.hidden);
	return printed(ctl.prog, status);
}
