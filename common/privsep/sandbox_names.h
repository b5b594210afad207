/*
 * The numbers that an architecture has for one name of a system call.
 */
#ifndef COMMON_PRIVSEP_SANDBOX_NAMES_H
#define COMMON_PRIVSEP_SANDBOX_NAMES_H

#include <stddef.h>
#include <stdint.h>

#define SANDBOX_NUMBERS	6	/* of one name, at most */

/*
 * Where a word has 32 bits, a call has a younger brother or two with wider
 * arguments, and the C library takes either: mmap2, fstat64, futex_time64.  All
 * of them are meant by the one name.  arch is a SCMP_ARCH_; returns how many
 * numbers there are, which is 0 where the architecture has no such call.
 */
size_t sandbox_numbers(uint32_t arch, const char *name,
    int nr[SANDBOX_NUMBERS]);

#endif
