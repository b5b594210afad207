/*
 * The files of disco's programs.  Each program has a file of its own, except in
 * the static file, which holds them all (disco/disco.c).
 */
#ifndef COMMON_BASE_PROGRAM_H
#define COMMON_BASE_PROGRAM_H

#include <stdbool.h>

/* Declares that this process runs from the static file.  Keeps the pointer. */
void program_set_static(const char *libraries);
bool program_is_static(void);
/* Returns true if this process's file has been replaced or removed. */
bool program_is_replaced(void);
/* Records the path of this process's file, for program_has_successor(). */
void program_record_path(void);
/* Returns true if another file has taken the recorded path. */
bool program_has_successor(void);
/* Returns a line for each library in the static file, or NULL outside it. */
const char *program_libraries(void);
/*
 * Returns the file to execute for a program that the ordinary build has in dir.
 * The caller frees it, and must pass the program's name as argv[0].
 */
char *program_path(const char *dir, const char *name);
/*
 * Lets every user execute what program_path() returns, whatever the mode of the
 * static file.  Root calls it before it changes its user.  It may keep a copy of
 * the file in memory.  Returns 0, or -1 with errno set.
 */
int program_share(void);

#endif
