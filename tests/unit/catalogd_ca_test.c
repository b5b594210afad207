/*
 * The CA's signatures: what roots and leaves say, which requests it takes, and
 * that a new root is trusted by way of the old one.
 */
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/signer/ca.h"
#include "common/pki/enrollment.h"
#include "common/pki/identity.h"
#include "common/pki/x509.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_certs.h"
#include "tests/unit/common_unit.h"

#define CLUSTER	"f1979616-f962-7096-a1a2-ba7692c48296"
#define NOW	1766390400	/* 2025-12-22 08:00:00 */
#define DAY	86400

static char	 err[256];

static struct ca
root(uint64_t serial)
{
	struct ca	 ca;

	ck_assert_msg(ca_make(CLUSTER, serial, NOW, NULL, &ca, err,
	    sizeof(err)) == 0, "%s", err);
	return ca;
}

/* The certificate for a request with these names. */
static char *
leaf(const struct ca *ca, const char *names, const char *server)
{
	struct ca_terms		 t = {
		.cluster = CLUSTER, .server = server, .serial = 10,
		.now_s = NOW, .life_s = 3 * DAY
	};
	struct ca_request	 r;
	char			*csr = certs_request(names), *cert;

	ck_assert_msg(ca_request_read(csr, &r, err, sizeof(err)) == 0, "%s",
	    err);
	ck_assert_msg(ca_sign(ca, &r, &t, &cert, err, sizeof(err)) == 0, "%s",
	    err);
	ca_request_clear(&r);
	free(csr);
	return cert;
}

/* All that openssl x509 -text says of it. */
static char *
shown(const char *pem)
{
	X509	*x = crt_read(pem);
	BIO	*b = crt_bio();

	ck_assert(x != NULL);
	X509_print_ex(b, x, XN_FLAG_ONELINE, 0);
	X509_free(x);
	return crt_text(b);
}

static void
says(const char *text, const char *what)
{
	ck_assert_msg(strstr(text, what) != NULL, "no \"%s\" in:\n%s", what,
	    text);
}

START_TEST(root_is_that_of_consul)
{
	struct ca	 ca = root(8);
	struct ca_facts	 f;
	char		*text = shown(ca.cert);

	says(text, "Serial Number: 8 ");
	says(text, "Subject: CN = pri-");
	says(text, ".consul.ca.f1979616.consul\n");
	says(text, "Not After : Dec 22 08:00:00 2035 GMT");
	says(text, "Digital Signature, Certificate Sign, CRL Sign");
	says(text, "CA:TRUE");
	says(text, "URI:spiffe://" CLUSTER ".consul\n");
	says(text, "X509v3 Authority Key Identifier");
	says(ca.key, "-----BEGIN EC PRIVATE KEY-----\n");
	ck_assert_int_eq(ca_look(ca.cert, &f, err, sizeof(err)), 0);
	ck_assert_uint_eq(strlen(f.id), 59);
	ck_assert_uint_eq(strlen(f.key_id), 95);
	ck_assert_uint_eq(f.serial, 8);
	ck_assert_str_eq(f.serial_hex, "08");
	ck_assert_int_eq(f.from_s, CA_BACKDATE_S);
	ck_assert_str_eq(f.key_type, "ec");
	ck_assert_int_eq(f.key_bits, 256);
	ck_assert(f.is_ca);
	free(text);
	ca_clear(&ca);
}
END_TEST

START_TEST(root_has_the_key_that_is_given)
{
	struct ca	 a = root(1), b;

	ck_assert_int_eq(ca_make(CLUSTER, 2, NOW, a.key, &b, err, sizeof(err)),
	    0);
	ck_assert_str_eq(a.key, b.key);
	ca_clear(&b);
	b.cert = xstrdup(a.cert);
	ca_clear(&a);
	a = root(3);
	b.key = xstrdup(a.key);
	ck_assert_int_eq(ca_check(&b, err, sizeof(err)), -1);
	ck_assert_str_eq(err, "the CA key does not match the CA certificate");
	ca_clear(&b);
	ca_clear(&a);
	ck_assert_int_eq(ca_make(CLUSTER, 2, NOW, "x", &b, err, sizeof(err)),
	    -1);
}
END_TEST

