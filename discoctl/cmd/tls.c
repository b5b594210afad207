/*
 * tls ca create, tls cert create: their options and files.  What is in the
 * certificates is tls_cert.c's.  No agent is asked; a file that is there stays.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/tls_cert.h"
#include "discoctl/lib/ctl.h"

#define PEM_MAX		(1 << 20)	/* of a file with a CA or a key */
#define NUMBER_MAX	10000		/* of a certificate's file */
#define DOMAIN_MARK	"#DOMAIN#"

/* ---- options ---- */

/* Days until it ends; below 0 is a date of the past. */
static bool
days_parse(const char *text, long *days)
{
	char	*end;

	errno = 0;
	*days = strtol(text, &end, 10);
	if (end != text && *end == '\0' && errno == 0 && *days <= INT_MAX &&
	    *days >= INT_MIN)
		return true;
	fprintf(stderr, "invalid value \"%s\" for flag -days: parse error\n",
	    text);
	return false;
}

/* Without the space around it; nothing of nothing. */
static void
add_trimmed(struct strs *to, const char *text)
{
	size_t	 n;
	char	*copy;

	text += strspn(text, " \t\r\n");
	for (n = strlen(text); n > 0 && isspace((unsigned char)text[n - 1]);)
		n--;
	if (n == 0)
		return;
	copy = xstrndup(text, n);
	strs_add(to, copy);
	free(copy);
}

static bool
is_address(const char *text)
{
	unsigned char	ip[16];

	return inet_pton(AF_INET, text, ip) == 1 ||
	    inet_pton(AF_INET6, text, ip) == 1;
}

/* ---- files ---- */

static bool
is_there(const char *path)
{
	struct stat	st;

	return stat(path, &st) == 0 || errno != ENOENT;
}

/* As Consul: errors of the system in small letters. */
static void
say_error(const char *what, const char *path)
{
	char	*text = xstrdup(text_strerror(errno));

	*text = (char)tolower((unsigned char)*text);
	fprintf(stderr, "%sopen %s: %s\n", what, path, text);
	free(text);
}

static bool
save(const char *path, const char *text, size_t len, mode_t mode)
{
	mode_t	mask = umask(0);

	(void)umask(mask);
	if (file_write_atomic(path, text, len, mode & ~mask) == -1) {
		say_error("", path);
		return false;
	}
	printf("==> Saved %s\n", path);
	return true;
}

static int
save_both(const char *cert, const char *key, const struct cert_pem *pem)
{
	return save(cert, pem->cert, pem->cert_len, 0666) &&
	    save(key, pem->key, pem->key_len, 0600) ? 0 : 1;
}

/* ---- tls ca create ---- */

static int
ca_create(const char *domain, const struct ca_wish *wish)
{
	struct cert_pem	 pem = { 0 };
	char		*cert, *key, *err = NULL;
	int		 rc = 1;

	xasprintf(&cert, "%s-agent-ca.pem", domain);
	xasprintf(&key, "%s-agent-ca-key.pem", domain);
	if (is_there(cert))
		xasprintf(&err, "%s already exists.", cert);
	else if (is_there(key))
		xasprintf(&err, "%s already exists.", key);
	else
		err = cert_make_ca(wish, &pem);
	if (err != NULL)
		fprintf(stderr, "%s\n", err);
	else
		rc = save_both(cert, key, &pem);
	cert_pem_clear(&pem);
	free(err);
	free(cert);
	free(key);
	return rc;
}

