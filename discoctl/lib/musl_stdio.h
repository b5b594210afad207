/*
 * Lets terminal.c replace stdout and stderr with a C library that has them as
 * constants, as musl does.  The Makefile includes this in every file of
 * discoctl, so that no output bypasses the guard.
 */
#ifndef DISCOCTL_LIB_MUSL_STDIO_H
#define DISCOCTL_LIB_MUSL_STDIO_H

#include <stdio.h>

#ifndef __GLIBC__
/* These are NULL until terminal_guard() is called. */
extern FILE	*terminal_stdout, *terminal_stderr;

#undef stdout
#undef stderr
#define stdout			terminal_stdout
#define stderr			terminal_stderr
#define printf(...)		fprintf(stdout, __VA_ARGS__)
#define vprintf(fmt, ap)	vfprintf(stdout, fmt, ap)
#define puts(text)		fprintf(stdout, "%s\n", text)
#define putchar(c)		fputc(c, stdout)
#endif

#endif
