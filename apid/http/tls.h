/*
 * HTTPS: what the HTTP library is told about certificates, and whether a
 * client's is one of ours.  TLS itself is GnuTLS's, as the library has it.
 */
#ifndef APID_HTTP_TLS_H
#define APID_HTTP_TLS_H

#include <microhttpd.h>
#include <stdbool.h>

#include "common/types/conf.h"

#define HTTPS_OPTIONS_MAX 6

/*
 * Versions and ciphers in GnuTLS's words, which the caller frees.  Key exchanges
 * and ciphers of several suites go with each other, and TLS 1.3 has those of the
 * ciphers that it knows.
 */
char *https_priorities(const struct conf_tls *);
/* Options for MHD_OPTION_ARRAY; the texts are read when the daemon starts. */
void https_options(const struct conf_tls *, const char *priorities,
    struct MHD_OptionItem[HTTPS_OPTIONS_MAX]);
/*
 * Returns NULL if the client presented a client certificate that our CA signed,
 * and otherwise the reason as a constant.
 */
const char *https_client_fault(struct MHD_Connection *);
/* Writes the text to the TLS session, if the socket has room for it. */
void https_send(struct MHD_Connection *, const char *text);
/* Sends the TLS alert "bad certificate".  The caller closes the connection. */
void https_send_alert(struct MHD_Connection *);

#endif