START_TEST(marks_name_the_certificates_of_a_text)
{
	char		*both, *marks, want[2 * CRT_MARK_LEN];
	struct ca	 a = root(7), b = root(8);
	struct ca_facts	 f;

	xasprintf(&both, "%s%s%s", a.cert, a.key, b.cert);
	marks = crt_marks(both);
	ck_assert_uint_eq(strlen(marks), 2 * CRT_MARK_LEN + 1);
	/* "f2:8b:1c:04:..." */
	ck_assert_int_eq(ca_look(b.cert, &f, err, sizeof(err)), 0);
	(void)snprintf(want, sizeof(want), ".%.2s%.2s%.2s%.2s", f.id, f.id + 3,
	    f.id + 6, f.id + 9);
	ck_assert_str_eq(marks + CRT_MARK_LEN, want);
	free(marks);
	marks = crt_marks("none");
	ck_assert_str_eq(marks, "");
	free(marks);
	free(both);
	ca_clear(&a);
	ca_clear(&b);
}
END_TEST

START_TEST(agent_gets_only_the_names_of_its_identity)
{
	struct ca	 ca = root(8);
	char		*cert = leaf(&ca, "URI:spiffe://dummy.trustdomain/"
			    "agent/client/dc/dc1/id/My_Node.2,DNS:localhost,"
			    "IP:10.1.1.1,DNS:a.example,email:a@b", NULL);
	char		*text = shown(cert);

	says(text, "Serial Number: 10 ");
	says(text, "Subject: CN = mynode2.agnt.f1979616.consul\n");
	says(text, "Not Before: Dec 22 06:00:00 2025 GMT");
	says(text, "Not After : Dec 25 06:00:00 2025 GMT");
	says(text, "Digital Signature, Key Encipherment, Data Encipherment, "
	    "Key Agreement");
	says(text, "TLS Web Client Authentication, TLS Web Server "
	    "Authentication");
	says(text, "CA:FALSE");
	says(text, "DNS:localhost, IP Address:127.0.0.1, "
	    "IP Address:0:0:0:0:0:0:0:1, "
	    "URI:spiffe://" CLUSTER ".consul/agent/client/dc/dc1/id/"
	    "My_Node.2\n");
	ck_assert(certs_trusted(cert, ca.cert, NULL, NOW));
	ck_assert(!certs_trusted(cert, ca.cert, NULL, NOW + 3 * DAY));
	free(text);
	free(cert);
	ca_clear(&ca);
}
END_TEST

START_TEST(server_gets_one_name_more)
{
	struct ca	 ca = root(8);
	char		*cert = leaf(&ca, "URI:spiffe://x/agent/client/dc/dc1/"
			    "id/n1", "server.dc1.consul");
	X509		*x = crt_read(cert);

	ck_assert_int_eq(X509_check_host(x, "server.dc1.consul", 0, 0, NULL),
	    1);
	X509_free(x);
	free(cert);
	ca_clear(&ca);
}
END_TEST

static void
refused(const char *names, const char *why)
{
	struct ca_request	 r;
	char			*csr = certs_request(names);

	ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), -1);
	ck_assert_msg(strstr(err, why) != NULL, "%s: %s", names, err);
	ck_assert(r.csr == NULL && r.id.name == NULL && r.dns.n == 0);
	free(csr);
}

START_TEST(requests_that_are_refused)
{
	struct ca_request	 r;
	char			*csr, *p;

	refused(NULL, "the CSR has no URI");
	refused("DNS:a", "the CSR has no URI");
	refused("URI:http://x/y", "must have 'spiffe' scheme");
	refused("URI:spiffe://x", "not in the expected format");
	refused("URI:spiffe://x/ns/other/dc/dc1/svc/web", "expected format");
	refused("URI:spiffe://x/ns/default/dc/dc1/svc/a?b", "expected format");
	refused("URI:spiffe://x/ns/default/dc/dc1/svc/a#b", "expected format");
	refused("URI:spiffe://x/agent/client/dc/dc1/id/", "expected format");
	refused("URI:spiffe://x/agent/client/dc/dc1/id/a/b", "expected format");
	refused("URI:spiffe://x/agent/client/dc/dc1/id/a%00b", "format");
	refused("URI:spiffe://x/agent/client/dc/dc1/id/a%4", "format");
	refused("URI:spiffe://x/agent/client/dc/d/id/a,URI:spiffe://x",
	    "more than one URI");
	refused("URI:spiffe://x/agent/client/dc/d/id/a,DNS:a b", "characters");
	ck_assert_int_eq(ca_request_read("", &r, err, sizeof(err)), -1);
	ck_assert_str_eq(err, "no PEM-encoded data found");

	/* A signature by another key fails every time, after a valid one too. */
	csr = certs_request("URI:spiffe://x/agent/client/dc/dc1/id/a");
	ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
	ca_request_clear(&r);
	p = strstr(csr, "\n-----END") - 12;
	*p = *p == 'A' ? 'B' : 'A';
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), -1);
	free(csr);
}
END_TEST

