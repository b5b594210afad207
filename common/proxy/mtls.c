/*
 * Mutual TLS between services; see mtls.h.
 */
#include <bsd/string.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/tls_intake.h"
#include "common/net/tls_peer_keys.h"
#include "common/pki/peer_chain.h"
#include "common/proxy/mtls.h"
#include "common/proxy/session_cache.h"

/* ECDHE-PSK makes a client offer resumption only with a key exchange. */
#define PRIORITIES							\
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:"			\
	"-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:+ECDHE-PSK:"			\
	"-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:"	\
	"-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1"
#define HANDSHAKE_MAX	65536	/* bytes, of all the peer's messages */
#define SESSION_S	600	/* for which a full handshake can be resumed */
#define CONFIRMATION_EXTENSION	0xffd1	/* in the range for private use */
#define URI_MAX		1024
#define ERROR_MAX	200

struct mtls_keys {
	gnutls_certificate_credentials_t	 credentials;
	gnutls_priority_t			 priorities;
	gnutls_datum_t				 ticket_key;
	struct session_cache			 sessions;
	struct strs				 domains;
	unsigned				 refs;
	bool					 has_roots;
};

struct session {
	gnutls_session_t	 tls;
	struct mtls_keys	*keys;
	mtls_check_fn		*check;		/* NULL outside the mesh */
	void			*arg;
	const char		*peer_purpose;	/* the OID that it must have */
	struct wbuf		 out;		/* records; see push() */
	size_t			 out_sent;	/* bytes of them */
	size_t			 taken;		/* bytes of data in them */
	size_t			 intake;	/* see tls_intake.h */
	uint64_t		 peer;		/* in the cache; 0 if inbound */
	int			 fd;
	bool			 owes_ticket, has_ticket;
	bool			 finished;	/* close_notify is made */
	bool			 was_probe, was_denied, confirms;
	char			 error[ERROR_MAX];	/* empty: none */
};

/* ---- keys ---- */

static gnutls_datum_t
datum_of(const char *text)
{
	text = str_or(text, "");
	return (gnutls_datum_t){ (unsigned char *)text,
	    (unsigned)strlen(text) };
}

static int
load_keys(struct mtls_keys *keys, gnutls_datum_t cert, gnutls_datum_t key,
    gnutls_datum_t roots, const char *priorities)
{
	int status;

	status = gnutls_priority_init(&keys->priorities, priorities, NULL);
	if (status < 0)
		return status;
	status = gnutls_session_ticket_key_generate(&keys->ticket_key);
	if (status < 0)
		return status;
	status = gnutls_certificate_allocate_credentials(&keys->credentials);
	if (status < 0)
		return status;
	status = gnutls_certificate_set_x509_key_mem(keys->credentials, &cert,
	    &key, GNUTLS_X509_FMT_PEM);
	if (status < 0 || !keys->has_roots)
		return status;
	status = gnutls_certificate_set_x509_trust_mem(keys->credentials,
	    &roots, GNUTLS_X509_FMT_PEM);
	return status == 0 ? GNUTLS_E_NO_CERTIFICATE_FOUND : status;
}

struct mtls_keys *
mtls_keys_for_server(const char *cert, const char *key, const char *roots,
    const char *priorities, const char **error)
{
	struct mtls_keys	*keys = xcalloc(1, sizeof(*keys));
	int			 status;

	keys->refs = 1;
	keys->has_roots = roots != NULL;
	status = load_keys(keys, datum_of(cert), datum_of(key),
	    datum_of(roots), priorities);
	if (status >= 0)
		return keys;
	*error = gnutls_strerror(status);
	mtls_keys_unref(keys);
	return NULL;
}

struct mtls_keys *
mtls_keys_new(const char *cert, const char *key, const char *roots,
    const struct strs *domains, const char **error)
{
	struct mtls_keys *keys = mtls_keys_for_server(cert, key,
	    str_or(roots, ""), PRIORITIES, error);

	if (keys != NULL)
		strs_copy(&keys->domains, domains);
	return keys;
}

struct mtls_keys *
mtls_keys_ref(struct mtls_keys *keys)
{
	keys->refs++;
	return keys;
}

