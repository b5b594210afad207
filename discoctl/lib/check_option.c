/*
 * The option -check.  See check_option.h.
 */
#include <ctype.h>
#include <curl/curl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/lib/check_option.h"
#include "discoctl/lib/installation.h"

bool
check_option_is_url(const char *target)
{
	return strstr(target, "://") != NULL;
}

static bool
is_http_url(const char *target)
{
	const char *host = strstr(target, "://") + 3;
	char *origin = xstrndup(target,
	    (size_t)(host - target) + strcspn(host, "/?#"));
	CURLU *url = curl_url();
	bool valid = (strncasecmp(target, "http://", 7) == 0 ||
	    strncasecmp(target, "https://", 8) == 0) &&
	    curl_url_set(url, CURLUPART_URL, origin, 0) == CURLUE_OK;

	curl_url_cleanup(url);
	free(origin);
	return valid;
}

/* The host can be empty, and the port can be a name from /etc/services. */
static bool
is_host_and_port(const char *target)
{
	const char *colon = strrchr(target, ':');
	unsigned long port;
	char *end;

	if (colon == NULL || strpbrk(target, " /@") != NULL ||
	    (*target != '[' && strchr(target, ':') != colon))
		return false;
	port = strtoul(colon + 1, &end, 10);
	return isalpha((unsigned char)colon[1]) ||
	    (*end == '\0' && port > 0 && port <= UINT16_MAX);
}

void
check_option_warn(const char *target)
{
	if (check_option_is_url(target) ? is_http_url(target) :
	    is_host_and_port(target))
		return;
	fprintf(stderr, installation_format("Warning: the check can never "
	    "pass, so the service will not be in DNS. Give -check a URL such "
	    "as http://localhost:8080/health, or HOST:PORT. To run a command, "
	    "see docs/guides/recipes.md\n"));
}

struct check_def *
check_option_def(const char *target)
{
	struct check_def *def;

	if (str_empty(target))
		return NULL;
	check_option_warn(target);
	def = xcalloc(1, sizeof(*def));
	def->h2ping_use_tls = true;	/* the default */
	str_set(check_option_is_url(target) ? &def->http : &def->tcp, target);
	(void)dur_parse(CHECK_OPTION_INTERVAL, &def->interval);
	return def;
}
