/*
 * URLs as outputs and logs may show them.  Pure.
 */
#ifndef COMMON_BASE_URL_REDACT_H
#define COMMON_BASE_URL_REDACT_H

/*
 * "http://user:xxxxx@host/" for a URL with a password, also for a text that is
 * no URL but may have been meant as one.  The caller frees it.
 */
char *url_shown(const char *);
/*
 * Returns only the scheme, host and port, followed by "/hidden" if the URL has
 * more than that.  Returns "hidden" if the host could be part of a secret.
 * The caller frees the result.
 */
char *url_origin(const char *);

#endif
