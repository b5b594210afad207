/*
 * Certificates of CAs in files, as texts.
 */
#ifndef COMMON_PKI_PEM_H
#define COMMON_PKI_PEM_H

#include <stddef.h>

/*
 * Returns the text of a file, or NULL with the reason in why.  errno is then
 * ENOENT if the file is missing.
 */
char *pem_read(const char *path, char *why, size_t whylen);
/*
 * That of all files of a directory and of those below it, whatever their names;
 * hidden and binary ones are skipped.  The caller frees both.  A directory
 * without other files counts as missing.
 */
char *pem_read_dir(const char *dir, char *why, size_t whylen);

#endif
