/*
 * The lists of commands, and the "help" command.
 */
#ifndef DISCOCTL_HELP_H
#define DISCOCTL_HELP_H

#include <stdio.h>

#include "discoctl/lib/ctl.h"

/* The exit status for a missing or unknown command. */
#define STATUS_NO_COMMAND	127

/* Prints the everyday commands on standard error. */
void help_short(const char *prog);
/* Prints the everyday commands, and then all commands by task. */
void help_list(const char *prog, FILE *);
/*
 * For a command line that names no command: prints the subcommands of the group
 * that argv begins with, such as "operator raft", or for an unknown word only the
 * nearest command.  asked is true if the user requested help.
 * Returns the exit status.
 */
int help_partial(const struct ctl *, int argc, char **argv, bool asked);
/*
 * "help COMMAND" and "help options".  argv holds at least one word.  Returns
 * the exit status.
 */
int help_command(struct ctl *, int argc, char **argv);

#endif
