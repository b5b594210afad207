/*
 * The URL that a query would contact with each setting of the clouds' tools.
 * No request is sent.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discocloud/search.h"
#include "tests/unit/common_unit.h"

#define AWS	"provider=aws tag_key=a tag_value=b region=r-1"
#define EC2	AWS " access_key_id=a secret_access_key=b"
#define GCE	"provider=gce tag_value=a project_name=b"
#define STS	"AWS_WEB_IDENTITY_TOKEN_FILE", "f", "AWS_ROLE_ARN", "r"
#define CONFIG	"AWS_CONFIG_FILE", "f"
#define PROFILE	"[default]\nendpoint_url = https://profile.test\nservices = s\n"
#define SERVICE	PROFILE "[services s]\nec2 =\n endpoint_url=https://ec2.test\n"
#define OVERRIDE "http://127.0.0.1:1"

/* The environment has names and values in turn.  All files have one text. */
static const struct row {
	const char	*query, *url, *file, *environment[7];
} rows[] = {
	{ EC2, "https://ec2.r-1.amazonaws.com/", NULL, { NULL } },
	{ EC2, "https://ec2-fips.r-1.amazonaws.com/", NULL,
	    { "AWS_USE_FIPS_ENDPOINT", "TRUE" } },
	{ EC2, "https://ec2.r-1.api.aws/",
	    "[default]\nuse_dualstack_endpoint = true", { CONFIG } },
	{ EC2, "https://profile.test/", PROFILE, { CONFIG } },
	{ EC2, "https://ec2.test/", SERVICE, { CONFIG } },
	{ AWS, "https://profile.test/", SERVICE, { CONFIG, STS } },
	{ EC2, "https://all.test/", SERVICE,
	    { CONFIG, "AWS_ENDPOINT_URL", "https://all.test/" } },
	{ EC2, "https://one.test/", NULL,
	    { "AWS_ENDPOINT_URL", "https://all.test",
	    "AWS_ENDPOINT_URL_EC2", "https://one.test" } },
	{ AWS, "https://sts.test/", "token",
	    { STS, "AWS_ENDPOINT_URL_STS", "https://sts.test" } },
	{ EC2, "https://ec2.r-1.amazonaws.com/", SERVICE,
	    { CONFIG, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true" } },
	{ AWS, "http://imds.test/", NULL,
	    { "AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://imds.test" } },
	{ AWS, "http://imds.test/",
	    "[default]\nec2_metadata_service_endpoint = http://imds.test",
	    { CONFIG } },
	{ AWS, "http://[", NULL,
	    { "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ipv6" } },
	{ GCE, "http://metadata.test:81/", NULL,
	    { "GCE_METADATA_HOST", "metadata.test:81" } },
	{ GCE " credentials_file=f", "https://token.test/t",
	    "{ \"type\": \"authorized_user\", "
	    "\"token_uri\": \"https://token.test/t\" }", { NULL } },
	{ "provider=azure subscription_id=a tag_name=b tag_value=c tenant_id=d "
	    "client_id=e secret_access_key=f", "https://login.test/", NULL,
	    { "AZURE_AUTHORITY_HOST", "https://login.test/" } },
	{ "provider=linode api_token=a", "https://linode.test/", NULL,
	    { "LINODE_URL", "linode.test" } }
};

static const struct row	*row;
static bool		 overridden;
static unsigned		 requests;

static const char *
fake_fetch(const struct request *rq, struct response *rs)
{
	const char	*expected = overridden ? OVERRIDE "/" : row->url;

	(void)rs;
	ck_assert_msg(strncmp(rq->url, expected, strlen(expected)) == 0,
	    "row %td: %s", row - rows, rq->url);
	requests++;
	return "no response";
}

static char *
fake_read_file(const char *path, size_t max, size_t *len)
{
	(void)path;
	(void)max;
	*len = strlen(str_or(row->file, ""));
	errno = ENOENT;
	return xstrdup(row->file);
}

static char *
fake_getenv(const char *name)
{
	if (overridden && strncmp(name, "DISCO_CLOUD_", 12) == 0)
		return (char *)OVERRIDE;
	for (size_t i = 0; row->environment[i] != NULL; i += 2)
		if (strcmp(row->environment[i], name) == 0)
			return (char *)row->environment[i + 1];
	return NULL;
}

/* Runs the query of the row, and returns the number of its requests. */
static unsigned
run_row(void)
{
	static const struct search_io	io = { .fetch = fake_fetch,
	    .read_file = fake_read_file, .getenv = fake_getenv };
	struct cloud_query		query;
	struct search			s;

	requests = 0;
	ck_assert_pstr_eq(cloud_query_parse(row->query, &query), NULL);
	ck_assert_int_eq(search_run(&s, &io, &query), -1);
	search_clear(&s);
	cloud_query_clear(&query);
	return requests;
}

START_TEST(the_clouds_settings_select_the_endpoint)
{
	overridden = false;
	for (row = rows; row < rows + NELEM(rows); row++)
		ck_assert_uint_gt(run_row(), 0);
}
END_TEST

/* tests/lib.sh relies on this to keep every test away from a real cloud. */
START_TEST(our_variables_override_all_of_them)
{
	overridden = true;
	for (row = rows; row < rows + NELEM(rows); row++)
		ck_assert_uint_gt(run_row(), 0);
}
END_TEST

START_TEST(a_disabled_metadata_service_is_not_contacted)
{
	static const struct row	disabled = { AWS, "", NULL,
	    { "AWS_EC2_METADATA_DISABLED", "true" } };

	row = &disabled;
	ck_assert_uint_eq(run_row(), 0);
}
END_TEST

UNIT_MAIN("discocloud_endpoint",
    the_clouds_settings_select_the_endpoint,
    our_variables_override_all_of_them,
    a_disabled_metadata_service_is_not_contacted)