START_TEST(request_says_whose_it_is)
{
	struct ca_request	 r;
	char			*csr = certs_request("URI:spiffe://" CLUSTER
				    ".consul/ns/default/dc/dc1/svc/"
				    "a%2Fb%C3%A4");

	ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
	ck_assert_int_eq(r.id.role, IDENTITY_SERVICE);
	ck_assert_str_eq(r.id.name, "a/b\xc3\xa4");
	ck_assert_str_eq(r.id.datacenter, "dc1");
	ck_assert_str_eq(r.id.trust_domain, CLUSTER ".consul");
	ca_request_clear(&r);
	free(csr);
}
END_TEST

#define OF_AGENT	"URI:spiffe://x/agent/client/dc/dc1/id/n1,"
#define OF_SERVICE	"URI:spiffe://x/ns/default/dc/dc1/svc/web,"

START_TEST(reserved_names_are_refused)
{
	static const struct { const char *names; bool refused; } t[] = {
		{ OF_AGENT "DNS:a.example,DNS:server.dc1.consul", true },
		{ OF_AGENT "DNS:SERVER.dc2.Consul.", true },
		{ OF_AGENT "DNS:*.dc1.consul", true },
		{ OF_AGENT "DNS:s*.dc1.consul", true },
		{ OF_AGENT "DNS:*.example.com", true },
		{ OF_AGENT "DNS:server.dc1.example", true },
		{ OF_AGENT "DNS:server.dc1.consulting", true },
		{ OF_AGENT "DNS:server.dc1.", true },
		{ OF_AGENT "DNS:server.dc1.node.consul", true },
		{ OF_AGENT "DNS:web.dc1.consul", false },
		{ OF_AGENT "DNS:server.consul", false },
		{ OF_AGENT "DNS:localhost,IP:10.0.0.3", false },
		{ OF_SERVICE "DNS:localhost", true },
		{ OF_SERVICE "IP:127.0.0.1", true },
		{ "URI:spiffe://x/ns/default/dc/dc1/svc/web", false }
	};
	struct ca_request	 r;
	char			*csr;
	size_t			 i;

	for (i = 0; i < NELEM(t); i++) {
		csr = certs_request(t[i].names);
		ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
		ck_assert_msg((ca_request_check_names(&r, err,
		    sizeof(err)) == -1) == t[i].refused, "%s", t[i].names);
		ca_request_clear(&r);
		free(csr);
	}
}
END_TEST

/* Returns an unsigned certificate with names that the CA would not sign. */
static X509 *
with_names(const char *names)
{
	X509		*x = X509_new();
	X509_EXTENSION	*ext;

	ext = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, names);
	ck_assert_int_eq(X509_add_ext(x, ext, -1), 1);
	X509_EXTENSION_free(ext);
	return x;
}

START_TEST(only_the_exact_name_and_role_make_a_server)
{
	static const struct { const char *names; bool member, new; } t[] = {
		{ OF_AGENT "DNS:localhost,DNS:server.dc1.consul", true, true },
		{ OF_AGENT "DNS:Server.DC1.Consul", true, true },
		{ OF_AGENT "DNS:server.dc1.example", false, true },
		{ OF_AGENT "DNS:server.dc1.consul.example", false, true },
		{ OF_AGENT "DNS:server.dc2.consul", false, false },
		{ OF_AGENT "DNS:*.dc1.consul", false, false },
		{ OF_AGENT "DNS:localhost", false, false },
		{ OF_SERVICE "DNS:server.dc1.consul", false, false },
		{ "URI:spiffe://x/agent/client/dc/dc2/id/n1,"
		    "DNS:server.dc2.consul", false, true },
		/* The administrator's own CA. */
		{ "DNS:server.dc2.consul,DNS:server.dc1.consul", true, true },
		{ "DNS:*.dc1.consul", true, false },
		{ "DNS:client.dc1.consul", false, false },
		{ "URI:spiffe://x/agent/client/dc/dc1/id/server", false, false }
	};
	struct identity	 id;
	X509		*x;
	size_t		 i;

	for (i = 0; i < NELEM(t); i++) {
		x = with_names(t[i].names);
		ck_assert_msg(identity_is_server(x, "server.dc1.consul") ==
		    t[i].member, "%s", t[i].names);
		identity_from_cert(x, NULL, &id);
		ck_assert_msg((id.role == IDENTITY_SERVER) == t[i].new, "%s",
		    t[i].names);
		identity_clear(&id);
		X509_free(x);
	}
}
END_TEST

