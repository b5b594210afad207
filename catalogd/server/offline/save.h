/*
 * catalogd as a program that reads a stopped server's log, and writes a backup
 * (discod -save) or an outline of it.
 */
#ifndef CATALOGD_SAVE_H
#define CATALOGD_SAVE_H

/*
 * argv: -save or -salvage, catalogd's directory, the index of -before or 0, and
 * for root the user to become, whose root it is then.  The backup goes to
 * descriptor 3.  Returns the exit status.
 * A failure or a loss is reported in one line on standard error.
 */
int save_main(int argc, char **argv);
/* Takes those without the index, and prints a log_outline, but no errors. */
int save_outline_main(int argc, char **argv);

#endif
