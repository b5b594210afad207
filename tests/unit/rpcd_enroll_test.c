/*
 * A client's certificate from the servers: the request, what becomes of the
 * answer, and the whole way over loopback, with a CA that signs for seconds.
 */
#include <netinet/in.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/net/acceptor.h"
#include "common/pki/x509.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/types/connect.h"
#include "common/base/util.h"
#include "rpcd/cert.h"
#include "rpcd/enroll.h"
#include "rpcd/incoming.h"
#include "rpcd/rpc_stream.h"
#include "tests/unit/common_unit.h"

static char	 dir[64];

static char *
read_text(const char *name)
{
	char	*path, *text;

	xasprintf(&path, "%s/%s", dir, name);
	text = file_read(path, 1 << 20, NULL);
	ck_assert_msg(text != NULL, "%s", path);
	free(path);
	return text;
}

/* ---- the request ---- */

static X509_REQ *
parse_request(const char *csr)
{
	BIO		*b = BIO_new_mem_buf(csr, -1);
	X509_REQ	*req = PEM_read_bio_X509_REQ(b, NULL, NULL, NULL);

	BIO_free(b);
	ck_assert(req != NULL);
	return req;
}

/* All names of the request, as OpenSSL writes them. */
static char *
names_of(X509_REQ *req)
{
	STACK_OF(X509_EXTENSION)	*exts = X509_REQ_get_extensions(req);
	BIO				*b = BIO_new(BIO_s_mem());
	char				*p, *text;
	long				 n;

	ck_assert_int_eq(sk_X509_EXTENSION_num(exts), 1);
	ck_assert_int_eq(X509V3_EXT_print(b, sk_X509_EXTENSION_value(exts, 0),
	    0, 0), 1);
	n = BIO_get_mem_data(b, &p);
	text = xmemdup_str(p, (size_t)n);
	BIO_free(b);
	sk_X509_EXTENSION_pop_free(exts, X509_EXTENSION_free);
	return text;
}

static void
request(const char *node, const char *dns, const char *ip, char **key,
    char **csr)
{
	struct strs	 names = { 0 }, addrs = { 0 };
	struct cert_who	 who = { "dc1", node, &names, &addrs };
	char		 err[256];

	if (dns != NULL)
		strs_add(&names, dns);
	if (ip != NULL)
		strs_add(&addrs, ip);
	ck_assert_msg(cert_request(&who, key, csr, err, sizeof(err)) == 0,
	    "%s", err);
	strs_clear(&names);
	strs_clear(&addrs);
}

START_TEST(request_names_the_agent_as_consul_does)
{
	char		*key, *csr, *names, cn[65];
	X509_REQ	*req;

	request("Web-1", "web.example", "10.0.0.3", &key, &csr);
	req = parse_request(csr);
	names = names_of(req);
	ck_assert_str_eq(names, "URI:spiffe://dummy.trustdomain/agent/client/"
	    "dc/dc1/id/Web-1, DNS:localhost, DNS:web.example, "
	    "IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1, "
	    "IP Address:10.0.0.3");
	X509_NAME_get_text_by_NID(X509_REQ_get_subject_name(req),
	    NID_commonName, cn, sizeof(cn));
	ck_assert_str_eq(cn, "web1.agnt.dummy.tr.consul");
	ck_assert_int_eq(X509_REQ_verify(req, X509_REQ_get0_pubkey(req)), 1);
	ck_assert_int_eq(EVP_PKEY_bits(X509_REQ_get0_pubkey(req)), 256);
	X509_REQ_free(req);
	free(names);
	free(csr);
	crt_key_free(key);
}
END_TEST

START_TEST(request_escapes_a_name_that_is_no_path)
{
	char		*key, *csr, *names, node[200];
	X509_REQ	*req;

	memset(node, 'n', sizeof(node) - 1);
	node[sizeof(node) - 1] = '\0';
	memcpy(node, "a/b \xc3\xa4,DNS:x", 12);
	request(node, NULL, NULL, &key, &csr);
	req = parse_request(csr);
	names = names_of(req);
	ck_assert(strstr(names, "/id/a%2Fb%20%C3%A4%2CDNS%3Axnnn") != NULL);
	X509_REQ_free(req);
	free(names);
	free(csr);
	crt_key_free(key);
}
END_TEST

START_TEST(request_refuses_an_address_that_is_none)
{
	struct strs	 none = { 0 }, addrs = { 0 };
	struct cert_who	 who = { "dc1", "n", &none, &addrs };
	char		*key, *csr, err[256] = "";

	strs_add(&addrs, "10.0.0.300");
	ck_assert_int_eq(cert_request(&who, &key, &csr, err, sizeof(err)), -1);
	ck_assert(strstr(err, "a name is not valid") != NULL);
	strs_clear(&addrs);
}
END_TEST

