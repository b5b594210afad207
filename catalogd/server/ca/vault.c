/*
 * The Vault CA provider.  Like Consul's, it uses two PKI secrets engines: one
 * has the root, and the other an intermediate that signs the leaves.  Every
 * certificate that Vault returns is verified before it is used.
 */
#include "catalogd/server/ca/vault.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/ca/vault_client.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/log.h"

/* Consul's role copies the names from the request.  The other one does not. */
#define ROLE		"leaf-cert"
#define NAMING_ROLE	"leaf-cert-names"
#define ROOT_LIFE_S	(87600 * 3600)
/* A certificate ends this long before its issuer, because clocks differ. */
#define MARGIN_S	10
#define NUMBER_MAX	24

/* ---- parts of requests ---- */

static int64_t
now_s(void)
{
	return ev_wall_ns() / NS_PER_S;
}

static const char *
seconds(char text[NUMBER_MAX], int64_t s)
{
	(void)snprintf(text, NUMBER_MAX, "%llds", (long long)s);
	return text;
}

/* Shortens a lifetime so that the certificate does not outlive its issuer. */
static int64_t
life_within(const char *issuer, int64_t life_s)
{
	struct ca_facts	 f;
	char		 err[64];

	if (ca_look(issuer, &f, err, sizeof(err)) == 0 &&
	    life_s > f.to_s - now_s() - MARGIN_S)
		life_s = f.to_s - now_s() - MARGIN_S;
	return life_s > 0 ? life_s : 1;
}

/* Returns the first certificate of a text, or NULL. */
static char *
first_cert(const char *text)
{
	return ca_next_cert(&text);
}

/* Takes the certificate from a response if the root has signed it. */
static bool
take_signed(const struct ca_context *c, const struct ca_step *response,
    char **cert)
{
	if (response == NULL)
		return false;
	if (!ca_has_signed(c->root, vault_text(response, "certificate")))
		return ca_task_fail(c->task, "the root at %s in Vault is not "
		    "the active root; to change to it, run \"discoctl connect "
		    "ca set-config\"", c->options->vault.root.path);
	*cert = first_cert(vault_text(response, "certificate"));
	return true;
}

/* ---- secrets engines ---- */

/* Requests an engine's certificate.  The status is 404 if it is not mounted. */
static const struct ca_step *
read_ca(const struct ca_context *c, const struct vault_mount *mount)
{
	return vault_call(c, &(struct vault_request){ .mount = mount,
	    .path = "ca/pem", .may_refuse = true });
}

/* A policy need not cover a path that does not exist, so 403 counts as well. */
static bool
ensure_mounted(const struct ca_context *c, const struct vault_mount *mount,
    int64_t life_s)
{
	const struct ca_step	*ca = read_ca(c, mount);
	char			 json[160];

	if (ca == NULL || (ca->status != 403 && ca->status != 404))
		return ca != NULL;
	(void)snprintf(json, sizeof(json), "{\"type\":\"pki\",\"description\":"
	    "\"CA of the service mesh\",\"config\":{\"max_lease_ttl\":"
	    "\"%llds\"}}", (long long)life_s);
	return vault_call(c, &(struct vault_request){ .prefix = "sys/mounts",
	    .mount = mount, .json = json }) != NULL;
}

/* Has Vault create a key.  Only a root takes the lifetime into account. */
static struct ca_step *
generate(const struct ca_context *c, const struct vault_mount *mount,
    const char *path, const char *cluster, int64_t life_s)
{
	char			 name[80], uri[128], unique[37];
	char			 bits[NUMBER_MAX], ttl[NUMBER_MAX];
	const char *const	 fields[] = {
		"common_name", name, "uri_sans", uri,
		"exclude_cn_from_sans", "true",
		"key_type", str_or(c->options->key_type, "ec"),
		"key_bits", bits, "ttl", seconds(ttl, life_s), NULL
	};

	uuid_make(unique);
	(void)snprintf(name, sizeof(name), "%.8s.vault.ca.%.8s" CA_DOMAIN_END,
	    unique, cluster);
	(void)snprintf(uri, sizeof(uri), IDENTITY_SCHEME "%.64s" CA_DOMAIN_END,
	    cluster);
	(void)snprintf(bits, sizeof(bits), "%lld",
	    (long long)c->options->key_bits);
	return vault_call(c, &(struct vault_request){ .mount = mount,
	    .path = path, .fields = fields });
}

/* ---- the root ---- */

/* Returns all certificates of a text, each with a final newline. */
static char *
all_certs(const char *text)
{
	struct wbuf	 w;
	char		*cert;

	wb_init(&w, 0);
	for (; (cert = ca_next_cert(&text)) != NULL; free(cert))
		wb_str(&w, cert);
	return wb_detach_str(&w);
}

