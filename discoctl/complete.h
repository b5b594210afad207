/*
 * Shell completion.  prog is the name of the program, "discoctl" or "consul".
 */
#ifndef DISCOCTL_COMPLETE_H
#define DISCOCTL_COMPLETE_H

#include <stdbool.h>

#include "discoctl/lib/ctl.h"

/*
 * Prints the completions of the command line in COMP_LINE, one per line.
 * Returns false if the variable is not set.
 */
bool complete_line(const char *prog);
/*
 * Adds the completion hook to the user's shell startup files, or removes it.
 * Returns an exit status.
 */
int autocomplete(const char *prog, bool install);
/* The "completion" command. */
int cmd_completion(struct ctl *, int, char **);

#endif