/* ---- the answer ---- */

/* What the test's CA makes of a request. */
static char *
sign(const char *csr, long life_s)
{
	X509_REQ	*req = parse_request(csr);
	char		*ca_text = read_text("ca.pem"), *p, *text;
	char		*key_text = read_text("ca.key");
	BIO		*cb = BIO_new_mem_buf(ca_text, -1);
	BIO		*kb = BIO_new_mem_buf(key_text, -1);
	BIO		*out = BIO_new(BIO_s_mem());
	X509		*ca = PEM_read_bio_X509(cb, NULL, NULL, NULL);
	X509		*x = X509_new();
	EVP_PKEY	*key = PEM_read_bio_PrivateKey(kb, NULL, NULL, NULL);
	long		 n;

	ck_assert(ca != NULL && key != NULL);
	X509_set_version(x, 2);
	ASN1_INTEGER_set(X509_get_serialNumber(x), 7);
	X509_gmtime_adj(X509_getm_notBefore(x), 0);
	X509_gmtime_adj(X509_getm_notAfter(x), life_s);
	X509_set_subject_name(x, X509_REQ_get_subject_name(req));
	X509_set_issuer_name(x, X509_get_subject_name(ca));
	X509_set_pubkey(x, X509_REQ_get0_pubkey(req));
	ck_assert_int_gt(X509_sign(x, key, EVP_sha256()), 0);
	PEM_write_bio_X509(out, x);
	n = BIO_get_mem_data(out, &p);
	text = xmemdup_str(p, (size_t)n);
	BIO_free(cb);
	BIO_free(kb);
	BIO_free(out);
	X509_free(ca);
	X509_free(x);
	X509_REQ_free(req);
	EVP_PKEY_free(key);
	free(ca_text);
	free(key_text);
	return text;
}

/* An answer with that certificate, which it takes, and the test's CAs. */
static void
put_answer(struct wbuf *w, char *cert)
{
	struct sign_answer	 a = { 0 };
	char			*ca = read_text("ca.pem"), *text;

	a.issued.cert = cert;
	xasprintf(&text, "words\n%s", ca);
	strs_add(&a.manual_roots, text);
	a.connect_roots.roots.item = xcalloc(1, sizeof(struct ca_root));
	a.connect_roots.roots.n = 1;
	a.connect_roots.roots.set = true;
	a.connect_roots.roots.item[0].cert = read_text("ca2.pem");
	a.verify_name = true;
	schema_encode(&sign_answer_schema, &a, w);
	schema_clear(&sign_answer_schema, &a);
	free(text);
	free(ca);
}

START_TEST(answer_is_certificate_and_roots_alone)
{
	char		*key, *csr, *cert, *ca, *ca2, err[256];
	struct wbuf	 w;
	struct cert	 c;

	request("web", NULL, NULL, &key, &csr);
	cert = sign(csr, 100);
	wb_init(&w, 0);
	put_answer(&w, xstrdup(cert));
	ck_assert_msg(cert_answer(w.p, w.len, key, &c, err, sizeof(err)) == 0,
	    "%s", err);
	ck_assert_str_eq(c.cert, cert);
	ck_assert_int_eq(c.to_s - c.from_s, 100);
	ck_assert(c.verify_name);
	ca = read_text("ca.pem");
	ca2 = read_text("ca2.pem");
	ck_assert_int_eq(strncmp(c.roots, ca, strlen(ca)), 0);
	ck_assert_str_eq(c.roots + strlen(ca), ca2);
	cert_clear(&c);
	free(ca);
	free(ca2);
	free(cert);
	wb_free(&w);
	free(csr);
	crt_key_free(key);
}
END_TEST

START_TEST(answer_that_is_no_good_says_why)
{
	static const char *const	 whys[] = {
		"another key", "contains no certificate", "malformed"
	};
	char		*key, *csr, *other, *csr2, err[256];
	struct wbuf	 w;
	struct cert	 c;

	request("web", NULL, NULL, &key, &csr);
	request("web", NULL, NULL, &other, &csr2);
	wb_init(&w, 0);
	put_answer(&w, _i == 1 ? xstrdup("none") : sign(csr2, 100));
	ck_assert_int_eq(cert_answer(w.p, _i == 2 ? w.len - 1 : w.len, key, &c,
	    err, sizeof(err)), -1);
	ck_assert_msg(strstr(err, whys[_i]) != NULL, "%s", err);
	ck_assert(c.cert == NULL && c.roots == NULL);
	wb_free(&w);
	free(csr);
	free(csr2);
	crt_key_free(key);
	crt_key_free(other);
}
END_TEST

