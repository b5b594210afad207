/*
 * A mark, and in the alphabet of base64url
 *
 *	32 bytes	SHA-256 of the CA's certificate
 *	16		the secret
 *	optionally	0, a length, and the name of a new datacenter
 *	for each server	4 or 16, its address; 2, its port; in front of them
 *			a byte that says 4 or 16
 *	4		the first of the SHA-256 of all that: a line that was
 *			cut or typed wrong is no ticket, not a refused one
 */
#include <bsd/string.h>

#include <ctype.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>

#include "common/pki/x509.h"
#include "common/pki/ticket.h"
#include "common/base/addr.h"
#include "common/base/util.h"

#define SUM_LEN	4

void
ticket_clear(struct ticket *t)
{
	strs_clear(&t->servers);
	explicit_bzero(t, sizeof(*t));
}

/* The agent converts the name of its datacenter to lower case. */
bool
ticket_datacenter_fits(const char *name)
{
	size_t	 n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_");

	return n > 0 && n <= TICKET_NAME_MAX && name[n] == '\0';
}

void
ticket_hash(const uint8_t secret[TICKET_SECRET_LEN],
    char out[TICKET_HASH_TEXT])
{
	uint8_t	 sum[SHA256_DIGEST_LENGTH];

	SHA256(secret, TICKET_SECRET_LEN, sum);
	hex_encode(sum, sizeof(sum), out);
}

bool
ticket_ca(const char *pem, uint8_t out[TICKET_CA_LEN])
{
	X509	*x = str_empty(pem) ? NULL : crt_read(pem);
	bool	 ok = x != NULL && X509_digest(x, EVP_sha256(), out, NULL) == 1;

	X509_free(x);
	return ok;
}

/* ---- writing ---- */

static void
put_server(struct wbuf *w, const char *text)
{
	struct sockaddr_storage	 a;
	uint8_t			 ip[16];
	size_t			 n;

	if (addr_parse(text, 0, &a) == -1 || addr_port(&a) == 0)
		return;
	n = addr_to_bytes(&a, ip);
	wb_u8(w, (uint8_t)n);
	wb_bytes(w, ip, n);
	wb_u16(w, addr_port(&a));
}

/* To the alphabet that needs no quotes anywhere. */
static char *
line_of(const struct wbuf *w)
{
	char	*text = base64_text(w->p, w->len), *line, *p;

	for (p = text; *p != '\0'; p++)
		if (*p == '+')
			*p = '-';
		else if (*p == '/')
			*p = '_';
		else if (*p == '=')
			*p-- = '\0';
	xasprintf(&line, TICKET_MARK "%s", text);
	explicit_bzero(text, strlen(text));
	free(text);
	return line;
}

char *
ticket_text(const struct ticket *t)
{
	uint8_t		 sum[SHA256_DIGEST_LENGTH];
	struct wbuf	 w;
	char		*line;
	size_t		 i;

	wb_init(&w, 0);
	wb_bytes(&w, t->ca, sizeof(t->ca));
	wb_bytes(&w, t->secret, sizeof(t->secret));
	if (t->founds[0] != '\0') {
		wb_u8(&w, 0);
		wb_u8(&w, (uint8_t)strlen(t->founds));
		wb_str(&w, t->founds);
	}
	for (i = 0; i < t->servers.n && i < TICKET_SERVERS_MAX; i++)
		put_server(&w, t->servers.item[i]);
	SHA256(w.p, w.len, sum);
	wb_bytes(&w, sum, SUM_LEN);
	line = line_of(&w);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return line;
}

/* ---- reading ---- */

static bool
read_server(struct rbuf *r, struct strs *out)
{
	struct sockaddr_storage	 a;
	char			 text[ADDR_TEXT_MAX];
	size_t			 n = rb_u8(r);
	const uint8_t		*ip = rb_bytes(r, n);
	uint16_t		 port = rb_u16(r);

	if (!rb_ok(r) || port == 0 || out->n == TICKET_SERVERS_MAX ||
	    addr_from_bytes(ip, n, port, &a) == -1)
		return false;
	strs_add(out, addr_text(&a, text, sizeof(text)));
	return true;
}

/* Returns false if the name is there, but is not valid. */
static bool
read_datacenter(struct rbuf *r, char out[TICKET_NAME_MAX + 1])
{
	struct rbuf	 ahead = *r;
	const uint8_t	*name;
	size_t		 n;

	if (rb_u8(&ahead) != 0)
		return true;
	n = rb_u8(&ahead);
	name = rb_bytes(&ahead, n);
	if (!rb_ok(&ahead) || n == 0 || n > TICKET_NAME_MAX)
		return false;
	memcpy(out, name, n);
	out[n] = '\0';
	*r = ahead;
	return strlen(out) == n && ticket_datacenter_fits(out);
}

static int
read_body(const uint8_t *p, size_t len, struct ticket *t)
{
	uint8_t		 sum[SHA256_DIGEST_LENGTH];
	const uint8_t	*ca, *secret;
	struct rbuf	 r;

	if (len < TICKET_CA_LEN + TICKET_SECRET_LEN + SUM_LEN)
		return -1;
	len -= SUM_LEN;
	SHA256(p, len, sum);
	if (memcmp(sum, p + len, SUM_LEN) != 0)
		return -1;
	rb_init(&r, p, len);
	ca = rb_bytes(&r, TICKET_CA_LEN);
	secret = rb_bytes(&r, TICKET_SECRET_LEN);
	memcpy(t->ca, ca, TICKET_CA_LEN);
	memcpy(t->secret, secret, TICKET_SECRET_LEN);
	if (!read_datacenter(&r, t->founds))
		return -1;
	while (!rb_done(&r))
		if (!read_server(&r, &t->servers))
			return -1;
	return t->servers.n > 0 ? 0 : -1;
}

int
ticket_parse(const char *line, struct ticket *t, char *err, size_t errlen)
{
	uint8_t	 body[TICKET_MAX];
	size_t	 n;
	int	 len, rc = -1;

	memset(t, 0, sizeof(*t));
	while (isspace((unsigned char)*line))
		line++;
	n = strlen(line);
	while (n > 0 && isspace((unsigned char)line[n - 1]))
		n--;
	if (n < strlen(TICKET_MARK) || n > TICKET_MAX ||
	    strncmp(line, TICKET_MARK, strlen(TICKET_MARK)) != 0) {
		(void)strlcpy(err, "this is not a ticket; a ticket begins with "
		    TICKET_MARK, errlen);
		return -1;
	}
	n -= strlen(TICKET_MARK);
	line += strlen(TICKET_MARK);
	len = base64url_decode(line, n, body, sizeof(body));
	if (len != -1)
		rc = read_body(body, (size_t)len, t);
	explicit_bzero(body, sizeof(body));
	if (rc == -1) {
		ticket_clear(t);
		(void)strlcpy(err,
		    "the ticket is truncated or mistyped; copy the whole line",
		    errlen);
	}
	return rc;
}