START_TEST(a_datacenter_with_a_dot_has_no_servers)
{
	static const char *const names[] = {
		OF_AGENT "DNS:server.dc1.node.consul",
		"DNS:server.dc1.node.consul", "DNS:server..consul"
	};
	char	*name = identity_server_name("dc1.node", "consul");
	X509	*x;

	for (size_t i = 0; i < NELEM(names); i++) {
		x = with_names(names[i]);
		ck_assert_msg(!identity_is_server(x, name), "%s", names[i]);
		X509_free(x);
	}
	free(name);
}
END_TEST

START_TEST(new_root_is_trusted_through_the_old_one)
{
	struct ca	 old = root(8), new = root(9);
	struct ca_terms	 t = { .serial = 11, .now_s = NOW, .life_s = 7 * DAY };
	char		*cert, *cross;
	struct ca_facts	 f;

	cert = leaf(&new, "URI:spiffe://x/agent/client/dc/dc1/id/n1", NULL);
	ck_assert_int_eq(ca_cross_sign(&old, new.cert, &t, &cross, err,
	    sizeof(err)), 0);
	ck_assert(certs_trusted(cert, new.cert, NULL, NOW));
	ck_assert(!certs_trusted(cert, old.cert, NULL, NOW));
	ck_assert(certs_trusted(cert, old.cert, cross, NOW));
	ck_assert_int_eq(ca_look(cross, &f, err, sizeof(err)), 0);
	ck_assert_uint_eq(f.serial, 11);
	ck_assert_int_eq(f.to_s, NOW - 7200 + 7 * DAY);
	free(cert);
	free(cross);
	ca_clear(&old);
	ca_clear(&new);
}
END_TEST

static struct ca
intermediate(const struct ca *primary)
{
	struct ca_terms		 t = { .cluster = CLUSTER, .serial = 12,
				    .now_s = NOW, .life_s = 365 * DAY };
	struct ca_request	 r;
	struct ca		 ca = { 0 };
	char			*csr;

	ck_assert_int_eq(ca_intermediate_request(CLUSTER, "dc2", &ca.key, &csr,
	    err, sizeof(err)), 0);
	ck_assert_int_eq(ca_intermediate_read(csr, CLUSTER, &r, err,
	    sizeof(err)), 0);
	ck_assert_int_eq(ca_intermediate_sign(primary, &r, &t, &ca.cert, err,
	    sizeof(err)), 0);
	ca_request_clear(&r);
	free(csr);
	return ca;
}

START_TEST(intermediate_leads_to_its_root)
{
	struct ca	 primary = root(8), other = root(9);
	struct ca	 secondary = intermediate(&primary);
	char		*cert;

	cert = leaf(&secondary, "URI:spiffe://x/ns/default/dc/dc2/svc/a", NULL);
	ck_assert(certs_trusted(cert, primary.cert, secondary.cert, NOW));
	ck_assert(!certs_trusted(cert, primary.cert, NULL, NOW));
	ck_assert(ca_has_signed(primary.cert, secondary.cert));
	ck_assert(!ca_has_signed(other.cert, secondary.cert));
	free(cert);
	ca_clear(&secondary);
	ca_clear(&other);
	ca_clear(&primary);
}
END_TEST

START_TEST(intermediate_may_name_only_the_trust_domain)
{
	static const char *const names[] = {
		"URI:spiffe://other.consul",
		"URI:spiffe://" CLUSTER ".consul/ns/default/dc/dc1/svc/a",
		"URI:spiffe://" CLUSTER ".consul,DNS:server.dc1.consul"
	};
	struct ca_request	 r;
	char			*csr;

	for (size_t i = 0; i < NELEM(names); i++) {
		csr = certs_request(names[i]);
		ck_assert_int_eq(ca_intermediate_read(csr, CLUSTER, &r, err,
		    sizeof(err)), -1);
		says(err, "only this cluster's trust domain");
		free(csr);
	}
}
END_TEST

