/*
 * Mistakes in the template of a configuration.  See template.h.
 */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discod/config/template.h"

#define ACL_PREFIX	"acl."

/* Shells, Go, Jinja and ERB leave these behind. */
static const char *const placeholders[] = {
	"*${*}*", "$(*)", "*{{*}}*", "*<%*%>*", "<no value>"
};

/* These keys protect something only while they have a value. */
static const struct {
	enum key	 key;
	bool		 servers_only;
	const char	*effect;
} protections[] = {
	{ KEY_ENCRYPT, false, "a new agent does not encrypt its gossip" },
	{ KEY_ACL_DEFAULT, false,
	  "it stays as it last was, and is deny on a new host" },
	{ KEY_ACL_DOWN, false, "cached tokens stay valid during an outage" },
	{ KEY_TOKEN_MASTER, true,
	  "any caller can bootstrap the ACLs of a new cluster" },
	{ KEY_INTENTION_POLICY, false,
	  "the mesh follows the default policy of the ACLs" },
	{ KEY_CERT_FILE, false, "the agent lacks its certificate" },
	{ KEY_RPC_CERT, false, "RPC lacks its certificate" },
	{ KEY_HTTPS_CERT, false, "HTTPS lacks its certificate" },
	{ KEY_JWT_ISSUER, true, "a JWT may name any issuer" }
};

void
template_note_empty(struct values *vs, const struct strmap *empty)
{
	for (size_t i = 0; i < KEY_MAX; i++) {
		struct value	*v = &vs->v[i];
		const char	*name;

		if (v->where != NULL &&
		    (name = strmap_get(empty, v->where)) != NULL)
			str_set(&v->empty_variable, name);
	}
}

static bool
is_placeholder(const char *text)
{
	static const char	upper[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";

	for (size_t i = 0; i < NELEM(placeholders); i++)
		if (fnmatch(placeholders[i], text, 0) == 0)
			return true;
	return text[0] == '$' && text[1] != '\0' &&
	    text[1 + strspn(text + 1, upper)] == '\0';
}

static bool
has_effect(const struct values *v, enum key key)
{
	const struct key_info	*k = &config_keys[key];

	if (strncmp(k->path, ACL_PREFIX, strlen(ACL_PREFIX)) == 0)
		return v_bool(v, KEY_ACL_ENABLED);
	return (k->flags & KF_WARN) == 0;
}

/* Frees the text. */
static void
report(struct config *c, enum key key, char *text)
{
	const char	*path = config_keys[key].path;

	strmap_put(&c->mistakes, path, text);
	warning(&c->warnings, v_where(c->values, key), "%s", text);
	free(text);
}

bool
template_is_placeholder(const struct values *v, enum key key)
{
	return has_effect(v, key) && v_str(v, key) != NULL &&
	    is_placeholder(v_str(v, key));
}

/* These two tokens would give permissions to any client that guesses them. */
static void
report_placeholder(struct config *c, enum key key, bool expanded)
{
	const char	*effect = "";
	char		*text;

	if (key == KEY_TOKEN_MASTER) {
		str_set(&c->catalog.acl.master, NULL);
		effect = "; it is not used, but an existing token with that "
		    "secret stays valid until you delete it";
	} else if (key == KEY_TOKEN_AGENT_MASTER) {
		str_set(&c->catalog.acl.agent_master, NULL);
		effect = "; it is not used";
	}
	xasprintf(&text, "%s is the text of a placeholder, which others can "
	    "guess; %s%s", config_keys[key].path, expanded ?
	    "-config-env replaces only ${NAME}, and only in files" :
	    "only -config-env replaces ${NAME}", effect);
	report(c, key, text);
}

void
template_check(struct config *c, bool expanded)
{
	const struct values	*v = c->values;
	char			*text;

	for (enum key key = 0; key < KEY_MAX; key++)
		if ((config_keys[key].flags & KF_SECRET) &&
		    template_is_placeholder(v, key))
			report_placeholder(c, key, expanded);
	for (size_t i = 0; i < NELEM(protections); i++) {
		enum key	key = protections[i].key;

		if (v->v[key].empty_variable == NULL || !has_effect(v, key) ||
		    (v_str(v, key) != NULL && key != KEY_ACL_DEFAULT) ||
		    (protections[i].servers_only && !v_bool(v, KEY_SERVER)))
			continue;
		xasprintf(&text, "%s has no value because the environment "
		    "variable %s is empty, so %s", config_keys[key].path,
		    v->v[key].empty_variable, protections[i].effect);
		report(c, key, text);
	}
}