void
mtls_keys_unref(struct mtls_keys *keys)
{
	if (keys == NULL || --keys->refs > 0)
		return;
	if (keys->credentials != NULL)
		gnutls_certificate_free_credentials(keys->credentials);
	if (keys->priorities != NULL)
		gnutls_priority_deinit(keys->priorities);
	if (keys->ticket_key.data != NULL)
		explicit_bzero(keys->ticket_key.data, keys->ticket_key.size);
	gnutls_free(keys->ticket_key.data);
	session_cache_clear(&keys->sessions);
	strs_clear(&keys->domains);
	free(keys);
}

/* ---- the peer's certificate ---- */

/* Returns NULL if the chain is valid, or else the reason. */
static const char *
verify_chain(const struct session *s)
{
	unsigned status;

	if (peer_chain_verify(s->tls, s->peer_purpose, &status) == -1)
		return "the peer sent no usable certificate";
	if (status == 0)
		return NULL;
	if ((status & GNUTLS_CERT_SIGNER_NOT_FOUND) != 0)
		return "the peer's certificate is from an unknown CA";
	if ((status & GNUTLS_CERT_EXPIRED) != 0)
		return "the peer's certificate has expired";
	if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0)
		return "the peer's certificate is not valid yet";
	return "the peer's certificate is not valid for this use";
}

static bool
first_uri(gnutls_x509_crt_t cert, char uri[URI_MAX])
{
	unsigned	 i;
	size_t		 len;
	int		 type = 0;

	for (i = 0; type >= 0; i++) {
		len = URI_MAX;
		type = gnutls_x509_crt_get_subject_alt_name(cert, i, uri, &len,
		    NULL);
		if (type == GNUTLS_SAN_URI)
			return len < URI_MAX && strnlen(uri, URI_MAX) == len;
	}
	return false;
}

/* Leaves the identity empty if the certificate has no SPIFFE ID. */
static void
read_identity(const struct session *s, struct identity *id)
{
	const gnutls_datum_t	*chain;
	gnutls_x509_crt_t	 cert;
	char			 uri[URI_MAX];
	unsigned		 n = 0;

	chain = gnutls_certificate_get_peers(s->tls, &n);
	if (chain == NULL || n == 0 || gnutls_x509_crt_init(&cert) < 0)
		return;
	if (gnutls_x509_crt_import(cert, chain, GNUTLS_X509_FMT_DER) == 0 &&
	    first_uri(cert, uri))
		(void)identity_from_uri(uri, id);
	gnutls_x509_crt_deinit(cert);
}

static int
on_certificate(gnutls_session_t tls)
{
	struct session	*s = gnutls_session_get_ptr(tls);
	struct identity	 id = { 0 };
	const char	*error;

	if ((error = verify_chain(s)) == NULL && s->check != NULL) {
		read_identity(s, &id);
		if (id.role != IDENTITY_SERVICE)
			error = "the peer's certificate names no service";
		else if (!strs_has_nocase(&s->keys->domains, id.trust_domain))
			error = "the peer's certificate is from another trust "
			    "domain";
		else if (!s->check(&id, s->arg))
			error = "the peer's certificate is for another service";
		identity_clear(&id);
	}
	if (error == NULL)
		return 0;
	strlcpy(s->error, error, sizeof(s->error));
	return GNUTLS_E_CERTIFICATE_ERROR;
}

/* ---- resumption ---- */

/* TLS 1.2 would resume without a new key exchange. */
static bool
is_tls13(gnutls_session_t tls)
{
	return gnutls_protocol_get_version(tls) == GNUTLS_TLS1_3;
}

/* The version is known here, and the caller's ticket is not yet read. */
static int
on_client_hello(gnutls_session_t tls)
{
	struct session *s = gnutls_session_get_ptr(tls);

	/* The call fails harmlessly for a second ClientHello. */
	if (is_tls13(tls))
		(void)gnutls_session_ticket_enable_server(tls,
		    &s->keys->ticket_key);
	return 0;
}

/* Only the first is kept, because each would copy the peer's certificates. */
static void
keep_ticket(struct session *s)
{
	gnutls_datum_t data;

	if (s->has_ticket || !is_tls13(s->tls))
		return;
	s->has_ticket = true;
	if (gnutls_session_get_data2(s->tls, &data) < 0)
		return;
	session_cache_put(&s->keys->sessions, s->peer, data.data, data.size);
	explicit_bzero(data.data, data.size);
	gnutls_free(data.data);
}

