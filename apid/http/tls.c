/*
 * HTTPS by the HTTP library and GnuTLS.
 */
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <string.h>

#include "apid/http/tls.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/base/buf.h"
#include "common/pki/peer_chain.h"

/* By tls_min_version, in GnuTLS's words; 1.0 and 1.1 need asking for. */
static const struct { const char *min, *priorities; } versions[] = {
	{ "tls10", "NORMAL:+VERS-TLS1.0:+VERS-TLS1.1" },
	{ "tls11", "NORMAL:+VERS-TLS1.1" },
	{ "tls12", "NORMAL:-VERS-ALL:+VERS-TLS1.2:+VERS-TLS1.3" },
	{ "tls13", "NORMAL:-VERS-ALL:+VERS-TLS1.3" },
};
#define PRIORITIES_DEFAULT 2	/* tls12 */

static const char *
versions_of(const char *min)
{
	size_t	i;

	for (i = 0; i < NELEM(versions); i++)
		if (strcmp(versions[i].min, str_or(min, "")) == 0)
			return versions[i].priorities;
	return versions[PRIORITIES_DEFAULT].priorities;
}

/*
 * Is this GnuTLS's name of a suite that the RFCs call so?  Theirs have "_WITH",
 * end in "SHA" where GnuTLS has "SHA1", and name a hash where GnuTLS has none.
 */
static bool
is_suite(const char *ours, const char *rfc, size_t len)
{
	char	 name[128], *with;
	size_t	 n;

	(void)snprintf(name, sizeof(name), "%.*s", (int)len, rfc);
	if ((with = strstr(name, "_WITH_")) != NULL)
		memmove(with, with + 5, strlen(with + 5) + 1);
	n = strlen(name);
	return strcmp(ours, name) == 0 ||
	    (strncmp(ours, name, n) == 0 && strcmp(ours + n, "1") == 0) ||
	    (strncmp(ours, name, strlen(ours)) == 0 &&
	    strcmp(name + strlen(ours), "_SHA256") == 0);
}

/*
 * Allows what a suite consists of; false: GnuTLS has no such suite.  *modern is
 * set if TLS 1.3 can use it as well.
 */
static bool
allow(struct wbuf *w, const char *rfc, size_t len, bool *modern)
{
	gnutls_kx_algorithm_t		 kx;
	gnutls_cipher_algorithm_t	 cipher;
	gnutls_mac_algorithm_t		 mac;
	gnutls_protocol_t		 min;
	unsigned char			 id[2];
	const char			*name;
	size_t				 i;

	for (i = 0; (name = gnutls_cipher_suite_info(i, id, &kx, &cipher, &mac,
	    &min)) != NULL; i++)
		if (is_suite(name, rfc, len))
			break;
	if (name == NULL)
		return false;
	*modern |= mac == GNUTLS_MAC_AEAD;
	wb_printf(w, ":+%s:+%s:+%s", gnutls_kx_get_name(kx),
	    gnutls_cipher_get_name(cipher), gnutls_mac_get_name(mac));
	return true;
}

/* GnuTLS calls P-256 SECP256R1, and so on. */
static void
allow_curves(struct wbuf *w, const char *p)
{
	size_t	n;

	wb_str(w, ":-GROUP-ALL");
	for (; *p != '\0'; p += n + (p[n] == ':')) {
		n = strcspn(p, ":");
		if (strncmp(p, "P-", 2) == 0)
			wb_printf(w, ":+GROUP-SECP%.*sR1", (int)n - 2, p + 2);
		else
			wb_printf(w, ":+GROUP-%.*s", (int)n, p);
	}
}

char *
https_priorities(const struct conf_tls *t)
{
	const char	*p = str_or(t->ciphers, "");
	struct wbuf	 w;
	size_t		 n;
	bool		 modern = *p == '\0';

	wb_init(&w, 0);
	wb_str(&w, versions_of(t->min_version));
	if (*p != '\0')
		wb_str(&w, ":-KX-ALL:-CIPHER-ALL:-MAC-ALL");
	for (; *p != '\0'; p += n + (p[n] == ',')) {
		n = strcspn(p, ",");
		if (!allow(&w, p, n, &modern))
			log_warnx("tls_cipher_suites: ignoring %.*s for HTTPS "
			    "because GnuTLS does not support it", (int)n, p);
	}
	/* Else it would be agreed on, and then there is no suite for it. */
	if (!modern)
		wb_str(&w, ":-VERS-TLS1.3");
	if (!str_empty(t->curves))
		allow_curves(&w, t->curves);
	if (t->prefer_server)
		wb_str(&w, ":%SERVER_PRECEDENCE");
	return wb_detach_str(&w);
}

static void
put(struct MHD_OptionItem **o, enum MHD_OPTION option, const char *text)
{
	(*o)->option = option;
	(*o)->value = 0;
	(*o)->ptr_value = (void *)(uintptr_t)text;
	(*o)++;
}

void
https_options(const struct conf_tls *t, const char *priorities,
    struct MHD_OptionItem options[HTTPS_OPTIONS_MAX])
{
	struct MHD_OptionItem	*o = options;

	put(&o, MHD_OPTION_HTTPS_MEM_CERT, t->cert);
	put(&o, MHD_OPTION_HTTPS_MEM_KEY, t->key);
	put(&o, MHD_OPTION_HTTPS_PRIORITIES, priorities);
	if (t->verify_incoming)
		put(&o, MHD_OPTION_HTTPS_MEM_TRUST, t->ca);
	put(&o, MHD_OPTION_END, NULL);
}

static gnutls_session_t
session_of(struct MHD_Connection *conn)
{
	const union MHD_ConnectionInfo	*info = MHD_get_connection_info(conn,
	    MHD_CONNECTION_INFO_GNUTLS_SESSION);

	return info == NULL ? NULL : info->tls_session;
}

const char *
https_client_fault(struct MHD_Connection *conn)
{
	gnutls_session_t	session = session_of(conn);
	unsigned		status;

	if (session == NULL ||
	    peer_chain_verify(session, GNUTLS_KP_TLS_WWW_CLIENT, &status) == -1)
		return "the client has sent no usable certificate";
	if (status == 0)
		return NULL;
	if ((status & GNUTLS_CERT_INSECURE_ALGORITHM) != 0)
		return "the key or signature of its certificate is too weak";
	if ((status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED)) != 0)
		return "its certificate is expired or not valid yet";
	if ((status & GNUTLS_CERT_PURPOSE_MISMATCH) != 0)
		return "its certificate does not allow use as a TLS client";
	return "its certificate is not signed by the CA";
}

void
https_send(struct MHD_Connection *conn, const char *text)
{
	gnutls_session_t	session = session_of(conn);

	if (session != NULL)
		(void)gnutls_record_send(session, text, strlen(text));
}

void
https_send_alert(struct MHD_Connection *conn)
{
	gnutls_session_t	session = session_of(conn);

	if (session != NULL)
		(void)gnutls_alert_send(session, GNUTLS_AL_FATAL,
		    GNUTLS_A_BAD_CERTIFICATE);
}