/* ---- the whole way ---- */

struct world {
	struct ev		*ev;
	int			 listen;
	struct acceptor		*acceptor;
	struct handshakes *handshakes;
	struct incoming		*incoming;
	struct stream		*in;
	struct rpc_reader	 reader;
	struct rpc_tls		 server, client;
	struct dialler		 dialler;
	struct servers		*servers;
	struct conf_agent	 agent;
	struct conf_enroll	 conf;
	struct enroll		*enroll;
	const char		*refuse;	/* the server's answer */
	int			 ncerts, want;
	char			 why[400];
};

static void
answer(struct world *w)
{
	struct sign_request	 req;
	const uint8_t		*body;
	struct wbuf		 out;
	size_t			 len;

	body = rpc_reader_body(&w->reader, &len);
	ck_assert_int_eq(schema_decode_all(&sign_request_schema, body, len,
	    &req, NULL), 0);
	ck_assert_str_eq(req.token, "secret");
	ck_assert_str_eq(req.datacenter, "dc1");
	wb_init(&out, 0);
	rpc_put_answer(&out, 1, "AutoEncrypt.Sign", str_or(w->refuse, ""));
	if (w->refuse != NULL)
		mp_nil(&out);
	else
		put_answer(&out, sign(req.csr, 3));
	stream_write(w->in, out.p, out.len);
	wb_free(&out);
	schema_clear(&sign_request_schema, &req);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct world	*w = arg;
	size_t		 used;

	(void)s;
	if (rpc_reader_feed(&w->reader, p, n, &used) == RPC_MESSAGE) {
		answer(w);
		rpc_reader_clear(&w->reader);
	}
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct world	*w = arg;

	(void)why;
	stream_free(s);
	w->in = NULL;
}

static const struct stream_ops ops = { .data = on_data, .closed = on_closed };

static void
on_incoming(struct stream *s, uint8_t type, const char *why, void *arg)
{
	struct world	*w = arg;

	w->incoming = NULL;
	(void)why;
	if (s == NULL)		/* the client does not trust it */
		return;
	ck_assert_int_eq(type, RPC_TYPE_ANYBODY);
	ck_assert(stream_is_secure(s));
	stream_free(w->in);
	w->in = s;
	stream_set_ops(s, &ops, w);
}

static void
on_accept(int fd, const struct sockaddr_storage *sa, void *arg)
{
	struct world	*w = arg;

	(void)sa;
	w->incoming = incoming_new(w->ev, fd, &w->server, w->handshakes, false,
	    60000, on_incoming, w);
}

static void
on_enrolled(const char *why, void *arg)
{
	struct world	*w = arg;

	if (why != NULL)
		(void)snprintf(w->why, sizeof(w->why), "%s", why);
	else
		w->ncerts++;
	if (why != NULL || w->ncerts == w->want)
		ev_stop(w->ev);
}

static void
know_server(struct world *w, uint16_t port)
{
	struct member	 m = { .status = MEMBER_ALIVE };
	char		 text[16];

	str_set(&m.name, "s1");
	str_set(&m.addr, "127.0.0.1");
	(void)snprintf(text, sizeof(text), "%u", port);
	strmap_put(&m.tags, "role", "consul");
	strmap_put(&m.tags, "dc", "dc1");
	strmap_put(&m.tags, "port", text);
	strmap_put(&m.tags, "vsn", "2");
	strmap_put(&m.tags, "build", "1.8.7:x");
	servers_member(w->servers, &m);
	schema_clear(&member_schema, &m);
	enroll_servers(w->enroll);
}

static void
load(struct rpc_tls *t, const char *ca, const char *cert, const char *key)
{
	struct conf_tls	 c = { .verify_incoming = cert != NULL,
			    .verify_outgoing = true };
	char		 err[256];

	c.ca = read_text(ca);
	if (cert != NULL) {
		c.cert = read_text(cert);
		c.key = read_text(key);
	}
	ck_assert_msg(rpc_tls_load(t, &c, "dc1", "consul.", err,
	    sizeof(err)) == 0, "%s", err);
	schema_clear(&conf_tls_schema, &c);
}

