/*
 * The parts of a file's path.
 */
#ifndef COMMON_BASE_PATH_H
#define COMMON_BASE_PATH_H

/* Returns the part after the last slash.  musl lacks GNU's basename(). */
const char *path_base(const char *path);

#endif
