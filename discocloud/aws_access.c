/*
 * The sources of credentials for AWS, in the order of Amazon's libraries.  See
 * aws.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "discocloud/aws.h"

#define ROLES_PATH	"/latest/meta-data/iam/security-credentials/"
#define PROFILES_MAX	8	/* This ends a loop of source_profile. */
/* A source returns 0, -1, or this if it has no credentials. */
#define ABSENT		1

void
aws_sign(struct aws *a, struct request *rq, const char *service)
{
	rq->aws_scope = search_printf(a->s, "%s:%s", a->region, service);
	rq->aws_id = a->id;
	rq->aws_secret = a->secret;
	if (a->session != NULL)
		rq->headers[0] = search_printf(a->s, "X-Amz-Security-Token: %s",
		    a->session);
}

static int
set_credentials(struct aws *a, const char *id, const char *secret,
    const char *session)
{
	if (str_empty(id) || str_empty(secret))
		return ABSENT;
	a->id = search_secret(a->s, id);
	a->secret = search_secret(a->s, secret);
	a->session = search_secret(a->s, str_or(session, NULL));
	return 0;
}

/* Gets temporary credentials, which are at the path in the response. */
static int
fetch_credentials(struct aws *a, const struct request *rq, const char *path)
{
	const struct json	*tree = request_tree(a->s, rq, path);
	const struct json	*c = tree_at(tree, path);

	if (tree == NULL)
		return -1;
	if (set_credentials(a, tree_text(c, "AccessKeyId"),
	    tree_text(c, "SecretAccessKey"),
	    tree_text(c, rq->xml ? "SessionToken" : "Token")) == ABSENT)
		return search_fail(a->s, "cannot %s: %s", rq->what,
		    str_or(tree_text(c, "Message"),
		    "the response has no keys"));
	return 0;
}

/* Calls STS. The session may be NULL, and `more` is appended to the form. */
static int
assume_role(struct aws *a, const char *action, const char *role,
    const char *session, const char *more)
{
	struct request	rq = aws_request(a, "assume the role", ENDPOINT_AWS_STS,
			    "sts");

	rq.form = search_printf(a->s, "Action=%s&Version=2011-06-15&RoleArn=%s"
	    "&RoleSessionName=%s%s", action, search_escape(a->s, role),
	    search_escape(a->s, str_or(session, "disco")), more);
	if (a->id != NULL)
		aws_sign(a, &rq, "sts");
	return fetch_credentials(a, &rq,
	    search_printf(a->s, "0.%sResult.Credentials", action));
}

/* Exchanges the token of a Kubernetes service account. */
static int
web_identity_credentials(struct aws *a, const char *file, const char *role,
    const char *session)
{
	const char	*token;

	if (file == NULL || role == NULL)
		return ABSENT;
	if ((token = search_secret(a->s, search_file(a->s, file))) == NULL)
		return -1;
	return assume_role(a, "AssumeRoleWithWebIdentity", role, session,
	    search_printf(a->s, "&WebIdentityToken=%s",
	    search_escape(a->s, token)));
}

