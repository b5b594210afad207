/*
 * The first configuration of the mesh's CA.  See ca_settings.h.
 *
 * Like Consul, discod does not check the names and types of Vault's settings.
 * It passes them on under the names that the API uses.
 */
#include "discod/config/ca_settings.h"

#include <sys/stat.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/vault_host.h"
#include "common/pki/pem.h"
#include "common/schema/walk.h"
#include "discod/config/secrets.h"

#define PREFIX	"connect.ca_config."
#define HOUR_NS	(3600 * NS_PER_S)
#define INTERMEDIATE_TTL "8760h"
#define DEFAULT_BITS 256
#define RSA_BITS 2048

static const char *const vault_names[] = {
	"Address", "AuthMethod", "CAFile", "CAPath", "CertFile",
	"IntermediateCertTTL", "IntermediatePKINamespace",
	"IntermediatePKIPath", "KeyFile", "Namespace", "PrivateKeyBits",
	"PrivateKeyType", "RootPKINamespace", "RootPKIPath", "TLSServerName",
	"TLSSkipVerify", "Token"
};

void
ca_settings_collect(struct values *v, const char *path, const struct json *n)
{
	struct jw	*jw;

	if (strncasecmp(path, PREFIX, strlen(PREFIX)) != 0)
		return;
	for (size_t i = 0; i < NELEM(vault_names); i++) {
		if (!vault_name_equal(path + strlen(PREFIX), vault_names[i]))
			continue;
		jw = jw_new(false);
		jw_arr(jw);
		jw_tree(jw, n);
		jw_end_arr(jw);
		strmap_put(&v->vault, vault_names[i], jw_text(jw, NULL));
		jw_free(jw);
	}
}

void
ca_settings_check_name(const char *path, const char *where,
    struct strs *warnings)
{
	if (strncasecmp(path, PREFIX, strlen(PREFIX)) != 0)
		return;
	for (enum key key = 0; key < KEY_MAX; key++)
		if (vault_name_equal(path, config_keys[key].path))
			warning(warnings, where, "%s is ignored; write it as %s",
			    path, config_keys[key].path);
}

static const char *
provider_of(const struct values *v)
{
	return str_or(v_str(v, KEY_CA_PROVIDER), "consul");
}

bool
ca_settings_supported(const struct values *v)
{
	return strcmp(provider_of(v), "consul") == 0 ||
	    strcmp(provider_of(v), VAULT_PROVIDER) == 0;
}

/* ---- the Config map ---- */

struct members {
	struct wbuf	 w;
	size_t		 n;
};

/* Begins a member, and returns the buffer for its value. */
static struct wbuf *
put_name(struct members *m, const char *name)
{
	m->n++;
	mp_str(&m->w, name);
	return &m->w;
}

static void
put_duration(struct members *m, const char *name, int64_t ns)
{
	char	 text[64];

	if (ns % HOUR_NS == 0)
		(void)snprintf(text, sizeof(text), "%lldh",
		    (long long)(ns / HOUR_NS));
	else
		(void)dur_format(ns, text, sizeof(text));
	mp_str(put_name(m, name), text);
}

static void
put_vault(struct members *m, const struct strmap *settings)
{
	struct json	*list;
	const char	*text;
	char		 err[128];

	for (size_t i = 0; i < settings->n; i++) {
		text = settings->item[i].val;
		list = json_parse(text, strlen(text), err, sizeof(err));
		if (list != NULL && list->child != NULL)
			any_from_json(list->child,
			    put_name(m, settings->item[i].key));
		json_free(list);
	}
}

/* Returns true if the setting has a value other than this one. */
static bool
differs(const struct values *v, const char *name, const char *usual)
{
	const char	*text = strmap_get(&v->vault, name), *given;
	struct json	*list;
	char		 err[128];
	int64_t		 a, b;
	bool		 same;

	if (text == NULL ||
	    (list = json_parse(text, strlen(text), err, sizeof(err))) == NULL)
		return false;
	given = list->child != NULL ? list->child->str : NULL;
	same = str_empty(given) || strcmp(given, usual) == 0 ||
	    (dur_parse(given, &a) == 0 && dur_parse(usual, &b) == 0 && a == b);
	json_free(list);
	return !same;
}