/*
 * Returns why a node certificate from that issuer cannot be renewed, or "".
 * The node trusts its_root, and the server has the other certificates.
 */
static const char *
renewal_error(const struct ca *issuer, const char *its_root, const char *roots,
    const char *cross_certs)
{
	struct enrollment_proof	 proof;
	struct identity		 id;
	struct ca		 node;
	X509			*x;
	EVP_PKEY		*key = crt_read_key(issuer->key);
	BIO			*b = crt_bio();
	const char		*why;
	char			*pem;

	/* ca_sign() would refuse an issuer that is not a CA. */
	node = root(13);
	x = crt_read(node.cert);
	ck_assert_int_gt(X509_sign(x, key, EVP_sha256()), 0);
	PEM_write_bio_X509(b, x);
	BIO_puts(b, issuer->cert);
	BIO_puts(b, node.key);
	pem = crt_text(b);
	ck_assert(enrollment_prove(pem, its_root, "request", &proof));
	/* A dishonest node also sends a root that has not signed its issuer. */
	free(pem);
	pem = proof.certs;
	xasprintf(&proof.certs, "%s%s", pem, str_or(its_root, ""));
	why = enrollment_verify(&proof, "request", roots, cross_certs, &id);
	identity_clear(&id);
	free(proof.certs);
	free(proof.signature.p);
	free(pem);
	X509_free(x);
	EVP_PKEY_free(key);
	ca_clear(&node);
	return str_or(why, "");
}

START_TEST(only_an_intermediate_of_a_root_vouches_for_a_node)
{
	struct ca		 primary = root(8), other = root(9);
	struct ca		 secondary = intermediate(&primary);
	struct ca		 service = { 0 };
	struct ca_terms		 t = { .cluster = CLUSTER, .serial = 14,
				    .now_s = NOW, .life_s = DAY };
	struct ca_request	 r;
	char			*csr;

	ck_assert_str_eq(renewal_error(&secondary, NULL, primary.cert, ""), "");
	says(renewal_error(&secondary, primary.cert, other.cert, ""),
	    "not from this cluster");

	/* An ordinary leaf of the root, with a key that the test knows. */
	ck_assert_int_eq(ca_intermediate_request(CLUSTER, "dc2", &service.key,
	    &csr, err, sizeof(err)), 0);
	ck_assert_int_eq(ca_intermediate_read(csr, CLUSTER, &r, err,
	    sizeof(err)), 0);
	ck_assert_int_eq(identity_from_uri(
	    "spiffe://x/ns/default/dc/dc1/svc/a", &r.id), 0);
	ck_assert_int_eq(ca_sign(&primary, &r, &t, &service.cert, err,
	    sizeof(err)), 0);
	says(renewal_error(&service, primary.cert, primary.cert, ""),
	    "not from this cluster");
	ca_request_clear(&r);
	free(csr);
	ca_clear(&service);
	ca_clear(&secondary);
	ca_clear(&other);
	ca_clear(&primary);
}
END_TEST

START_TEST(a_former_intermediate_vouches_only_in_its_datacenter)
{
	struct ca	 old = root(8), active = root(9), foreign = root(10);
	struct ca	 former = intermediate(&old);
	struct ca	 signer = intermediate(&active);
	struct ca	 stranger = intermediate(&foreign);
	struct ca_terms	 t = { .serial = 15, .now_s = NOW, .life_s = DAY };
	char		*cross, *chain;

	ck_assert_int_eq(ca_cross_sign(&old, active.cert, &t, &cross, err,
	    sizeof(err)), 0);
	xasprintf(&chain, "%s%s", signer.cert, cross);
	ck_assert_str_eq(renewal_error(&former, old.cert, active.cert, chain),
	    "");
	/* The primary has no intermediate of that name. */
	says(renewal_error(&former, old.cert, active.cert, cross), "not from");
	says(renewal_error(&stranger, foreign.cert, active.cert, chain),
	    "not from");
	says(renewal_error(&stranger, old.cert, active.cert, chain),
	    "not from");
	free(chain);
	free(cross);
	ca_clear(&stranger);
	ca_clear(&signer);
	ca_clear(&former);
	ca_clear(&foreign);
	ca_clear(&active);
	ca_clear(&old);
}
END_TEST