static int
container_credentials(struct aws *a, const char *url)
{
	struct request	 rq = { .what = "get the container's credentials",
	    .url = url, .brief = true };
	const char	*file, *token;

	file = search_env(a->s, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	token = search_env(a->s, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
	if (file != NULL && (token = search_file(a->s, file)) == NULL)
		return -1;
	if (token != NULL)
		rq.headers[0] = search_printf(a->s, "Authorization: %s",
		    search_secret(a->s, token));
	return fetch_credentials(a, &rq, "");
}

static int
instance_credentials(struct aws *a)
{
	struct request	 rq;
	const char	*roles;

	if (aws_metadata_request(a, "get credentials from the instance's role",
	    ROLES_PATH, &rq) == -1 || (roles = request_text(a->s, &rq)) == NULL)
		return -1;
	rq.url = search_printf(a->s, "%s%.*s", rq.url,
	    (int)strcspn(roles, "\r\n"), roles);
	return fetch_credentials(a, &rq, "");
}

int
aws_host_credentials(struct aws *a)
{
	struct search	*s = a->s;
	const char	*uri;

	uri = search_env(s, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	if (uri != NULL)
		return container_credentials(a, search_printf(s, "%s/%s",
		    search_endpoint(s, ENDPOINT_AWS_CONTAINER),
		    uri + (*uri == '/')));
	uri = search_env(s, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
	return uri != NULL ? container_credentials(a, uri) :
	    instance_credentials(a);
}

static int
environment_keys(struct aws *a)
{
	struct search	*s = a->s;

	return set_credentials(a, str_or(search_env(s, "AWS_ACCESS_KEY_ID"),
	    search_env(s, "AWS_ACCESS_KEY")),
	    str_or(search_env(s, "AWS_SECRET_ACCESS_KEY"),
	    search_env(s, "AWS_SECRET_KEY")),
	    search_env(s, "AWS_SESSION_TOKEN"));
}

/* ---- profiles ---- */

static int
profile_keys(struct aws *a, const char *name)
{
	return set_credentials(a,
	    aws_profile_value(a, name, "aws_access_key_id"),
	    aws_profile_value(a, name, "aws_secret_access_key"),
	    aws_profile_value(a, name, "aws_session_token"));
}

/* Returns ABSENT, and leaves an explanation for a later error. */
static int
skip_profile(struct aws *a, const char *name)
{
	static const char *const	unsupported[] = {
		"credential_process", "mfa_serial", "sso_session",
		"sso_start_url"
	};

	for (size_t i = 0; i < NELEM(unsupported); i++)
		if (aws_profile_value(a, name, unsupported[i]) != NULL) {
			(void)search_fail(a->s, "the profile \"%s\" has %s, "
			    "which is not supported", name, unsupported[i]);
			search_skip(a->s);
		}
	if (strcmp(name, "default") != 0 || *a->credentials != '\0') {
		(void)search_fail(a->s, "the profile \"%s\" is not in the "
		    "credentials file, or lacks a key", name);
		search_skip(a->s);
	}
	return ABSENT;
}

static int profile_credentials(struct aws *, const char *name, unsigned depth);

/* Gets the credentials with which a profile assumes its role. */
static int
source_credentials(struct aws *a, const char *name, unsigned depth)
{
	const char	*profile = aws_profile_value(a, name, "source_profile");
	const char	*source = aws_profile_value(a, name,
			    "credential_source");

	if (profile != NULL && depth == PROFILES_MAX)
		return search_fail(a->s, "the profile \"%s\" is in a loop of "
		    "source_profile", name);
	if (profile != NULL)
		return profile_keys(a, profile) == 0 ? 0 :
		    profile_credentials(a, profile, depth + 1);
	if (source == NULL)
		return profile_keys(a, name) == 0 ? 0 : aws_host_credentials(a);
	if (strcmp(source, "Ec2InstanceMetadata") == 0)
		return instance_credentials(a);
	if (strcmp(source, "EcsContainer") == 0)
		return aws_host_credentials(a);
	/* For "Environment", keys in the environment were already tried. */
	return skip_profile(a, name);
}

static int
profile_credentials(struct aws *a, const char *name, unsigned depth)
{
	const char	*role = aws_profile_value(a, name, "role_arn");
	const char	*session = aws_profile_value(a, name,
			    "role_session_name");
	const char	*id = aws_profile_value(a, name, "external_id");
	int		 rc;

	if (role == NULL)
		return profile_keys(a, name) == 0 ? 0 : skip_profile(a, name);
	if (aws_profile_value(a, name, "mfa_serial") != NULL)
		return skip_profile(a, name);
	if ((rc = web_identity_credentials(a, aws_profile_value(a, name,
	    "web_identity_token_file"), role, session)) != ABSENT ||
	    (rc = source_credentials(a, name, depth)) != 0)
		return rc;
	return assume_role(a, "AssumeRole", role, session, id == NULL ? "" :
	    search_printf(a->s, "&ExternalId=%s", search_escape(a->s, id)));
}

int
aws_find_credentials(struct aws *a)
{
	struct search	*s = a->s;
	int		 rc;

	rc = set_credentials(a, search_key(s, "access_key_id"),
	    search_key(s, "secret_access_key"), search_key(s, "session_token"));
	if (rc == ABSENT)
		rc = environment_keys(a);
	if (rc != ABSENT)
		return rc;
	rc = web_identity_credentials(a,
	    search_env(s, "AWS_WEB_IDENTITY_TOKEN_FILE"),
	    search_env(s, "AWS_ROLE_ARN"),
	    search_env(s, "AWS_ROLE_SESSION_NAME"));
	if (rc == ABSENT)
		rc = profile_credentials(a, a->profile, 0);
	a->shared_identity = rc != ABSENT;
	return rc == ABSENT ? aws_host_credentials(a) : rc;
}