static int
on_message(gnutls_session_t tls, unsigned type, unsigned when,
    unsigned incoming, const gnutls_datum_t *message)
{
	struct session	*s = gnutls_session_get_ptr(tls);
	int		 status;

	(void)when;
	if (!incoming)
		return 0;
	if (type == GNUTLS_HANDSHAKE_NEW_SESSION_TICKET && s->peer != 0)
		keep_ticket(s);
	if ((status = tls_peer_keys_check(tls, type, message)) < 0)
		strlcpy(s->error, "the peer's certificate is invalid or too "
		    "large", sizeof(s->error));
	return status;
}

/*
 * The ticket goes with the first other output.  A caller that only writes would
 * leave it unread, and its close() would then discard what is not yet sent.
 */
static void
send_ticket(struct session *s)
{
	if (s->owes_ticket)
		(void)gnutls_session_ticket_send(s->tls, 1, 0);
	s->owes_ticket = false;
}

/* GnuTLS restores the chain of a resumed session, but does not check it. */
static int
end_handshake(struct session *s)
{
	if (!gnutls_session_is_resumed(s->tls)) {
		s->owes_ticket = s->peer == 0 && s->check != NULL &&
		    is_tls13(s->tls);
		return 0;
	}
	return is_tls13(s->tls) ? on_certificate(s->tls) :
	    GNUTLS_E_INVALID_SESSION;
}

/* ---- the layer ---- */

/* GnuTLS describes an ended connection in terms of its own functions. */
static const char *
error_text(int status)
{
	if (status == GNUTLS_E_PULL_ERROR || status == GNUTLS_E_PUSH_ERROR)
		return "the connection was reset or lost";
	if (status == GNUTLS_E_PREMATURE_TERMINATION)
		return "the peer closed the connection";
	return gnutls_strerror(status);
}

/* A sidecar denies a caller with the same alert as an invalid certificate. */
static void
record_alert(struct session *s)
{
	gnutls_alert_description_t alert = gnutls_alert_get(s->tls);

	s->was_denied = s->peer != 0 && alert == GNUTLS_A_BAD_CERTIFICATE;
	if (s->was_denied)
		snprintf(s->error, sizeof(s->error), "the peer refused this "
		    "caller, usually because of an intention (TLS alert %d)",
		    (int)alert);
	else
		snprintf(s->error, sizeof(s->error), "the peer sent the TLS "
		    "alert \"%s\"", str_or(gnutls_alert_get_name(alert),
		    "unknown"));
}

/* Converts a negative result of GnuTLS, and records the first error. */
static int
layer_status(struct session *s, int status)
{
	if (status == GNUTLS_E_AGAIN || status == GNUTLS_E_INTERRUPTED)
		return gnutls_record_get_direction(s->tls) == 0 ?
		    LAYER_READ : LAYER_WRITE;
	if (s->error[0] != '\0')
		return LAYER_FAIL;
	if (status == GNUTLS_E_FATAL_ALERT_RECEIVED)
		record_alert(s);
	else
		strlcpy(s->error, error_text(status), sizeof(s->error));
	return LAYER_FAIL;
}

/*
 * After the handshake, GnuTLS writes into a buffer, so that it never blocks.
 * If the peer asked for new keys during a blocked gnutls_record_send(),
 * repeating that call would send its record twice.
 */
static ssize_t
push(gnutls_transport_ptr_t arg, const void *p, size_t len)
{
	struct session *s = arg;

	wb_bytes(&s->out, p, len);
	return (ssize_t)len;
}

/* Sends what push() has collected.  Returns 0 once the kernel has it all. */
static int
flush(struct session *s)
{
	ssize_t n;

	while (s->out_sent < s->out.len) {
		n = send(s->fd, s->out.p + s->out_sent,
		    s->out.len - s->out_sent, MSG_NOSIGNAL | MSG_DONTWAIT);
		if (n >= 0)
			s->out_sent += (size_t)n;
		else if (errno == EAGAIN || errno == ENOBUFS)
			return LAYER_WRITE;
		else if (errno != EINTR)
			return layer_status(s, GNUTLS_E_PUSH_ERROR);
	}
	wb_free(&s->out);
	wb_init(&s->out, 0);
	s->out_sent = 0;
	return 0;
}

static ssize_t
pull(gnutls_transport_ptr_t arg, void *p, size_t len)
{
	struct session *s = arg;

	return tls_intake_recv(&s->intake, s->fd, p, len);
}