/* Returns the bits of the built-in CA's key, or 0 if it cannot make it. */
static unsigned
key_bits(const struct values *v)
{
	if (differs(v, "PrivateKeyType", "ec"))
		return differs(v, "PrivateKeyType", "rsa") ||
		    differs(v, "PrivateKeyBits", "2048") ? 0 : RSA_BITS;
	return !differs(v, "PrivateKeyBits", "256") ? DEFAULT_BITS :
	    !differs(v, "PrivateKeyBits", "384") ? 384 :
	    !differs(v, "PrivateKeyBits", "521") ? 521 : 0;
}

static void
put_key_type(struct members *m, unsigned bits)
{
	if (bits == 0 || bits == DEFAULT_BITS)
		return;
	mp_uint(put_name(m, "PrivateKeyBits"), bits);
	mp_str(put_name(m, "PrivateKeyType"), bits == RSA_BITS ? "rsa" : "ec");
}

/* Returns the map, which the caller frees. */
static struct bytes
build_map(const struct values *v, bool vault)
{
	struct members	 m = { .n = 0 };
	struct wbuf	 map;

	wb_init(&m.w, 0);
	if (!vault || strmap_get(&v->vault, "IntermediateCertTTL") == NULL)
		mp_str(put_name(&m, "IntermediateCertTTL"), INTERMEDIATE_TTL);
	put_duration(&m, "LeafCertTTL", v_num(v, KEY_CA_LEAF_TTL));
	put_duration(&m, "RootCertTTL", v_num(v, KEY_CA_ROOT_TTL));
	mp_str(put_name(&m, "RotationPeriod"), "2160h");
	if (vault)
		put_vault(&m, &v->vault);
	if (!vault && v_str(v, KEY_CA_KEY) != NULL)
		mp_str(put_name(&m, "PrivateKey"), v_str(v, KEY_CA_KEY));
	else if (!vault)
		put_key_type(&m, key_bits(v));
	if (!vault && v_str(v, KEY_CA_CERT) != NULL)
		mp_str(put_name(&m, "RootCert"), v_str(v, KEY_CA_CERT));
	if (v_set(v, KEY_CA_RATE))
		mp_uint(put_name(&m, "CSRMaxPerSecond"),
		    (uint64_t)v_num(v, KEY_CA_RATE));
	wb_init(&map, 0);
	mp_map(&map, m.n);
	wb_bytes(&map, m.w.p, m.w.len);
	explicit_bzero(m.w.p, m.w.len);
	wb_free(&m.w);
	return (struct bytes){ map.p, map.len, true };
}

/* ---- Vault ---- */

/* Returns the contents, or NULL and the reason. */
static char *
read_text(enum vault_file which, const char *path, char *why, size_t size)
{
	const char	*reason = "";
	char		*text;

	if (which == VAULT_CA_PATH)
		return pem_read_dir(path, why, size);
	if (which < VAULT_ROLE_ID_FILE)
		return pem_read(path, why, size);
	if ((text = secret_read(path, &reason)) == NULL)
		(void)snprintf(why, size, "%s: %s", path, reason);
	return text;
}

/* A failure leaves the earlier contents.  warnings may be NULL. */
static void
read_file(enum vault_file which, const char *name, const char *cwd,
    struct conf_ca *ca, struct strs *warnings)
{
	char	 why[PATH_MAX + 128], *path = path_absolute(cwd, name);
	char	*text = read_text(which, path, why, sizeof(why));

	if (text != NULL && strlen(text) <= VAULT_FILE_MAX)
		strmap_put(&ca->files, name, text);
	else if (text != NULL && warnings != NULL)
		warning(warnings, NULL, "connect.ca_config: %s has more than "
		    "1 MiB of certificates", path);
	else if (warnings != NULL)
		warning(warnings, NULL, "connect.ca_config: %s; this server "
		    "cannot use Vault without that file", why);
	if (text != NULL)
		explicit_bzero(text, strlen(text));
	free(text);
	free(path);
}

/* Opening a FIFO would block until a process writes to it. */
static void
read_if_present(enum vault_file which, const char *name, struct conf_ca *ca)
{
	struct stat	 st;

	if (name != NULL && stat(name, &st) == 0 &&
	    (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)))
		read_file(which, name, ".", ca, NULL);
}

