/*
 * login, logout: a token of the datacenter for one of somebody else's.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/output_stream.h"
#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"

#define BEARER_MAX	(64u << 10)

struct login {
	const char	*method, *type, *bearer_file, *sink;
	struct strs	 meta;
};

/* false: said what lacks. */
static bool
login_whole(const struct login *l)
{
	const char	*lacks = NULL;

	if (str_empty(l->method))
		lacks = "method";
	else if (str_empty(l->sink))
		lacks = "token-sink-file";
	else if (str_empty(l->bearer_file))
		lacks = "bearer-token-file";
	if (lacks != NULL)
		fprintf(stderr, "Missing required '-%s' flag\n", lacks);
	return lacks == NULL;
}

/* Without the space around it.  NULL: said why not. */
static char *
read_bearer(const char *path)
{
	char	*text = text_read(path, BEARER_MAX, NULL, NULL), *start, *token;
	size_t	 n;

	if (text == NULL) {
		fprintf(stderr, "open %s: %s\n", path, errno == ENOENT ?
		    "no such file or directory" : text_strerror(errno));
		return NULL;
	}
	start = text + strspn(text, " \t\r\n");
	for (n = strlen(start); n > 0 && strchr(" \t\r\n", start[n - 1]); n--)
		;
	token = xstrndup(start, n);
	free(text);
	if (n > 0)
		return token;
	fprintf(stderr, "No bearer token found in %s\n", path);
	free(token);
	return NULL;
}

static char *
login_body(const struct login *l, const char *bearer)
{
	struct jw	*w = jw_new(false);
	char		*text, *key;
	const char	*eq;
	size_t		 i;

	jw_obj(w);
	jw_key(w, "AuthMethod");
	jw_str(w, l->method);
	jw_key(w, "BearerToken");
	jw_str(w, bearer);
	if (l->meta.n > 0) {
		jw_key(w, "Meta");
		jw_obj(w);
		for (i = 0; i < l->meta.n; i++) {
			eq = strchr(l->meta.item[i], '=');
			key = xstrndup(l->meta.item[i],
			    (size_t)(eq - l->meta.item[i]));
			jw_key(w, key);
			jw_str(w, eq + 1);
			free(key);
		}
		jw_end_obj(w);
	}
	jw_end_obj(w);
	text = xstrdup(jw_text(w, NULL));
	jw_free(w);
	return text;
}

static int
log_out(struct ctl *c)
{
	struct answer	 ans;
	char		*path = acl_path(c, "logout", "", NULL);
	int		 rc;

	rc = request(c, "POST", path, NULL, "destroying token", &ans);
	free(path);
	answer_free(&ans);
	return rc == 0 ? 0 : 1;
}

/* Returns NULL, or the reason for a failure. */
static const char *
write_token(const char *file, const char *secret)
{
	const char	*why = NULL;
	int		 fd;

	if (!output_is_stream(file))
		return file_write_atomic(file, secret, strlen(secret),
		    0600) == 0 ? NULL : strerror(errno);
	if ((fd = output_open(file, &why)) == -1)
		return why;
	if (fd_write_all(fd, secret, strlen(secret)) == -1)
		why = strerror(errno);
	close(fd);
	return why;
}

/* A token that nobody can find again is not left behind. */
static int
keep_token(struct ctl *c, const char *file, const char *secret)
{
	const char	*why = write_token(file, secret);

	if (why == NULL)
		return 0;
	fprintf(stderr, "Error writing token to file sink: %s\n", why);
	c->target.token = secret;
	(void)log_out(c);
	return 1;
}

int
cmd_login(struct ctl *c, int argc, char **argv)
{
	struct login	 l = { 0 };
	const struct opt opts[] = {
		{ "method", OPT_STR, &l.method, "<string>",
		  "Name of the auth method.", NULL },
		{ "type", OPT_STR, &l.type, "<string>",
		  "Ignored; accepted for compatibility.", NULL },
		{ "bearer-token-file", OPT_STR, &l.bearer_file, "<string>",
		  "File that contains the JWT to log in with.", NULL },
		{ "token-sink-file", OPT_STR, &l.sink, "<string>",
		  "File to write the new token's secret to. An existing file "
		  "is replaced.", NULL },
		{ "meta", OPT_PAIRS, &l.meta, "<key=value>",
		  "Add this pair to the token's description.", NULL },
		{ 0 }
	};
	struct answer	 ans;
	char		*bearer = NULL, *body, *path;
	int		 a, rc;

	if ((a = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc > a) {
		fprintf(stderr, "Should have no non-flag arguments.\n");
		return 1;
	}
	if (!login_whole(&l) || (bearer = read_bearer(l.bearer_file)) == NULL)
		return 1;
	/* Who logs in has no token yet. */
	c->target.token = c->target.token_file = NULL;
	body = login_body(&l, bearer);
	strs_clear(&l.meta);
	free(bearer);
	path = acl_path(c, "login", "", NULL);
	rc = request(c, "POST", path, body, "logging in", &ans);
	free(path);
	free(body);
	if (rc == -1)
		return 1;
	rc = keep_token(c, l.sink, text_of(ans.json, "SecretID"));
	answer_free(&ans);
	return rc;
}

int
cmd_logout(struct ctl *c, int argc, char **argv)
{
	int	 a, rc;

	if ((a = options(c, NULL, argc, argv, &rc)) == -1)
		return rc;
	if (argc > a) {
		fprintf(stderr, "Should have no non-flag arguments.\n");
		return 1;
	}
	return log_out(c);
}