static void
layer_attach(void *arg, int fd)
{
	struct session *s = arg;

	s->fd = fd;
	gnutls_transport_set_int(s->tls, fd);
	gnutls_transport_set_ptr2(s->tls, s, gnutls_transport_get_ptr(s->tls));
	gnutls_transport_set_pull_function(s->tls, pull);
}

static int
layer_handshake(void *arg)
{
	struct session	*s = arg;
	int		 status, result;

	if ((status = gnutls_handshake(s->tls)) == 0 &&
	    (status = end_handshake(s)) == 0) {
		gnutls_transport_set_ptr(s->tls, s);
		gnutls_transport_set_push_function(s->tls, push);
		return 0;
	}
	if ((result = layer_status(s, status)) != LAYER_FAIL)
		return result;
	session_cache_drop(&s->keys->sessions, s->peer);
	s->was_probe = (int)gnutls_handshake_get_last_in(s->tls) == -1 &&
	    (status == GNUTLS_E_PREMATURE_TERMINATION ||
	    status == GNUTLS_E_PULL_ERROR);
	(void)gnutls_alert_send_appropriate(s->tls, status);
	return LAYER_FAIL;
}

/* Only close_notify is an orderly end: anyone on the path can send a FIN. */
static ssize_t
layer_read(void *arg, void *p, size_t len)
{
	struct session	*s = arg;
	ssize_t		 n = gnutls_record_recv(s->tls, p, len);

	if (n > 0)
		s->intake = 0;
	return n >= 0 ? n : layer_status(s, (int)n);
}

/* Data counts as written only when its record has reached the kernel. */
static ssize_t
layer_write(void *arg, const void *p, size_t len)
{
	struct session	*s = arg;
	ssize_t		 n;

	if (s->taken == 0) {
		send_ticket(s);
		if ((n = gnutls_record_send(s->tls, p, len)) < 0)
			return layer_status(s, (int)n);
		s->taken = (size_t)n;
	}
	if ((n = flush(s)) != 0)
		return n;
	n = (ssize_t)s->taken;
	s->taken = 0;
	return n;
}

static int
layer_finish(void *arg)
{
	struct session	*s = arg;
	int		 status;

	if (s->error[0] != '\0')
		return LAYER_FAIL;
	send_ticket(s);
	if (!s->finished && (status = gnutls_bye(s->tls, GNUTLS_SHUT_WR)) < 0)
		return layer_status(s, status);
	s->finished = true;
	return flush(s);
}

static const char *
layer_why(void *arg)
{
	struct session *s = arg;

	return s->error;
}

static void
layer_free(void *arg)
{
	struct session *s = arg;

	gnutls_deinit(s->tls);
	wb_free(&s->out);
	mtls_keys_unref(s->keys);
	free(s);
}

static const struct stream_layer layer = {
	.attach = layer_attach, .handshake = layer_handshake,
	.read = layer_read, .write = layer_write, .finish = layer_finish,
	.why = layer_why, .free = layer_free
};

/* ---- sessions ---- */

static struct session *
session_new(struct mtls_keys *keys, unsigned flags, mtls_check_fn *check,
    void *arg)
{
	struct session *s = xcalloc(1, sizeof(*s));

	flags |= GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL;
	if (gnutls_init(&s->tls, flags) < 0 ||
	    gnutls_priority_set(s->tls, keys->priorities) < 0 ||
	    gnutls_credentials_set(s->tls, GNUTLS_CRD_CERTIFICATE,
	    keys->credentials) < 0)
		fatalx("cannot create a TLS session");
	wb_init(&s->out, 0);
	s->keys = keys;
	keys->refs++;
	s->check = check;
	s->arg = arg;
	gnutls_session_set_ptr(s->tls, s);
	gnutls_session_set_verify_function(s->tls, on_certificate);
	gnutls_handshake_set_hook_function(s->tls, GNUTLS_HANDSHAKE_ANY,
	    GNUTLS_HOOK_POST, on_message);
	gnutls_handshake_set_max_packet_length(s->tls, HANDSHAKE_MAX);
	gnutls_handshake_set_timeout(s->tls, 0);	/* the stream has one */
	return s;
}

