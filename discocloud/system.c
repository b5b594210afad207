/*
 * HTTP, DNS and the deadline.  See system.h.
 */
#include <sys/types.h>
#include <netinet/in.h>
#include <arpa/nameser.h>
#include <curl/curl.h>
#include <err.h>
#include <netdb.h>
#include <poll.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/file.h"
#include "common/base/system_ca.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "discocloud/system.h"

#define DNS_PACKET_MAX	65535
#define BRIEF_SHARE	5

/* Older versions of libcurl reject these options as unknown. */
#if !CURL_AT_LEAST_VERSION(7, 75, 0)
#define CURLOPT_AWS_SIGV4	((CURLoption)10305)
#endif
#if !CURL_AT_LEAST_VERSION(7, 77, 0)
#define CURLOPT_CAINFO_BLOB	((CURLoption)40309)
#endif

static struct {
	CURL	*curl;		/* keeps the connection from page to page */
	char	*roots;		/* is read once, if SSL_CERT_DIR is set */
	int64_t	 total_ms, deadline_ms;
	char	 error[CURL_ERROR_SIZE];
} sys;

static int64_t
now_ms(void)
{
	struct timespec	ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts);
	return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}

static size_t
on_body(char *data, size_t size, size_t n, void *arg)
{
	struct wbuf	*body = arg;

	wb_bytes(body, data, size * n);
	return body->err ? 0 : size * n;
}

/* These two do nothing for NULL, and return false if libcurl refuses. */

static bool
set_text(CURLoption option, const char *text)
{
	return text == NULL ||
	    curl_easy_setopt(sys.curl, option, text) == CURLE_OK;
}

static bool
set_pem(CURLoption option, const char *pem)
{
	struct curl_blob	blob = { .flags = CURL_BLOB_COPY };

	if (pem == NULL)
		return true;
	blob.data = (char *)pem;
	blob.len = strlen(pem);
	return curl_easy_setopt(sys.curl, option, &blob) == CURLE_OK;
}

/* libcurl would find only the files of SSL_CERT_DIR that have hashed names. */
static void
set_directories(void)
{
	const char	*dirs = getenv("SSL_CERT_DIR");

	if (str_empty(dirs))
		return;
	if (sys.roots == NULL)
		sys.roots = system_ca_read(false);
	(void)set_text(CURLOPT_CAPATH, dirs);
	(void)set_pem(CURLOPT_CAINFO_BLOB, str_or(sys.roots, NULL));
}

static bool
set_tls(const struct request *rq)
{
	const char	*bundle = system_ca_bundle();

	if (rq->insecure) {
		(void)curl_easy_setopt(sys.curl, CURLOPT_SSL_VERIFYPEER, 0L);
		(void)curl_easy_setopt(sys.curl, CURLOPT_SSL_VERIFYHOST, 0L);
	}
	/* A cluster's own CA replaces those of the system. */
	if (rq->ca != NULL || rq->ca_file != NULL) {
		(void)curl_easy_setopt(sys.curl, CURLOPT_CAPATH, NULL);
		(void)curl_easy_setopt(sys.curl, CURLOPT_CAINFO, rq->ca_file);
	} else if (!set_text(CURLOPT_CAINFO,
	    str_or(getenv("SSL_CERT_FILE"), bundle)))
		return false;
	else
		set_directories();
	(void)set_text(CURLOPT_PROXY_CAINFO, bundle);
	return set_pem(CURLOPT_CAINFO_BLOB, rq->ca) &&
	    set_pem(CURLOPT_SSLCERT_BLOB, rq->cert) &&
	    set_pem(CURLOPT_SSLKEY_BLOB, rq->key);
}

static bool
set_signature(const struct request *rq)
{
	char	*scope;
	bool	 ok;

	if (rq->aws_scope == NULL)
		return true;
	xasprintf(&scope, "aws:amz:%s", rq->aws_scope);
	ok = set_text(CURLOPT_AWS_SIGV4, scope) &&
	    set_text(CURLOPT_USERNAME, rq->aws_id) &&
	    set_text(CURLOPT_PASSWORD, rq->aws_secret);
	free(scope);
	return ok;
}

/* Plain HTTP is for metadata services, which a proxy must never be asked for. */
static bool
set_request(const struct request *rq)
{
	return set_text(CURLOPT_URL, rq->url) &&
	    set_text(CURLOPT_USERAGENT, "disco/" DISCO_VERSION) &&
	    set_text(CURLOPT_PROXY, strncmp(rq->url, "http:", 5) == 0 ? "" :
	    NULL) && set_text(CURLOPT_POSTFIELDS, rq->method != NULL ?
	    str_or(rq->form, "") : rq->form) &&
	    set_text(CURLOPT_CUSTOMREQUEST, rq->method) &&
	    set_signature(rq) && set_tls(rq);
}

/*
 * libcurl verifies the host of the URL.  So the URL gets the server name, while
 * the connection and the header Host keep the address.  Adds to both lists, and
 * returns false if the URL or the name is invalid.
 */