/* A root that is itself an intermediate is followed by its issuers. */
static bool
vault_root(const struct ca_context *c, const struct ca_terms *t, struct ca *ca)
{
	const struct vault_mount	*mount = &c->options->vault.root;
	const struct ca_step		*response;
	int64_t				 life_s = c->options->root_ns > 0 ?
					    c->options->root_ns / NS_PER_S :
					    ROOT_LIFE_S;
	char				*chain;

	if (!ensure_mounted(c, mount, life_s))
		return false;
	if ((ca->cert = first_cert(read_ca(c, mount)->text)) == NULL) {
		response = generate(c, mount, "root/generate/internal",
		    t->cluster, life_s);
		if (response != NULL)
			ca->cert = all_certs(vault_text(response,
			    "certificate"));
		return response != NULL;
	}
	if ((response = vault_call(c, &(struct vault_request){ .mount = mount,
	    .path = "ca_chain", .may_refuse = true })) == NULL)
		return false;
	chain = all_certs(response->text);
	if (strncmp(chain, ca->cert, strlen(ca->cert)) == 0)
		str_set(&ca->cert, chain);
	free(chain);
	return true;
}

static bool
vault_cross_sign(const struct ca_context *c, const char *root,
    const struct ca_terms *t, char **cert)
{
	char			*first = first_cert(root);
	const char *const	 fields[] = { "certificate", first, NULL };
	bool			 ok;

	(void)t;
	ok = take_signed(c, vault_call(c, &(struct vault_request){
	    .mount = &c->options->vault.root, .path = "root/sign-self-issued",
	    .fields = fields }), cert);
	free(first);
	return ok;
}

/* ---- intermediates ---- */

/* The result can sign only leaves. */
static bool
sign_csr(const struct ca_context *c, const char *csr, int64_t life_s,
    char **cert)
{
	char			 ttl[NUMBER_MAX];
	const char *const	 fields[] = {
		"csr", csr, "use_csr_values", "true", "max_path_length", "0",
		"ttl", seconds(ttl, life_within(c->root, life_s)), NULL
	};

	return take_signed(c, vault_call(c, &(struct vault_request){
	    .mount = &c->options->vault.root, .path = "root/sign-intermediate",
	    .fields = fields }), cert);
}

static bool
vault_sign_intermediate(const struct ca_context *c, const struct ca_request *q,
    const struct ca_terms *t, char **cert)
{
	char	*csr = ca_request_text(q);
	bool	 ok = sign_csr(c, csr, t->life_s, cert);

	free(csr);
	return ok;
}

/* A role that the administrator has created need not be writable. */
static bool
write_role(const struct ca_context *c, bool naming)
{
	const char		*copies = naming ? "false" : "true";
	char			 ttl[NUMBER_MAX];
	const char *const	 fields[] = {
		"allow_any_name", "true", "allowed_uri_sans", "spiffe://*",
		"key_type", "any", "no_store", "true", "require_cn", "false",
		"use_csr_sans", copies, "use_csr_common_name", copies,
		"max_ttl", seconds(ttl, c->options->leaf_ns / NS_PER_S), NULL
	};
	struct vault_request	 q = {
		.mount = &c->options->vault.intermediate,
		.path = naming ? "roles/" NAMING_ROLE : "roles/" ROLE,
		.fields = fields, .may_refuse = true, .for_leaf = naming
	};
	const struct ca_step	*response = vault_call(c, &q);

	if (response == NULL)
		return false;
	q.may_refuse = false;
	if (response->status == 403)
		q.fields = NULL;
	return vault_call(c, &q) != NULL;
}

bool
vault_prepare(const struct ca_context *c)
{
	return ensure_mounted(c, &c->options->vault.intermediate,
	    c->options->intermediate_ns / NS_PER_S) && write_role(c, false);
}

static struct ca_step *
generate_csr(const struct ca_context *c, const char *cluster)
{
	return generate(c, &c->options->vault.intermediate,
	    "intermediate/generate/internal", cluster, 0);
}

/* Each request leaves a key in Vault, so a retry uses the same one. */
static bool
vault_request_intermediate(const struct ca_context *c, const char *cluster,
    const char *datacenter, char **key, char **csr)
{
	struct ca_step	*response;

	(void)datacenter;
	(void)key;
	if (!vault_prepare(c) || (response = generate_csr(c, cluster)) == NULL)
		return false;
	response->kept = true;
	*csr = xstrdup(vault_text(response, "csr"));
	return true;
}

/* Returns the ID of the issuer for which Vault has a key, or NULL. */
static const char *
issuer_with_key(const struct json *mapping)
{
	for (const struct json *m = mapping->child; m != NULL; m = m->next)
		if (m->key != NULL && m->type == JSON_STRING &&
		    !str_empty(m->str))
			return m->key;
	return NULL;
}

/* Since version 1.11, Vault uses a new issuer only once it is the default. */
static bool
vault_install_intermediate(const struct ca_context *c, const struct ca *ca)
{
	const char		*fields[] = { "certificate", ca->cert, NULL };
	struct vault_request	 q = {
		.mount = &c->options->vault.intermediate,
		.path = "intermediate/set-signed", .fields = fields
	};
	const struct ca_step	*response = vault_call(c, &q);
	const struct json	*mapping;

	if (response == NULL)
		return false;
	if ((mapping = vault_data(response, "mapping")) == NULL)
		return true;
	fields[0] = "default";
	if ((fields[1] = issuer_with_key(mapping)) == NULL) {
		ca_task_reset(c->task);
		return ca_task_fail(c->task, "Vault has lost the key of the "
		    "new intermediate certificate");
	}
	q.path = "config/issuers";
	return vault_call(c, &q) != NULL;
}

