/*
 * The files that a command finds in a directory of input, but that are not
 * meant as input.  The names have no slash.  Pure.
 */
#ifndef DISCOCTL_LIB_FILE_NAMES_H
#define DISCOCTL_LIB_FILE_NAMES_H

/* Returns true for "." and "..", and for the hidden files of common tools. */
bool file_name_is_incidental(const char *);
/* Returns true for a README, a license or another file in Markdown. */
bool file_name_is_document(const char *);

#endif