/* Until there are so many certificates, or a failure. */
static void
world_run(struct world *w, const char *ca, int want)
{
	struct sockaddr_in	 sin = { .sin_family = AF_INET };
	socklen_t		 len = sizeof(sin);

	log_init("test");
	log_set_level(LOG_L_ERR);
	w->want = want;
	unit_clock_start();
	w->ev = ev_new();
	w->handshakes = handshakes_new(w->ev);
	sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	w->listen = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	ck_assert_int_eq(bind(w->listen, (struct sockaddr *)&sin, len), 0);
	ck_assert_int_eq(listen(w->listen, 8), 0);
	getsockname(w->listen, (struct sockaddr *)&sin, &len);
	w->acceptor = acceptor_new(w->ev, w->listen, on_accept, w);
	load(&w->server, "ca.pem", "server.pem", "server.key");
	load(&w->client, ca, NULL, NULL);
	w->dialler.ev = w->ev;
	w->dialler.tls = &w->client;
	rpc_reader_init(&w->reader);
	str_set(&w->agent.datacenter, "dc1");
	str_set(&w->agent.node_name, "web");
	str_set(&w->conf.token, "secret");
	w->servers = servers_new("dc1");
	w->enroll = enroll_new(&w->dialler, w->servers, &w->agent, &w->conf,
	    on_enrolled, w);
	/* Without a server it waits. */
	ck_assert(!unit_loop(w->ev, 20));
	know_server(w, ntohs(sin.sin_port));
	unit_await(w->ev);
}

static void
world_clear(struct world *w)
{
	enroll_free(w->enroll);
	incoming_free(w->incoming);
	stream_free(w->in);
	rpc_reader_clear(&w->reader);
	acceptor_free(w->acceptor);
	close(w->listen);
	rpc_tls_clear(&w->server);
	rpc_tls_clear(&w->client);
	servers_free(w->servers);
	schema_clear(&conf_agent_schema, &w->agent);
	schema_clear(&conf_enroll_schema, &w->conf);
	handshakes_free(w->handshakes);
	ev_free(w->ev);
}

START_TEST(gets_a_certificate_and_another_before_it_ends)
{
	struct world	 w = { 0 };
	struct conf_tls	 first = { 0 }, second = { 0 };

	world_run(&w, "ca.pem", 1);
	ck_assert_str_eq(w.why, "");
	first.ca = read_text("other-ca.pem");
	enroll_apply(w.enroll, &first);
	ck_assert(strstr(first.cert, "BEGIN CERTIFICATE") != NULL);
	ck_assert(strstr(strstr(first.ca, "BEGIN") + 1, "BEGIN") != NULL);
	ck_assert(first.verify_name);
	w.want = 2;
	unit_await(w.ev);
	ck_assert_str_eq(w.why, "");
	enroll_apply(w.enroll, &second);
	ck_assert_str_ne(first.cert, second.cert);
	ck_assert_str_ne(first.key, second.key);
	schema_clear(&conf_tls_schema, &first);
	schema_clear(&conf_tls_schema, &second);
	world_clear(&w);
}
END_TEST

START_TEST(says_why_there_is_none_and_tries_again)
{
	struct world	 w = { .refuse = "Permission denied" };
	struct conf_tls	 t = { 0 };

	world_run(&w, "ca.pem", 1);
	ck_assert_str_eq(w.why, "cannot get a certificate from server s1: Permission "
	    "denied");
	enroll_apply(w.enroll, &t);
	ck_assert(t.cert == NULL && t.ca == NULL);
	w.refuse = NULL;
	unit_await(w.ev);
	ck_assert_int_eq(w.ncerts, 1);
	/* A reload does not wait until it is time. */
	w.want = 2;
	enroll_again(w.enroll);
	unit_await(w.ev);
	ck_assert_int_eq(w.ncerts, 2);
	world_clear(&w);
}
END_TEST

START_TEST(tells_no_token_to_a_server_that_the_ca_does_not_vouch_for)
{
	struct world	 w = { .refuse = "asked" };

	world_run(&w, "other-ca.pem", 1);
	ck_assert_msg(strstr(w.why, "certificate verification failed") != NULL,
	    "%s", w.why);
	world_clear(&w);
}
END_TEST

int
main(void)
{
	TCase	*t = unit_case("rpcd_enroll");
	int	 status;

	unit_certs_make(dir, sizeof(dir));
	tcase_add_test(t, request_names_the_agent_as_consul_does);
	tcase_add_test(t, request_escapes_a_name_that_is_no_path);
	tcase_add_test(t, request_refuses_an_address_that_is_none);
	tcase_add_test(t, answer_is_certificate_and_roots_alone);
	tcase_add_loop_test(t, answer_that_is_no_good_says_why, 0, 3);
	tcase_add_test(t, gets_a_certificate_and_another_before_it_ends);
	tcase_add_test(t, says_why_there_is_none_and_tries_again);
	tcase_add_test(t,
	    tells_no_token_to_a_server_that_the_ca_does_not_vouch_for);
	status = unit_case_run("rpcd_enroll", t);
	unit_dir_remove(dir);
	return status;
}