int
cmd_tls_ca_create(struct ctl *c, int argc, char **argv)
{
	const char		*days_text = "1825", *domain = "consul";
	const char		*cluster = NULL;
	struct ca_wish		 wish = { 0 };
	bool			 constrain = false;
	const struct opt	 opts[] = {
		{ "additional-name-constraint", OPT_LIST, &wish.constraints,
		  "<value>",
		  "With -name-constraint, also allow this domain.", NULL },
		{ "cluster-id", OPT_STR, &cluster, "<string>",
		  "Add the name spiffe://ID.DOMAIN to the certificate.", NULL },
		{ "common-name", OPT_STR, &wish.name, "<string>",
		  "Common name of the CA. Default: \"Consul Agent CA\" and the "
		  "serial number.", NULL },
		{ "days", OPT_STR, &days_text, "<int>",
		  "Validity period of the CA in days. Default: 1825.", NULL },
		{ "domain", OPT_STR, &domain, "<string>",
		  "The cluster's domain, used in the file names and by "
		  "-name-constraint. Default: consul.", NULL },
		{ "name-constraint", OPT_FLAG, &constrain, NULL,
		  "Restrict the CA to names in -domain, localhost and the "
		  "additional domains.", NULL },
		{ 0 }
	};
	int			 rc;

	if (options_first(c, opts, argc, argv, &rc) != -1) {
		if (!constrain)
			strs_clear(&wish.constraints);
		else {
			strs_add(&wish.constraints, domain);
			strs_add(&wish.constraints, "localhost");
		}
		if (!str_empty(cluster))
			xasprintf(&wish.uri, "spiffe://%s.%s", cluster, domain);
		rc = days_parse(days_text, &wish.days) ?
		    ca_create(domain, &wish) : 1;
	}
	strs_clear(&wish.constraints);
	free(wish.uri);
	return rc;
}

/* ---- tls cert create ---- */

struct request {
	const char	*ca, *key, *days_text, *dc, *domain, *node;
	bool		 server, client, cli;
	struct strs	 dns, ips;
};

/* Whose it is, in names. */
static const char *
role(const struct request *r)
{
	return r->server ? "server" : r->client ? "client" : "cli";
}

static const char *
what_is_wrong(const struct request *r)
{
	size_t	i;

	if (*r->ca == '\0')
		return "Please provide the ca";
	if (*r->key == '\0')
		return "Please provide the key";
	if (r->server + r->client + r->cli != 1)
		return "Please provide either -server, -client, or -cli";
	if (!str_empty(r->node) && !r->server)
		return "-node requires -server";
	for (i = 0; i < r->ips.n; i++)
		if (!is_address(r->ips.item[i]))
			return "-additional-ipaddress must be an IP address";
	return NULL;
}

/* "#DOMAIN#-agent-ca.pem" with the domain; the caller frees it. */
static char *
with_domain(const char *path, const char *domain)
{
	const char	*mark = strstr(path, DOMAIN_MARK);
	char		*out;

	if (mark == NULL)
		return xstrdup(path);
	xasprintf(&out, "%.*s%s%s", (int)(mark - path), path, domain,
	    mark + strlen(DOMAIN_MARK));
	return out;
}

/* The names and addresses that it is for, those that were added first.  Of a
 * certificate for commands only addresses can be added, as with Consul. */
static void
wish_of(const struct request *r, char *name, struct cert_wish *w)
{
	char	*node;
	size_t	 i;

	w->name = name;
	w->server = w->client = !r->cli;
	w->client_first = r->client;
	for (i = 0; i < r->dns.n && !r->cli; i++)
		strs_add(&w->dns, r->dns.item[i]);
	if (!str_empty(r->node)) {
		xasprintf(&node, "%s.%s", r->node, name);
		strs_add(&w->dns, node);
		free(node);
	}
	strs_add(&w->dns, name);
	strs_add(&w->dns, "localhost");
	for (i = 0; i < r->ips.n; i++)
		strs_add(&w->ips, r->ips.item[i]);
	if (!r->cli)
		strs_add(&w->ips, "127.0.0.1");
}

/* The first number that neither file has; false: there is none. */
static bool
free_files(const struct request *r, char **cert, char **key)
{
	int	i;

	for (i = 0; i < NUMBER_MAX; i++) {
		xasprintf(cert, "%s-%s-%s-%d.pem", r->dc, role(r), r->domain,
		    i);
		xasprintf(key, "%s-%s-%s-%d-key.pem", r->dc, role(r),
		    r->domain, i);
		if (!is_there(*cert) && !is_there(*key))
			return true;
		free(*cert);
		free(*key);
	}
	*cert = *key = NULL;
	fprintf(stderr, "Could not find a filename that doesn't already "
	    "exist\n");
	return false;
}

