/*
 * HTTPS of the API: what the options and variables of Consul's command say of
 * certificates, told to libcurl.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>

#include "common/pki/pem.h"
#include "common/base/file.h"
#include "common/base/system_ca.h"
#include "common/base/util.h"
#include "discoctl/lib/https.h"

#define OWN_CA	"/var/lib/disco/secure/ca.pem"	/* where a package has it */
#define CA_MAX	65536

/* A variable that is true or false; `other` when it is neither. */
static bool
env_bool(const char *name, bool other)
{
	const char	*s = getenv(name);
	int		 truth = s == NULL ? -1 : truth_of_word(s);

	return truth == -1 ? other : truth == 1;
}

const char *
https_scheme(void)
{
	return env_bool("CONSUL_HTTP_SSL", false) ? "https" : "http";
}

static void
set_text(CURL *curl, CURLoption option, const char *text)
{
	if (!str_empty(text))
		curl_easy_setopt(curl, option, text);
}

#if CURL_AT_LEAST_VERSION(7, 77, 0)
static void
set_cas(CURL *curl, char *text)
{
	struct curl_blob	 blob = {
		.data = text, .len = strlen(text), .flags = CURL_BLOB_COPY
	};

	curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
	free(text);
}
#else
/* RHEL 9's libcurl reads CAs only from a file.  If this one fails, TLS does. */
static void
set_cas(CURL *curl, char *text)
{
	static int	 fd = -1;	/* all requests have the same CAs */
	char		 path[32];

	if (fd == -1 && (fd = memfd_create("ca", MFD_CLOEXEC)) != -1)
		(void)fd_write_all(fd, text, strlen(text));
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	curl_easy_setopt(curl, CURLOPT_CAINFO, path);
	free(text);
}
#endif

static bool
is_https(const char *url)
{
	return strncasecmp(url, "https://", 8) == 0;
}

static void
use_bundle(CURL *curl)
{
	const char	*bundle = system_ca_bundle();

	set_text(curl, CURLOPT_CAINFO, bundle);
	set_text(curl, CURLOPT_PROXY_CAINFO, bundle);
}

/* Trusts the system's CAs, and the extra ones unless that is NULL. */
static void
trust_system_and(CURL *curl, const char *extra)
{
	static char	*system;	/* Reading it takes milliseconds. */
	char		*all;

	if (extra == NULL && !system_ca_is_overridden())
		return;
	if (system == NULL)
		system = system_ca_read(false);
	xasprintf(&all, "%s\n%s", str_or(extra, ""), system);
	curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	set_cas(curl, all);
}

void
https_trust_system(CURL *curl, const char *url)
{
	use_bundle(curl);
	if (is_https(url))
		trust_system_and(curl, NULL);
}

/*
 * Root can read the CA of this host's secure cluster, which its agent has its
 * certificate from.  The system's CAs count as well.
 */
static void
trust_cluster(CURL *curl, const char *url)
{
	char	*own;

	if (!is_https(url))
		return;
	own = file_read(OWN_CA, CA_MAX, NULL);
	trust_system_and(curl, own);
	free(own);
}

/*
 * Go trusts the file, or else the folder, and nobody else.  OpenSSL finds
 * certificates in a folder by names that c_rehash(1) makes, which people's
 * folders do not have, so curl gets all of them at once.
 */
static void
set_trust(CURL *curl, const struct target *t, const char *url)
{
	char	*text, why[512];

	if (str_empty(t->ca_file) && str_empty(t->ca_path)) {
		trust_cluster(curl, url);
		return;
	}
	curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
	curl_easy_setopt(curl, CURLOPT_CAINFO,
	    str_empty(t->ca_file) ? NULL : t->ca_file);
	if (!str_empty(t->ca_file))
		return;
	if ((text = pem_read_dir(t->ca_path, why, sizeof(why))) == NULL) {
		fprintf(stderr, "Error loading CA certificates: %s\n", why);
		curl_easy_setopt(curl, CURLOPT_CAPATH, t->ca_path);
		return;
	}
	set_cas(curl, text);
}

struct curl_slist *
https_setup(CURL *curl, const struct target *t, const char *url)
{
	struct curl_slist	*to = NULL;
	char			*host = NULL, *port = NULL, *as = NULL, *line;
	CURLU			*u;

	use_bundle(curl);
	set_trust(curl, t, url);
	set_text(curl, CURLOPT_SSLCERT, t->client_cert);
	set_text(curl, CURLOPT_SSLKEY, t->client_key);
	if (!env_bool("CONSUL_HTTP_SSL_VERIFY", true)) {
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
		curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
	}
	if (str_empty(t->server_name) || !is_https(url) ||
	    (u = curl_url()) == NULL)
		return NULL;
	/* The name that is looked for in the certificate is the URL's: so the
	 * URL gets it, and the connection goes where it did before. */
	if (curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
	    curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
	    curl_url_get(u, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) ==
	    CURLUE_OK &&
	    curl_url_set(u, CURLUPART_HOST, t->server_name, 0) == CURLUE_OK &&
	    curl_url_get(u, CURLUPART_URL, &as, 0) == CURLUE_OK) {
		xasprintf(&line, "%s:%s:%s:%s", t->server_name, port, host,
		    port);
		to = curl_slist_append(NULL, line);
		free(line);
		curl_easy_setopt(curl, CURLOPT_URL, as);
		curl_easy_setopt(curl, CURLOPT_CONNECT_TO, to);
	}
	curl_free(host);
	curl_free(port);
	curl_free(as);
	curl_url_cleanup(u);
	return to;
}
