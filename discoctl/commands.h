/*
 * The table of all commands.
 */
#ifndef DISCOCTL_COMMANDS_H
#define DISCOCTL_COMMANDS_H

#include <stddef.h>

#include "discoctl/lib/ctl.h"

extern const struct command commands[];
extern const size_t ncommands;

/*
 * Returns the runnable command whose name argv begins with, and stores the
 * number of words in that name.  Returns NULL if there is none.
 */
const struct command *command_find(int argc, char **argv, int *words);
/*
 * Adds to out, once each, the words that can follow those of argv in the name
 * of a command.
 */
void command_next_words(int argc, char **argv, struct strs *out);

#endif