static int
cert_create(const struct request *r, const char *ca_path, const char *key_path,
    const struct cert_wish *w)
{
	struct cert_pem	 pem = { 0 };
	char		*ca = NULL, *ca_key = NULL, *cert, *key, *err = NULL;
	size_t		 ca_len = 0, key_len = 0;
	int		 rc = 1;

	if (!free_files(r, &cert, &key))
		return 1;
	if ((ca = text_read(ca_path, PEM_MAX, &ca_len, NULL)) == NULL) {
		say_error("Error reading CA: ", ca_path);
		goto done;
	}
	if ((ca_key = text_read(key_path, PEM_MAX, &key_len, NULL)) == NULL) {
		say_error("Error reading CA key: ", key_path);
		goto done;
	}
	if (r->server)
		printf("==> WARNING: Server Certificates grants authority to "
		    "become a\n    server and access all state in the cluster "
		    "including root keys\n    and all ACL tokens. Do not "
		    "distribute them to production hosts\n    that are not "
		    "server nodes. Store them as securely as CA keys.\n");
	printf("==> Using %s and %s\n", ca_path, key_path);
	fflush(stdout);
	if ((err = cert_make(w, ca, ca_len, ca_key, key_len, &pem)) != NULL)
		fprintf(stderr, "%s\n", err);
	else
		rc = save_both(cert, key, &pem);
done:
	if (ca_key != NULL)
		OPENSSL_cleanse(ca_key, key_len);
	cert_pem_clear(&pem);
	free(ca_key);
	free(ca);
	free(err);
	free(cert);
	free(key);
	return rc;
}

static int
cert_wanted(const struct request *r)
{
	struct cert_wish	 w = { 0 };
	const char		*wrong = what_is_wrong(r);
	char			*ca, *key, *name;
	int			 rc;

	if (!days_parse(r->days_text, &w.days))
		return 1;
	if (wrong != NULL) {
		fprintf(stderr, "%s\n", wrong);
		return 1;
	}
	ca = with_domain(r->ca, r->domain);
	key = with_domain(r->key, r->domain);
	xasprintf(&name, "%s.%s.%s", role(r), r->dc, r->domain);
	wish_of(r, name, &w);
	rc = cert_create(r, ca, key, &w);
	strs_clear(&w.dns);
	strs_clear(&w.ips);
	free(name);
	free(key);
	free(ca);
	return rc;
}

int
cmd_tls_cert_create(struct ctl *c, int argc, char **argv)
{
	struct request		 r = {
		.ca = DOMAIN_MARK "-agent-ca.pem",
		.key = DOMAIN_MARK "-agent-ca-key.pem",
		.days_text = "365", .dc = "dc1", .domain = "consul"
	};
	struct strs		 dns = { 0 }, ips = { 0 };
	const struct opt	 opts[] = {
		{ "additional-dnsname", OPT_LIST, &dns, "<value>",
		  "Add this DNS name to the certificate.", NULL },
		{ "additional-ipaddress", OPT_LIST, &ips, "<value>",
		  "Add this IP address to the certificate.", NULL },
		{ "ca", OPT_STR, &r.ca, "<string>",
		  "The CA's certificate file. Default: DOMAIN-agent-ca.pem.",
		  NULL },
		{ "cli", OPT_FLAG, &r.cli, NULL,
		  "Create a certificate for command-line tools.", NULL },
		{ "client", OPT_FLAG, &r.client, NULL,
		  "Create a certificate for a client agent.", NULL },
		{ "days", OPT_STR, &r.days_text, "<int>",
		  "Validity period of the certificate in days. Default: 365.",
		  NULL },
		{ "dc", OPT_STR, &r.dc, "<string>",
		  "Datacenter to use in the certificate and file names. "
		  "Default: dc1.", NULL },
		{ "domain", OPT_STR, &r.domain, "<string>",
		  "Domain to use in the certificate and file names. Default: "
		  "consul.", NULL },
		{ "key", OPT_STR, &r.key, "<string>",
		  "The CA's private key file. Default: "
		  "DOMAIN-agent-ca-key.pem.", NULL },
		{ "node", OPT_STR, &r.node, "<string>",
		  "With -server, add the name NODE.server.DC.DOMAIN.", NULL },
		{ "server", OPT_FLAG, &r.server, NULL,
		  "Create a certificate for a server.", NULL },
		{ 0 }
	};
	size_t			 i;
	int			 rc;

	if (options_first(c, opts, argc, argv, &rc) != -1) {
		for (i = 0; i < dns.n; i++)
			add_trimmed(&r.dns, dns.item[i]);
		for (i = 0; i < ips.n; i++)
			add_trimmed(&r.ips, ips.item[i]);
		rc = cert_wanted(&r);
	}
	strs_clear(&dns);
	strs_clear(&ips);
	strs_clear(&r.dns);
	strs_clear(&r.ips);
	return rc;
}
