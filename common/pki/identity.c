/*
 * SPIFFE IDs, server names, and the identity in a certificate.  See identity.h.
 */
#include <ctype.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/pki/identity.h"

#define SERVER_PREFIX	"server."

/* The path of a SPIFFE ID is: prefix, datacenter, separator, name. */
static const struct id_format {
	const char		*prefix, *separator;
	enum identity_role	 role;
} agent_format = { "/agent/client/dc/", "/id/", IDENTITY_CLIENT },
    service_format = { "/ns/default/dc/", "/svc/", IDENTITY_SERVICE };

void
identity_clear(struct identity *id)
{
	free(id->name);
	free(id->datacenter);
	free(id->trust_domain);
	memset(id, 0, sizeof(*id));
}

/* ---- SPIFFE IDs ---- */

/*
 * Returns a decoded copy of a path segment, or NULL if it is invalid.  A query
 * or a fragment is invalid, because Consul's CA signs "web?x" as "web", and
 * that name would escape the intentions of web.
 */
static char *
unescape(const char *segment, size_t len)
{
	char *out = xcalloc(1, len + 1), *to = out;
	uint8_t c;
	size_t i;

	for (i = 0; i < len && strchr("/?#", segment[i]) == NULL; i++) {
		c = (uint8_t)segment[i];
		if (c == '%') {
			if (len - i < 3 ||
			    hex_decode(segment + i + 1, 2, &c) == -1)
				break;
			i += 2;
		}
		if (c == '\0')
			break;
		*to++ = (char)c;
	}
	if (i == len && len > 0)
		return out;
	free(out);
	return NULL;
}

static bool
parse_path(const struct id_format *format, const char *path,
    struct identity *id)
{
	const char *end;

	if (strncmp(path, format->prefix, strlen(format->prefix)) != 0)
		return false;
	path += strlen(format->prefix);
	if ((end = strstr(path, format->separator)) == NULL)
		return false;
	id->role = format->role;
	id->datacenter = unescape(path, (size_t)(end - path));
	end += strlen(format->separator);
	id->name = unescape(end, strlen(end));
	if (id->datacenter != NULL && id->name != NULL)
		return true;
	identity_clear(id);
	return false;
}

int
identity_from_uri(const char *uri, struct identity *id)
{
	const char *path;

	memset(id, 0, sizeof(*id));
	if (strncmp(uri, IDENTITY_SCHEME, strlen(IDENTITY_SCHEME)) != 0)
		return -1;
	uri += strlen(IDENTITY_SCHEME);
	path = strchr(uri, '/');
	if (path == NULL || (!parse_path(&agent_format, path, id) &&
	    !parse_path(&service_format, path, id)))
		return -1;
	id->trust_domain = xstrndup(uri, (size_t)(path - uri));
	return 0;
}

char *
identity_uri(const struct identity *id, const char *trust_domain)
{
	const struct id_format *format = id->role == IDENTITY_SERVICE ?
	    &service_format : &agent_format;
	struct wbuf w;

	wb_init(&w, 0);
	wb_printf(&w, IDENTITY_SCHEME "%s%s", trust_domain, format->prefix);
	wb_escaped(&w, id->datacenter, "");
	wb_str(&w, format->separator);
	wb_escaped(&w, id->name, "");
	return wb_detach_str(&w);
}

/* ---- server names ---- */

/* Returns the length of a DNS name without its trailing dot. */
static size_t
name_length(const char *name)
{
	size_t n = strlen(name);

	return n > 0 && name[n - 1] == '.' ? n - 1 : n;
}

bool
identity_is_datacenter(const char *name)
{
	if (str_empty(name))
		return false;
	for (; *name != '\0'; name++)
		if (!isalnum((unsigned char)*name) && *name != '-' &&
		    *name != '_')
			return false;
	return true;
}

char *
identity_server_name(const char *datacenter, const char *domain)
{
	char *name;

	domain = str_or(domain, "consul");
	/* A dot would move a part of the datacenter into the domain. */
	if (!identity_is_datacenter(datacenter))
		datacenter = "";
	xasprintf(&name, SERVER_PREFIX "%s.%.*s", datacenter,
	    (int)name_length(domain), domain);
	return name;
}

bool
identity_is_server_name(const char *name, const char *domain)
{
	const char *rest;
	size_t n;

	if (strncasecmp(name, SERVER_PREFIX, strlen(SERVER_PREFIX)) != 0)
		return false;
	rest = strchr(name + strlen(SERVER_PREFIX), '.');
	if (rest == NULL)
		return false;
	if (domain == NULL)
		return true;
	n = name_length(++rest);
	return n == name_length(domain) && strncasecmp(rest, domain, n) == 0;
}

/* Returns a copy of the datacenter in a server name. */
static char *
server_datacenter(const char *server_name)
{
	const char *label = server_name + strlen(SERVER_PREFIX);

	return xstrndup(label, strcspn(label, "."));
}

/* ---- certificates ---- */

/*
 * Returns a copy of name i, or NULL if it is of another type or contains a NUL
 * byte.  The caller frees it.
 */
static char *
name_at(const GENERAL_NAMES *names, int i, int type)
{
	const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
	const unsigned char *text;
	size_t n;

	if (name->type != type)
		return NULL;
	text = ASN1_STRING_get0_data(name->d.ia5);
	n = (size_t)ASN1_STRING_length(name->d.ia5);
	if (n == 0 || memchr(text, '\0', n) != NULL)
		return NULL;
	return xmemdup_str(text, n);
}

/* Makes the identity a server's if the name is that of its own datacenter. */
static void
apply_dns_name(const char *name, const char *domain, struct identity *id)
{
	char *datacenter;

	if (id->role == IDENTITY_SERVICE || id->role == IDENTITY_SERVER ||
	    !identity_is_server_name(name, domain))
		return;
	datacenter = server_datacenter(name);
	if (id->datacenter == NULL)
		id->datacenter = xstrdup(datacenter);
	if (strcasecmp(id->datacenter, datacenter) == 0)
		id->role = IDENTITY_SERVER;
	free(datacenter);
}

void
identity_from_cert(const X509 *cert, const char *domain, struct identity *id)
{
	GENERAL_NAMES *names;
	char *name;
	int count;

	memset(id, 0, sizeof(*id));
	names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	count = sk_GENERAL_NAME_num(names);
	for (int i = 0; id->role == IDENTITY_NONE && i < count; i++) {
		if ((name = name_at(names, i, GEN_URI)) != NULL)
			(void)identity_from_uri(name, id);
		free(name);
	}
	for (int i = 0; i < count; i++) {
		if ((name = name_at(names, i, GEN_DNS)) != NULL)
			apply_dns_name(name, domain, id);
		free(name);
	}
	GENERAL_NAMES_free(names);
}

bool
identity_is_server(X509 *cert, const char *server_name)
{
	struct identity id;
	char *datacenter;
	bool matches;

	if (!identity_is_server_name(server_name, NULL))
		return false;
	datacenter = server_datacenter(server_name);
	identity_from_cert(cert, server_name + strlen(SERVER_PREFIX) +
	    strlen(datacenter) + 1, &id);
	if (!identity_is_datacenter(datacenter))
		matches = false;
	else if (id.name == NULL)
		matches = X509_check_host(cert, server_name, 0, 0, NULL) == 1;
	else
		matches = id.role == IDENTITY_SERVER &&
		    strcasecmp(id.datacenter, datacenter) == 0;
	identity_clear(&id);
	free(datacenter);
	return matches;
}