static void
read_options(const struct values *v, struct vault_options *o)
{
	struct bytes	 map = build_map(v, true);

	vault_options_read(&map, o);
	explicit_bzero(map.p, map.n);
	free(map.p);
}

void
ca_settings_reread(struct config *c)
{
	struct conf_ca		*ca = &c->catalog.ca;
	struct vault_options	 o;

	if (!ca->enabled)
		return;
	read_options(c->values, &o);
	for (enum vault_file i = 0; i < VAULT_FILES; i++) {
		read_if_present(i, o.file[i], ca);
		read_if_present(i, vault_host_variable_path(ca, i), ca);
	}
	vault_options_clear(&o);
}

/* The files are read for any provider, because the API can change that. */
static void
check_vault(const struct values *v, bool selected, const char *cwd,
    struct config *c)
{
	struct conf_ca		*ca = &c->catalog.ca;
	struct vault_options	 o;
	const char		*where = v_where(v, KEY_CA_PROVIDER);
	char			 err[256] = VAULT_BAD_ADDRESS;

	read_options(v, &o);
	for (enum vault_file i = 0; i < VAULT_FILES; i++) {
		if (o.file[i] != NULL)
			read_file(i, o.file[i], cwd, ca, &c->warnings);
		read_if_present(i, vault_host_variable_path(ca, i), ca);
	}
	if (selected && c->secured)
		warning(&c->warnings, where, "connect.ca_provider: "
		    VAULT_NOT_SECURE);
	else if (selected && (vault_options_check(&o, err, sizeof(err)) == -1 ||
	    !vault_host_has_address(ca, &o)))
		warning(&c->warnings, where, "connect.ca_config: no CA can be "
		    "created: %s", err);
	vault_options_clear(&o);
}

/* ---- the built-in provider ---- */

/* Warns of the settings that the built-in CA does not apply. */
static void
check_builtin(const struct values *v, bool secured, struct strs *warnings)
{
	bool	 generates = v_str(v, KEY_CA_KEY) == NULL;

	if (generates && key_bits(v) == 0)
		warning(warnings, NULL, PREFIX "private_key_type and "
		    "private_key_bits have no effect, because the built-in CA "
		    "generates only P-256, P-384, P-521 and RSA-2048 keys; "
		    "supply any other key as private_key");
	else if (generates && secured && key_bits(v) != DEFAULT_BITS)
		warning(warnings, NULL, PREFIX "private_key_type and "
		    "private_key_bits do not apply to the first root of a "
		    "secure cluster; replace it with \"discoctl tls rotate\"");
	if (differs(v, "IntermediateCertTTL", INTERMEDIATE_TTL))
		warning(warnings, NULL, PREFIX "intermediate_cert_ttl has no "
		    "effect on the built-in CA; set IntermediateCertTTL with "
		    "\"discoctl connect ca set-config\"");
}

void
ca_settings_build(const struct values *v, const struct config_env *env,
    struct config *c)
{
	struct conf_ca	*ca = &c->catalog.ca;
	const char	*cluster = v_str(v, KEY_CA_CLUSTER);
	bool		 vault = strcmp(provider_of(v), VAULT_PROVIDER) == 0;

	ca->enabled = v_bool(v, KEY_SERVER) && tls_connect_enabled(v) &&
	    ca_settings_supported(v);
	if (!ca->enabled)
		return;
	strs_copy(&ca->allow_dns, &v->v[KEY_AUTO_ENCRYPT_ALLOW_DNS].list);
	strs_copy(&ca->allow_ip, &v->v[KEY_AUTO_ENCRYPT_ALLOW_IP].list);
	if (cluster != NULL && uuid_valid(cluster))
		ca->cluster = xstrdup(cluster);
	ca->provider = xstrdup(provider_of(v));
	ca->config = build_map(v, vault);
	vault_host_set_variables(ca, env->variables);
	if (env->reuse & REUSE_FILES)
		strmap_copy(&ca->files, &env->running->catalog.ca.files);
	check_vault(v, vault, env->cwd, c);
	if (!vault)
		check_builtin(v, c->secured, &c->warnings);
}
