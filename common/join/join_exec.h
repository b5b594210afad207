/*
 * Members to join that a program knows: "exec=/path argument ..." in a list of
 * addresses, and what such a program prints.
 */
#ifndef COMMON_JOIN_JOIN_EXEC_H
#define COMMON_JOIN_JOIN_EXEC_H

#include "common/schema/schema.h"

#define JOIN_EXEC "exec="
#define JOIN_EXEC_ADDRS_MAX 256

bool join_is_exec(const char *entry);
/*
 * The words after "exec=", where quotes hold blanks together as in a shell; all
 * else stands for itself.  -1: there is none, or a quote is not closed.
 */
int join_exec_args(const char *entry, struct strs *args);
/*
 * Adds the addresses in an output: one a line, or several with blanks or commas
 * between them, with a port or without, # before remarks.  A name has its line
 * for itself: a line of other words is what the program had to say.
 */
void join_exec_addrs(const char *output, size_t len, struct strs *addrs);

#endif
