/*
 * The systemd units of the packages, adapted to a host that has only this file.
 */
#ifndef DISCOCTL_CMD_UNIT_FILE_H
#define DISCOCTL_CMD_UNIT_FILE_H

/*
 * Prints the unit with this program's path in its commands.  prog is "discoctl"
 * or "consul".  Returns an exit status, and prints the reason for a failure.
 */
int unit_file_print(const char *prog, const char *name, const char *text);

#endif
