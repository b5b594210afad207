/*
 * The agent's own tokens.  See tokens.h.  The file is Consul's, so that either
 * agent goes on with what the other was given; only the API's are in it.
 *
 * Without acl.enable_token_persistence, the file is marked as a fallback, and
 * its tokens yield to the configuration.  A file without the mark counts only
 * while that key is true, because earlier versions left it behind otherwise.
 */
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/tokens.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define FILE_BYTES_MAX	65536		/* all tokens, of any length */

/* In the order in which Consul writes them; later versions call one anew. */
#define KEPT_TOKENS(F, T)						\
	F(T, STR, , replication, "replication", S_OMIT, NULL)		\
	F(T, STR, , agent_master, "agent_master", S_OMIT,		\
	    "agent_recovery")						\
	F(T, STR, , default_token, "default", S_OMIT, NULL)		\
	F(T, STR, , agent, "agent", S_OMIT, NULL)			\
	F(T, STR, , files, "config_file_service_registration", S_OMIT,	\
	    NULL)							\
	F(T, STR, , dns, "dns", S_OMIT, NULL)			\
	F(T, STR, , external, "external_checks", S_OMIT, NULL)	\
	F(T, BOOL, , fallback, "disco_fallback", S_OMIT, NULL)
SCHEMA_DECLARE(kept_tokens, KEPT_TOKENS)
SCHEMA_DEFINE(kept_tokens, KEPT_TOKENS)

static const struct {
	const char	*name;
	size_t		 kept, conf;	/* where each struct has it */
} own[OWN_TOKENS] = {
#define OWN(member, name) { name, offsetof(struct kept_tokens, member),	\
	offsetof(struct conf_acl, member) }
	[TOKEN_DEFAULT] = OWN(default_token, "default"),
	[TOKEN_AGENT] = OWN(agent, "agent"),
	[TOKEN_AGENT_MASTER] = OWN(agent_master, "agent_master"),
	[TOKEN_REPLICATION] = OWN(replication, "replication"),
	[TOKEN_DNS] = OWN(dns, "dns"),
	[TOKEN_FILES] = OWN(files, "config_file_service_registration"),
	[TOKEN_EXTERNAL] = OWN(external, "external_checks"),
#undef OWN
};

struct tokens {
	char	*path;			/* NULL: nothing is kept */
	bool	 persist;		/* The API's tokens are stored. */
	bool	 fallback;		/* They yield to the configuration. */
	bool	 replaced;		/* see tokens_file_is_outdated() */
	struct {
		char	*secret;
		bool	 by_api;
		bool	 in_conf;	/* The configuration has one. */
	} token[OWN_TOKENS];
};

struct tokens *
tokens_new(const char *dir)
{
	struct tokens	*t = xcalloc(1, sizeof(*t));

	/* "/" would make "//acl-tokens.json". */
	if (!str_empty(dir))
		xasprintf(&t->path, "%s/" TOKENS_FILE,
		    strcmp(dir, "/") == 0 ? "" : dir);
	return t;
}

void
tokens_free(struct tokens *t)
{
	size_t	 i;

	if (t == NULL)
		return;
	for (i = 0; i < OWN_TOKENS; i++)
		free(t->token[i].secret);
	free(t->path);
	free(t);
}

static char **
kept_member(struct kept_tokens *k, size_t which)
{
	return (char **)(void *)((char *)k + own[which].kept);
}

static const char *
configured(const struct conf_acl *c, size_t which)
{
	return str_or(*(char *const *)(const void *)((const char *)c +
	    own[which].conf), "");
}

/* ---- the file ---- */

/* A file that is not understood stays as it is until the API sets a token. */
static void
read_kept(const struct tokens *t, struct kept_tokens *k)
{
	struct json	*j;
	char		*text, err[256];
	size_t		 len;

	memset(k, 0, sizeof(*k));
	if (t->path == NULL)
		return;
	if ((text = file_read(t->path, FILE_BYTES_MAX, &len)) == NULL) {
		if (errno != ENOENT)
			log_warn("ignoring the tokens set through the API: "
			    "cannot read %s", t->path);
		return;
	}
	if ((j = json_parse(text, len, err, sizeof(err))) == NULL ||
	    schema_json_decode(&kept_tokens_schema, j, 0, k, err, sizeof(err),
	    NULL) == -1)
		log_warnx("cannot parse %s: %s; ignoring the tokens set "
		    "through the API", t->path, err);
	else if (t->fallback && !k->fallback) {
		log_info("ignoring %s: its tokens need "
		    "acl.enable_token_persistence", t->path);
		schema_clear(&kept_tokens_schema, k);
	}
	json_free(j);
	explicit_bzero(text, len);
	free(text);
}

