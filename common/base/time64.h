/*
 * The first #include of a file that calculates with dates beyond the years 1902
 * to 2037: time_t has 64 bits in it where the system's usual one has 32.  Such a
 * file passes no time_t to others, nor to a library.
 */
#ifndef COMMON_BASE_TIME64_H
#define COMMON_BASE_TIME64_H

#ifdef __GLIBC__
#error "time64.h has no effect after a header of the C library"
#endif

#ifndef _TIME_BITS
#define _TIME_BITS 64
#endif
#ifndef _FILE_OFFSET_BITS
#define _FILE_OFFSET_BITS 64
#endif

#endif
