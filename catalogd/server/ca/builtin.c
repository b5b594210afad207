/*
 * The built-in CA provider, whose key is in the store.  It never waits.
 */
#include "catalogd/server/ca/provider.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/pki/x509.h"

#define ERROR_OF(c)	(c)->task->error, sizeof((c)->task->error)

/* Generates a key.  Consul's data can name a kind that disco does not make. */
static char *
new_key(const struct ca_options *o)
{
	return !ca_options_can_generate(o) ? ca_key_new("ec", 256) :
	    ca_key_new(str_or(o->key_type, "ec"), (int)o->key_bits);
}

static bool
generate_root(const struct ca_context *c, const struct ca_terms *t,
    struct ca *ca)
{
	const struct ca_options	*o = c->options;
	char			*key;
	int			 rc;

	if (o->root_ns > 0 && o->root_ns < o->intermediate_ns)
		return ca_task_fail(c->task, "RootCertTTL must be at least "
		    "IntermediateCertTTL");
	if ((key = o->key != NULL ? xstrdup(o->key) : new_key(o)) == NULL)
		return ca_task_fail(c->task, "cannot generate a private key");
	rc = o->root_ns <= 0 ?
	    ca_make(t->cluster, t->serial, t->now_s, key, ca, ERROR_OF(c)) :
	    ca_make_until(t->cluster, t->serial, t->now_s,
	    t->now_s + o->root_ns / NS_PER_S, key, ca, ERROR_OF(c));
	crt_key_free(key);
	return rc == 0;
}

/* Takes the root from the options, or generates one. */
static bool
make_root(const struct ca_context *c, const struct ca_terms *t, struct ca *ca)
{
	const struct ca_options	*o = c->options;

	if (o->cert == NULL)
		return generate_root(c, t, ca);
	ca->cert = ca_certs_only(o->cert);
	ca->key = ca_key_only(o->key);
	return ca_check(ca, ERROR_OF(c)) == 0;
}

/* The root is recorded, because the task may wait for its cross-signature. */
static bool
builtin_root(const struct ca_context *c, const struct ca_terms *t,
    struct ca *ca)
{
	const struct ca_step	*cert = ca_task_find(c->task, "root");

	if (cert != NULL) {
		ca->cert = xstrdup(cert->text);
		ca->key = xstrdup(ca_task_find(c->task, "root key")->text);
		return true;
	}
	if (!make_root(c, t, ca))
		return false;
	(void)ca_task_record(c->task, "root", ca->cert);
	(void)ca_task_record(c->task, "root key", ca->key);
	return true;
}

static bool
builtin_cross_sign(const struct ca_context *c, const char *root,
    const struct ca_terms *t, char **cert)
{
	return ca_cross_sign(c->signer, root, t, cert, ERROR_OF(c)) == 0;
}

static bool
builtin_sign_leaf(const struct ca_context *c, const struct ca_request *q,
    const struct ca_terms *t, char **cert, char **issuer)
{
	*issuer = NULL;
	return ca_sign(c->signer, q, t, cert, ERROR_OF(c)) == 0;
}

static bool
builtin_sign_intermediate(const struct ca_context *c,
    const struct ca_request *q, const struct ca_terms *t, char **cert)
{
	return ca_intermediate_sign(c->signer, q, t, cert, ERROR_OF(c)) == 0;
}

static bool
builtin_request_intermediate(const struct ca_context *c, const char *cluster,
    const char *datacenter, char **key, char **csr)
{
	if (*key == NULL && (*key = new_key(c->options)) == NULL)
		return ca_task_fail(c->task, "cannot generate a private key");
	return ca_intermediate_request(cluster, datacenter, key, csr,
	    ERROR_OF(c)) == 0;
}

static bool
builtin_install_intermediate(const struct ca_context *c, const struct ca *ca)
{
	return ca_check(ca, ERROR_OF(c)) == 0;
}

const struct ca_provider builtin_provider = {
	.name = "consul",
	.read_options = ca_options_read,
	.root = builtin_root,
	.cross_sign = builtin_cross_sign,
	.sign_leaf = builtin_sign_leaf,
	.sign_intermediate = builtin_sign_intermediate,
	.request_intermediate = builtin_request_intermediate,
	.install_intermediate = builtin_install_intermediate
};