char *
tokens_file_with(const struct tokens *t, enum own_token which,
    const char *secret)
{
	struct kept_tokens	 k = { .fallback = t->fallback };
	struct jw		*w;
	char			*text;
	size_t			 i, len;

	if (!t->persist || t->path == NULL)
		return NULL;
	for (i = 0; i < OWN_TOKENS; i++)
		if (t->token[i].by_api)
			*kept_member(&k, i) = t->token[i].secret; /* borrowed */
	if (which != OWN_TOKENS)
		*kept_member(&k, which) = (char *)(uintptr_t)secret;
	w = jw_new(false);
	schema_json_encode(&kept_tokens_schema, &k, w);
	text = xstrdup(jw_text(w, &len));
	jw_free(w);
	return text;
}

bool
tokens_file_is_outdated(const struct tokens *t)
{
	return t->replaced;
}

/* ---- the tokens ---- */

bool
tokens_configure(struct tokens *t, const struct conf_acl *c)
{
	struct kept_tokens	 k;
	const char		*kept, *conf, *now;
	bool			 others = false;
	size_t			 i;

	t->persist = c->persist || c->persist_unset;
	t->fallback = c->persist_unset;
	read_kept(t, &k);
	/* A fallback that stayed would return with the removal of the key. */
	t->replaced = !t->persist && k.fallback;
	if (!t->persist)
		schema_clear(&kept_tokens_schema, &k);
	for (i = 0; i < OWN_TOKENS; i++) {
		conf = configured(c, i);
		t->token[i].in_conf = *conf != '\0';
		if (t->token[i].by_api)
			continue;
		kept = str_or(*kept_member(&k, i), "");
		if (k.fallback && *kept != '\0' && *conf != '\0') {
			log_info("acl.tokens.%s replaces the token that was set "
			    "through the API", own[i].name);
			t->replaced = true;
			kept = "";
		}
		t->token[i].by_api = *kept != '\0';
		if (*kept != '\0' && *conf != '\0')
			log_warnx("acl.tokens.%s is overridden by a token set "
			    "through the API", own[i].name);
		now = *kept != '\0' ? kept : conf;
		others |= (i == TOKEN_DEFAULT || i == TOKEN_AGENT) &&
		    strcmp(str_or(t->token[i].secret, ""), now) != 0;
		str_set(&t->token[i].secret, now);
	}
	schema_clear(&kept_tokens_schema, &k);
	return others;
}

void
tokens_forget_api(struct tokens *t)
{
	for (size_t i = 0; i < OWN_TOKENS; i++)
		t->token[i].by_api = false;
}

const char *
tokens_from_api(const struct tokens *t, enum own_token which)
{
	return t->token[which].by_api ? str_or(t->token[which].secret, "") :
	    NULL;
}

const char *
tokens_get(const struct tokens *t, enum own_token which)
{
	if (which == TOKEN_EXTERNAL && str_empty(t->token[which].secret))
		which = TOKEN_AGENT;
	if ((which == TOKEN_AGENT || which == TOKEN_DNS) &&
	    str_empty(t->token[which].secret))
		which = TOKEN_DEFAULT;
	return str_or(t->token[which].secret, "");
}

bool
tokens_is_volatile(const struct tokens *t, enum own_token which)
{
	return t->token[which].by_api && t->path != NULL &&
	    (!t->persist || (t->fallback && t->token[which].in_conf));
}

void
tokens_set(struct tokens *t, enum own_token which, const char *secret)
{
	str_set(&t->token[which].secret, secret);
	t->token[which].by_api = true;
}

int
tokens_find(const char *name)
{
	static const struct { const char *name; enum own_token which; }
	    others[] = {
		{ "acl_token", TOKEN_DEFAULT },
		{ "acl_agent_token", TOKEN_AGENT },
		{ "acl_agent_master_token", TOKEN_AGENT_MASTER },
		{ "agent_recovery", TOKEN_AGENT_MASTER },
		{ "acl_replication_token", TOKEN_REPLICATION },
	};
	size_t	 i;

	for (i = 0; i < OWN_TOKENS; i++)
		if (strcmp(own[i].name, name) == 0)
			return (int)i;
	for (i = 0; i < NELEM(others); i++)
		if (strcmp(others[i].name, name) == 0)
			return (int)others[i].which;
	return -1;
}

const char *
tokens_name(enum own_token which)
{
	return own[which].name;
}