START_TEST(a_copying_signer_gets_only_plain_requests)
{
	static const struct { const char *names; bool plain; } t[] = {
		{ "URI:spiffe://x/ns/default/dc/dc1/svc/web", true },
		{ OF_AGENT "DNS:localhost,IP:127.0.0.1", true },
		{ OF_AGENT "DNS:other.example", false },
		{ OF_AGENT "IP:10.0.0.3", false },
		{ OF_AGENT "email:root@example.com", false }
	};
	struct strs		 none = { 0 };
	struct ca_terms		 terms = { .dns = &none, .ip = &none };
	struct ca_request	 r;
	char			*csr;

	for (size_t i = 0; i < NELEM(t); i++) {
		csr = certs_request(t[i].names);
		ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
		ck_assert_msg(ca_request_is_exact(&r, &terms) == t[i].plain,
		    "%s", t[i].names);
		ca_request_clear(&r);
		free(csr);
	}
}
END_TEST

START_TEST(a_copying_signer_gets_no_chosen_common_name)
{
	static const struct { const char *name, *end; bool plain; } t[] = {
		{ "web-1", ".svc.default", true },
		{ "web-1", ".svc.default.2ec18261.consul", true },
		{ "web-1", ".agnt.11111111.consul", true },
		{ "web-1", ".agnt.dummy.tr.consul", true },
		{ "db", ".svc.default", false },
		{ "localhost", "", false },
		{ "web-1", "", false },
		{ "web-1", ".example.com", false },
		{ "web-1", ".node.consul", false },
		{ "web-1", ".agnt.node.dc1.consul", false },
		{ "server", ".dc1.consul", false },
		{ "", "*.svc.default", false }
	};
	static const char	 uri[] = "spiffe://x/ns/default/dc/d/svc/web-1";
	GENERAL_NAMES		*names = GENERAL_NAMES_new();
	struct strs		 none = { 0 };
	struct ca_terms		 terms = { .dns = &none, .ip = &none };
	struct ca_request	 r;
	char			*key, *csr;

	ck_assert(crt_push_name(names, GEN_URI, uri, strlen(uri)));
	for (size_t i = 0; i < NELEM(t); i++) {
		ck_assert(crt_request(t[i].name, t[i].end, names, &key, &csr));
		ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
		ck_assert_msg(ca_request_is_exact(&r, &terms) == t[i].plain,
		    "%s%s", t[i].name, t[i].end);
		ca_request_clear(&r);
		crt_key_free(key);
		free(csr);
	}
	GENERAL_NAMES_free(names);
}
END_TEST

START_TEST(a_leaf_fits_only_its_own_request)
{
	struct ca_terms		 t = {
		.cluster = CLUSTER, .serial = 10, .now_s = NOW, .life_s = DAY
	};
	struct ca		 ca = root(8);
	struct ca_request	 r;
	char			*cert, *csr = certs_request("URI:spiffe://"
				    CLUSTER ".consul/ns/default/dc/dc1/svc/a");

	ck_assert_int_eq(ca_request_read(csr, &r, err, sizeof(err)), 0);
	ck_assert_int_eq(ca_sign(&ca, &r, &t, &cert, err, sizeof(err)), 0);
	ck_assert(ca_leaf_fits_request(cert, &r, NULL));
	ck_assert(!ca_leaf_fits_request(ca.cert, &r, NULL));
	free(cert);
	t.cluster = "other";
	ck_assert_int_eq(ca_sign(&ca, &r, &t, &cert, err, sizeof(err)), 0);
	ck_assert(!ca_leaf_fits_request(cert, &r, NULL));
	ck_assert(ca_leaf_fits_request(cert, &r, &t));
	free(cert);
	free(csr);
	ca_request_clear(&r);
	ca_clear(&ca);
}
END_TEST

UNIT_MAIN("catalogd_ca", root_is_that_of_consul, root_has_the_key_that_is_given,
    a_copying_signer_gets_only_plain_requests, a_leaf_fits_only_its_own_request,
    a_copying_signer_gets_no_chosen_common_name,
    a_datacenter_with_a_dot_has_no_servers,
    agent_gets_only_the_names_of_its_identity, server_gets_one_name_more,
    requests_that_are_refused, request_says_whose_it_is,
    marks_name_the_certificates_of_a_text, reserved_names_are_refused,
    only_the_exact_name_and_role_make_a_server,
    new_root_is_trusted_through_the_old_one, intermediate_leads_to_its_root,
    intermediate_may_name_only_the_trust_domain,
    only_an_intermediate_of_a_root_vouches_for_a_node,
    a_former_intermediate_vouches_only_in_its_datacenter)