bool
vault_read_signer(const struct ca_context *c, char **cert)
{
	const struct ca_step	*ca;

	ca = read_ca(c, &c->options->vault.intermediate);
	*cert = ca != NULL && ca_has_signed(c->root, ca->text) ?
	    first_cert(ca->text) : NULL;
	return ca != NULL;
}

/* A renewal is useless if the root ends as soon as the certificate does. */
static bool
is_due(const struct ca_context *c, const char *cert)
{
	struct ca_facts	 f, root;
	char		 err[64];

	if (ca_look(cert, &f, err, sizeof(err)) == -1 ||
	    ca_look(c->root, &root, err, sizeof(err)) == -1)
		return true;
	return now_s() >= f.from_s + (f.to_s - f.from_s) / 2 &&
	    root.to_s - f.to_s > 2 * MARGIN_S;
}

bool
vault_ensure_signer(const struct ca_context *c, const char *cluster,
    char **cert)
{
	struct ca	 new = { 0 };
	char		*csr = NULL;
	bool		 ok;

	if (!vault_read_signer(c, cert))
		return false;
	if (*cert != NULL && !is_due(c, *cert))
		return true;
	str_set(cert, NULL);
	ok = vault_request_intermediate(c, cluster, NULL, NULL, &csr) &&
	    sign_csr(c, csr, c->options->intermediate_ns / NS_PER_S,
	    &new.cert) && vault_install_intermediate(c, &new);
	if (ok) {
		log_info("connect: Vault has a new intermediate certificate "
		    "at %s", c->options->vault.intermediate.path);
		*cert = xstrdup(new.cert);
	}
	free(csr);
	ca_clear(&new);
	return ok;
}

/* ---- leaves ---- */

/* Returns an agent's names of one kind with commas, or "" for a service. */
static char *
name_list(const struct ca_request *q, const char *loopback,
    const struct strs *others)
{
	struct wbuf	 w;

	if (q->id.role == IDENTITY_SERVICE)
		return xstrdup("");
	wb_init(&w, 0);
	wb_str(&w, loopback);
	for (size_t i = 0; i < others->n; i++)
		wb_printf(&w, ",%s", others->item[i]);
	return wb_detach_str(&w);
}

/* Only a request that is not exact needs the second role, and lists names. */
static const struct ca_step *
request_leaf(const struct ca_context *c, const struct ca_request *q,
    const struct ca_terms *t, bool exact)
{
	const struct ca_step	*response = NULL;
	char			*csr = ca_request_text(q);
	char			*uri = ca_request_uri(q, t->cluster);
	char			*dns = name_list(q, "localhost", t->dns);
	char			*ip = name_list(q, "127.0.0.1,::1", t->ip);
	char			 ttl[NUMBER_MAX];
	const char *const	 fields[] = {
		"csr", csr, "exclude_cn_from_sans", "true",
		"ttl", seconds(ttl, life_within(c->signer->cert, t->life_s)),
		exact ? NULL : "uri_sans", uri, "alt_names", dns, "ip_sans", ip,
		NULL
	};

	if (exact || write_role(c, true))
		response = vault_call(c, &(struct vault_request){
		    .mount = &c->options->vault.intermediate, .fields = fields,
		    .path = exact ? "sign/" ROLE : "sign/" NAMING_ROLE,
		    .for_leaf = true });
	free(csr);
	free(uri);
	free(dns);
	free(ip);
	return response;
}

static bool
vault_sign_leaf(const struct ca_context *c, const struct ca_request *q,
    const struct ca_terms *t, char **cert, char **issuer)
{
	bool			 exact = ca_request_is_exact(q, t);
	const struct ca_step	*response = request_leaf(c, q, t, exact);

	if (response == NULL)
		return false;
	*cert = first_cert(vault_text(response, "certificate"));
	*issuer = first_cert(vault_text(response, "issuing_ca"));
	if (!ca_has_signed(c->root, *issuer) || !ca_has_signed(*issuer, *cert))
		return ca_task_fail(c->task, "the intermediate certificate at "
		    "%s in Vault is not from the active root",
		    c->options->vault.intermediate.path);
	return ca_leaf_fits_request(*cert, q, exact ? NULL : t) ||
	    ca_task_fail(c->task, "Vault has signed another key or other names "
	    "than were requested; check its role %s",
	    exact ? ROLE : NAMING_ROLE);
}

const struct ca_provider vault_provider = {
	.name = VAULT_PROVIDER,
	.external = true,
	.read_options = ca_options_read_vault,
	.root = vault_root,
	.cross_sign = vault_cross_sign,
	.sign_leaf = vault_sign_leaf,
	.sign_intermediate = vault_sign_intermediate,
	.request_intermediate = vault_request_intermediate,
	.install_intermediate = vault_install_intermediate
};
