/*
 * Reads a secret from a file.
 */
#ifndef DISCOD_CONFIG_SECRETS_H
#define DISCOD_CONFIG_SECRETS_H

/*
 * Returns the text without a byte order mark, carriage returns and surrounding
 * white space; the caller frees it.  Returns NULL on failure, with a reason in
 * *why that is static and quotes nothing from the file.
 */
char *secret_read(const char *path, const char **why);

#endif
