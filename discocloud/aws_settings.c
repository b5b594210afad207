/*
 * The settings of AWS in the environment and in profiles, and the endpoints
 * that follow from them.  See aws.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discocloud/aws.h"
#include "discocloud/ini.h"

#define METADATA_IPV6	"http://[fd00:ec2::254]"

static const char *
read_file(struct search *s, const char *variable, const char *in_home)
{
	const char	*path = search_env(s, variable), *text;

	if (path == NULL)
		return str_or(search_home_file(s, in_home, &path), "");
	if ((text = search_file(s, path)) == NULL)
		search_skip(s);
	return str_or(text, "");
}

void
aws_read_files(struct aws *a)
{
	a->profile = str_or(search_env(a->s, "AWS_PROFILE"),
	    str_or(search_env(a->s, "AWS_DEFAULT_PROFILE"), "default"));
	a->credentials = read_file(a->s, "AWS_SHARED_CREDENTIALS_FILE",
	    ".aws/credentials");
	a->config = read_file(a->s, "AWS_CONFIG_FILE", ".aws/config");
}

static const char *
file_value(struct search *s, const char *text, const char *type,
    const char *name, const char *key)
{
	char		*value = ini_get(text, type, name, key);
	const char	*kept = NULL;

	if (!str_empty(value))
		kept = search_printf(s, "%s", value);
	free(value);
	return kept;
}

const char *
aws_profile_value(struct aws *a, const char *profile, const char *key)
{
	const char	*value;

	value = file_value(a->s, a->credentials, NULL, profile, key);
	if (value == NULL)
		value = file_value(a->s, a->config, "profile", profile, key);
	if (value == NULL && strcmp(profile, "default") == 0)
		value = file_value(a->s, a->config, NULL, profile, key);
	return value;
}

/* Returns the value of AWS_KEY, or else that of the key in the profile. */
static const char *
setting(struct aws *a, const char *key)
{
	const char	*value;
	char		*name;

	xasprintf(&name, "AWS_%s", key);
	for (char *p = name; *p != '\0'; p++)
		*p = (char)toupper((unsigned char)*p);
	value = search_env(a->s, name);
	free(name);
	return value != NULL ? value : aws_profile_value(a, a->profile, key);
}

static bool
setting_is(struct aws *a, const char *key, const char *value)
{
	return strcasecmp(str_or(setting(a, key), ""), value) == 0;
}

/* Returns the URL that a setting gives a service, or NULL. */
static const char *
configured_url(struct aws *a, enum endpoint e, const char *service)
{
	const char	*url, *group;

	if (setting_is(a, "ignore_configured_endpoint_urls", "true"))
		return search_override(a->s, e);
	url = str_or(search_endpoint(a->s, e),
	    search_env(a->s, "AWS_ENDPOINT_URL"));
	if (url == NULL &&
	    (group = aws_profile_value(a, a->profile, "services")) != NULL)
		url = file_value(a->s, a->config, "services", group,
		    search_printf(a->s, "%s.endpoint_url", service));
	return str_or(url, aws_profile_value(a, a->profile, "endpoint_url"));
}

static const char *
regional_url(struct aws *a, const char *service)
{
	const char	*domain;
	bool		 china = strncmp(a->region, "cn-", 3) == 0;
	bool		 fips = setting_is(a, "use_fips_endpoint", "true");

	if (setting_is(a, "use_dualstack_endpoint", "true"))
		domain = china ? "api.amazonwebservices.com.cn" : "api.aws";
	else {
		domain = china ? "amazonaws.com.cn" : "amazonaws.com";
		/* In GovCloud, the ordinary endpoints meet FIPS. */
		fips = fips && strncmp(a->region, "us-gov-", 7) != 0;
	}
	return search_printf(a->s, "https://%s%s.%s.%s", service,
	    fips ? "-fips" : "", a->region, domain);
}

struct request
aws_request(struct aws *a, const char *what, enum endpoint e,
    const char *service)
{
	const char	*url = str_or(configured_url(a, e, service),
			    regional_url(a, service));

	return (struct request){ .what = what, .xml = true,
	    .url = search_printf(a->s, "%s/", search_base(a->s, url)),
	    .ca_file = setting(a, "ca_bundle") };
}

static const char *
metadata_url(struct aws *a)
{
	const char	*url;

	url = str_or(search_override(a->s, ENDPOINT_AWS_METADATA),
	    setting(a, "ec2_metadata_service_endpoint"));
	if (url != NULL)
		return search_base(a->s, url);
	if (setting_is(a, "ec2_metadata_service_endpoint_mode", "IPv6"))
		return METADATA_IPV6;
	return search_endpoint(a->s, ENDPOINT_AWS_METADATA);
}

/*
 * The request uses version 1 if there is no session token, as in a container
 * that the token's hop limit does not reach.
 */
int
aws_metadata_request(struct aws *a, const char *what, const char *path,
    struct request *out)
{
	const char	*base = metadata_url(a), *token;
	struct request	 rq = { .what = what, .method = "PUT", .brief = true,
	    .url = search_printf(a->s, "%s/latest/api/token", base),
	    .headers = { "X-aws-ec2-metadata-token-ttl-seconds: 300" } };

	if (setting_is(a, "ec2_metadata_disabled", "true"))
		return search_fail(a->s, "cannot %s: AWS_EC2_METADATA_DISABLED "
		    "is set", what);
	if (!a->metadata_opened && (token = request_text(a->s, &rq)) != NULL)
		a->metadata_header = search_printf(a->s,
		    "X-aws-ec2-metadata-token: %s", search_secret(a->s, token));
	a->metadata_opened = true;
	*out = (struct request){ .what = what, .brief = true,
	    .url = search_printf(a->s, "%s%s", base, path),
	    .headers = { a->metadata_header } };
	return 0;
}