void
mtls_accept(struct stream *stream, struct mtls_keys *keys,
    mtls_check_fn *check, void *arg, stream_fn *secured)
{
	struct session *s = session_new(keys, GNUTLS_SERVER |
	    GNUTLS_NO_TICKETS | GNUTLS_NO_AUTO_SEND_TICKET, check, arg);

	s->peer_purpose = GNUTLS_KP_TLS_WWW_CLIENT;
	gnutls_certificate_server_set_request(s->tls, GNUTLS_CERT_REQUIRE);
	/* Send no list of CAs, so that a caller offers a cross-signed chain. */
	gnutls_certificate_send_x509_rdn_sequence(s->tls, 1);
	gnutls_db_set_cache_expiration(s->tls, SESSION_S);
	gnutls_handshake_set_post_client_hello_function(s->tls,
	    on_client_hello);
	stream_secure(stream, &layer, s, secured);
}

void
mtls_select_http2(struct stream *stream)
{
	const struct session	*s = stream_layer(stream);
	const gnutls_datum_t	 h2 = datum_of("h2");

	(void)gnutls_alpn_set_protocols(s->tls, &h2, 1, 0);
}

static int
on_confirmation_offer(gnutls_session_t tls, const unsigned char *p, size_t len)
{
	struct session *s = gnutls_session_get_ptr(tls);

	(void)p;
	(void)len;
	s->confirms = true;
	return 0;
}

/* The extension is empty.  A server sends it only if the client has. */
static int
put_confirmation_offer(gnutls_session_t tls, gnutls_buffer_t data)
{
	(void)tls;
	(void)data;
	return GNUTLS_E_INT_RET_0;
}

void
mtls_offer_confirmation(struct stream *stream)
{
	const struct session *s = stream_layer(stream);

	(void)gnutls_session_ext_register(s->tls, "confirmation",
	    CONFIRMATION_EXTENSION, GNUTLS_EXT_TLS, on_confirmation_offer,
	    put_confirmation_offer, NULL, NULL, NULL, GNUTLS_EXT_FLAG_TLS |
	    GNUTLS_EXT_FLAG_CLIENT_HELLO | GNUTLS_EXT_FLAG_EE |
	    GNUTLS_EXT_FLAG_TLS12_SERVER_HELLO);
}

bool
mtls_confirms(struct stream *stream)
{
	const struct session *s = stream_layer(stream);

	return s->confirms;
}

bool
mtls_was_denied(struct stream *stream)
{
	const struct session *s = stream_layer(stream);

	return s->was_denied;
}

/* Two peers with the same hash cost only a full or a failed handshake. */
static void
offer_session(struct session *s, const struct sockaddr_storage *to,
    const char *sni)
{
	const struct cached_session	*cached;
	char				 address[ADDR_TEXT_MAX];

	addr_text(to, address, sizeof(address));
	s->peer = hash_bytes(address, strlen(address),
	    hash_bytes(sni, strlen(sni), 1));
	s->peer += s->peer == 0;
	if ((cached = session_cache_get(&s->keys->sessions, s->peer)) != NULL)
		(void)gnutls_session_set_data(s->tls, cached->data,
		    cached->len);
}

void
mtls_connect(struct stream *stream, struct mtls_keys *keys, const char *sni,
    mtls_check_fn *check, void *arg, stream_fn *secured)
{
	struct session *s = session_new(keys, GNUTLS_CLIENT |
	    GNUTLS_FORCE_CLIENT_CERT | GNUTLS_KEY_SHARE_TOP, check, arg);

	s->peer_purpose = GNUTLS_KP_TLS_WWW_SERVER;
	/* Only gateways read the name, so one that is not valid is left out. */
	(void)gnutls_server_name_set(s->tls, GNUTLS_NAME_DNS, sni, strlen(sni));
	offer_session(s, stream_peer(stream), sni);
	stream_secure(stream, &layer, s, secured);
}

void
mtls_serve_h2(struct stream *stream, struct mtls_keys *keys, stream_fn *secured)
{
	struct session *s = session_new(keys, GNUTLS_SERVER | GNUTLS_NO_TICKETS,
	    NULL, NULL);

	s->peer_purpose = GNUTLS_KP_TLS_WWW_CLIENT;
	if (keys->has_roots)
		gnutls_certificate_server_set_request(s->tls,
		    GNUTLS_CERT_REQUIRE);
	else
		gnutls_session_set_verify_function(s->tls, NULL);
	stream_secure(stream, &layer, s, secured);
	mtls_select_http2(stream);
}

bool
mtls_was_probe(struct stream *stream)
{
	const struct session *s = stream_layer(stream);

	return s->was_probe;
}