static bool
set_server_name(const struct request *rq, struct curl_slist **headers,
    struct curl_slist **routes)
{
	CURLU	*u = curl_url();
	char	*host = NULL, *port = NULL, *url = NULL, *text;
	bool	 ok;

	ok = u != NULL && curl_url_set(u, CURLUPART_URL, rq->url, 0) == 0 &&
	    curl_url_get(u, CURLUPART_HOST, &host, 0) == 0 &&
	    curl_url_get(u, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) == 0 &&
	    curl_url_set(u, CURLUPART_HOST, rq->server_name, 0) == 0 &&
	    curl_url_get(u, CURLUPART_URL, &url, 0) == 0 &&
	    set_text(CURLOPT_URL, url);
	if (ok) {
		xasprintf(&text, "::%s:%s", host, port);
		*routes = curl_slist_append(*routes, text);
		free(text);
		xasprintf(&text, "Host: %s:%s", host, port);
		*headers = curl_slist_append(*headers, text);
		free(text);
	}
	curl_free(url);
	curl_free(port);
	curl_free(host);
	curl_url_cleanup(u);
	return ok;
}

static const char *
system_fetch(const struct request *rq, struct response *rs)
{
	struct curl_slist	*headers = NULL, *routes = NULL;
	curl_off_t		 after = 0;
	CURLcode		 rc;
	int64_t			 ms = sys.deadline_ms - now_ms();
	size_t			 i;

	if (ms <= 0)
		return "the query has timed out";
	if (rq->brief && ms > sys.total_ms / BRIEF_SHARE)
		ms = sys.total_ms / BRIEF_SHARE;
	curl_easy_reset(sys.curl);
	if (!set_request(rq))
		return "libcurl lacks an option; version 7.77 or later has all";
	if (rq->server_name != NULL && !set_server_name(rq, &headers, &routes))
		return "the server's URL or tls-server-name is invalid";
	for (i = 0; i < NELEM(rq->headers); i++)
		if (rq->headers[i] != NULL)
			headers = curl_slist_append(headers, rq->headers[i]);
	sys.error[0] = '\0';
	(void)curl_easy_setopt(sys.curl, CURLOPT_HTTPHEADER, headers);
	(void)curl_easy_setopt(sys.curl, CURLOPT_CONNECT_TO, routes);
	(void)curl_easy_setopt(sys.curl, CURLOPT_ERRORBUFFER, sys.error);
	(void)curl_easy_setopt(sys.curl, CURLOPT_NOSIGNAL, 1L);
	(void)curl_easy_setopt(sys.curl, CURLOPT_TIMEOUT_MS, (long)ms);
	(void)curl_easy_setopt(sys.curl, CURLOPT_WRITEFUNCTION, on_body);
	(void)curl_easy_setopt(sys.curl, CURLOPT_WRITEDATA, &rs->body);
	rc = curl_easy_perform(sys.curl);
	curl_slist_free_all(headers);
	curl_slist_free_all(routes);
	if (rs->body.err)
		return "the response is too large";
	if (rc != CURLE_OK)
		return str_or(sys.error, curl_easy_strerror(rc));
	(void)curl_easy_getinfo(sys.curl, CURLINFO_RESPONSE_CODE, &rs->status);
	(void)curl_easy_getinfo(sys.curl, CURLINFO_RETRY_AFTER, &after);
	rs->retry_after_s = after > INT32_MAX ? INT32_MAX : (long)after;
	return NULL;
}

static enum lookup_result
system_lookup(const char *name, struct wbuf *packet)
{
	unsigned char	buf[DNS_PACKET_MAX];
	int		n;

	if ((n = res_search(name, ns_c_in, ns_t_srv, buf, sizeof(buf))) >= 0) {
		wb_bytes(packet, buf, n > DNS_PACKET_MAX ? 0 : (size_t)n);
		return LOOKUP_FOUND;
	}
	if (h_errno == HOST_NOT_FOUND || h_errno == NO_DATA)
		return LOOKUP_NONE;
	return h_errno == TRY_AGAIN ? LOOKUP_AGAIN : LOOKUP_FAILED;
}

static bool
system_pause(uint64_t ms)
{
	if (now_ms() + (int64_t)ms >= sys.deadline_ms)
		return false;
	(void)poll(NULL, 0, (int)ms);
	return true;
}

const struct search_io *
system_open(unsigned seconds)
{
	static const struct search_io	io = { system_fetch, system_lookup,
	    system_pause, file_read, getenv };

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
	    (sys.curl = curl_easy_init()) == NULL)
		errx(1, "cannot initialize libcurl");
	sys.total_ms = (int64_t)seconds * 1000;
	sys.deadline_ms = now_ms() + sys.total_ms;
	return &io;
}

void
system_close(void)
{
	curl_easy_cleanup(sys.curl);
	curl_global_cleanup();
	free(sys.roots);
}
