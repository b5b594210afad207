/*
 * The text of a policy into rules.  See acl.h.
 */
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/acl/index.h"
#include "common/codec/hcl_parse.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"

/* A kind of rule, and what Consul calls it in errors. */
struct kind {
	const char		*word;
	enum acl_resource	 resource;
	bool			 prefix;
	const char		*name;	/* NULL: acl = "read" */
};
/* In the order in which Consul looks at them. */
static const struct kind kinds[] = {
	{ "acl", ACL_ACL, true, NULL },
	{ "agent", ACL_AGENT, false, "Node" },
	{ "agent_prefix", ACL_AGENT, true, "Node" },
	{ "key", ACL_KEY, false, "Prefix" },
	{ "key_prefix", ACL_KEY, true, "Prefix" },
	{ "node", ACL_NODE, false, "Name" },
	{ "node_prefix", ACL_NODE, true, "Name" },
	{ "service", ACL_SERVICE, false, "Name" },
	{ "service_prefix", ACL_SERVICE, true, "Name" },
	{ "session", ACL_SESSION, false, "Node" },
	{ "session_prefix", ACL_SESSION, true, "Node" },
	{ "event", ACL_EVENT, false, "Event" },
	{ "event_prefix", ACL_EVENT, true, "Event" },
	{ "query", ACL_QUERY, false, "Prefix" },
	{ "query_prefix", ACL_QUERY, true, "Prefix" },
	{ "keyring", ACL_KEYRING, true, NULL },
	{ "operator", ACL_OPERATOR, true, NULL }
};

/* ---- rules ---- */

struct acl_rules *
acl_rules_new(void)
{
	struct acl_rules	*r = xcalloc(1, sizeof(*r));

	r->refs = 1;
	return r;
}

struct acl_rules *
acl_rules_hold(struct acl_rules *r)
{
	r->refs++;
	return r;
}

void
acl_rules_drop(struct acl_rules *r)
{
	size_t	 i;

	if (r == NULL || --r->refs > 0)
		return;
	acl_member_free(r->member);
	acl_index_free(r->index);
	for (i = 0; i < r->n; i++)
		free(r->rule[i].name);
	free(r->rule);
	free(r);
}

void
acl_rules_each_name(const struct acl_rules *r,
    void (*fn)(enum acl_resource, const char *name, void *arg), void *arg)
{
	size_t	 i;

	for (i = 0; i < r->n; i++)
		if (!r->rule[i].prefix)
			fn(r->rule[i].resource, r->rule[i].name, arg);
}

struct acl_rule *
acl_rules_add(struct acl_rules *r, enum acl_resource resource, bool prefix,
    const char *name, enum acl_level level)
{
	struct acl_rule	*rule;

	if ((r->n & (r->n - 1)) == 0)
		r->rule = xreallocarray(r->rule, r->n == 0 ? 1 : r->n * 2,
		    sizeof(*r->rule));
	rule = &r->rule[r->n++];
	memset(rule, 0, sizeof(*rule));
	rule->resource = resource;
	rule->prefix = prefix;
	rule->grant.level = (unsigned char)level;
	rule->name = xstrdup(name);
	return rule;
}

/* ---- what the text says ---- */

/* An attribute, which the text may set several times. */
struct attribute {
	char	*text;		/* the last value, or NULL */
	bool	 denies;	/* one of the values is "deny" */
};

/* A rule as it was written. */
struct said {
	const struct kind	*kind;
	char			*name;
	struct attribute	 policy, intentions;
	bool			 nameless;	/* no name can be like this */
};

struct reader {
	struct said	*said;
	size_t		 n;
	char		*why;
	const char	*repeated;	/* the first field that gets two values */
	unsigned	 repeated_line;	/* the line of its second value, or 0 */
};

static bool
is_word(const struct text_token *t, const char *word)
{
	size_t	 len = strlen(word), n;
	char	*s;
	bool	 same;

	progress();
	if (memchr(t->s, '\\', t->len) == NULL)
		return t->type == TEXT_STRING ? t->len == len + 2 &&
		    strncasecmp(t->s + 1, word, len) == 0 :
		    t->len == len && strncasecmp(t->s, word, len) == 0;
	s = text_value(t, &n);
	same = n == len && strcasecmp(s, word) == 0;
	free(s);
	return same;
}

/* Of a value that is something else than it should be.  Always false. */
static bool __attribute__((format(printf, 3, 4)))
refuse(struct reader *r, const struct text_token *at, const char *fmt, ...)
{
	va_list		 ap;
	struct wbuf	 w;

	wb_init(&w, 0);
	if (at->line != 0)
		wb_printf(&w, "At %u:%u: ", at->line, at->col);
	else
		wb_str(&w, "At -: ");
	va_start(ap, fmt);
	wb_vprintf(&w, fmt, ap);
	va_end(ap);
	r->why = wb_detach_str(&w);
	return false;
}

/* Where Consul sees the beginning of an object: at its first member. */
static const struct text_token *
inside(const struct text_node *n)
{
	return n->kind == TEXT_OBJECT && n->child != NULL ?
	    &n->child->key[0] : &n->tok;
}

static const char *
type_of(const struct text_node *n)
{
	return n->kind == TEXT_LITERAL ? "*ast.LiteralType" :
	    n->kind == TEXT_LIST ? "*ast.ListType" : "*ast.ObjectList";
}

/* If this key is the field's: its text, in place of what it was before. */
static bool
read_text(struct reader *r, const struct text_node *m,
    const struct text_token *key, const char *field, const char *path,
    struct attribute *a)
{
	enum text_type	 type = m->tok.type;
	size_t		 len;
	char		*old = a->text;

	if (!is_word(key, field))
		return true;
	if (m->kind != TEXT_LITERAL || type == TEXT_BOOL || type == TEXT_FLOAT)
		return refuse(r, inside(m), "%s: unknown type for string %s",
		    path, type_of(m));
	a->text = text_value(&m->tok, &len);
	a->denies = a->denies || strcasecmp(a->text, "deny") == 0;
	if (r->repeated == NULL && !str_empty(old) && !str_equal(old, a->text)) {
		r->repeated = field;
		r->repeated_line = key->line;
	}
	free(old);
	return true;
}

/* A field of an object; what stands for one may be the field itself. */
static bool
read_field(struct reader *r, const struct text_node *obj, const char *field,
    const char *path, struct attribute *a)
{
	const struct text_node	*m;

	if (obj->kind == TEXT_LITERAL)
		return read_text(r, obj, &obj->key[0], field, path, a);
	for (m = obj->child; m != NULL; m = m->next)
		if (m->nkeys > 1 && is_word(&m->key[0], field))
			return refuse(r, &m->key[1], "%s: unknown type for "
			    "string *ast.ObjectList", path);
	for (m = obj->child; m != NULL; m = m->next)
		if (!read_text(r, m, &m->key[0], field, path, a))
			return false;
	return true;
}

static struct said *
say(struct reader *r, const struct kind *k, const struct text_token *name)
{
	struct said	*s;
	size_t		 len;

	if ((r->n & (r->n - 1)) == 0)
		r->said = xreallocarray(r->said, r->n == 0 ? 1 : r->n * 2,
		    sizeof(*r->said));
	s = &r->said[r->n++];
	*s = (struct said){ .kind = k };
	s->name = text_value(name, &len);
	s->nameless = strlen(s->name) != len;
	return s;
}

/* A field of a rule.  key: the rule's name, and what may follow it. */
static bool
read_said(struct reader *r, const struct text_node *body,
    const struct text_token *key, size_t nkeys, const char *field,
    size_t index, struct attribute *a)
{
	char	 path[64];

	(void)snprintf(path, sizeof(path), "root.%s[%zu].%s",
	    r->said[r->n - 1].kind->word, index, field);
	/* To Consul, key "a" "b" {} is key "a" { b = {} }. */
	return nkeys == 2 ? read_text(r, body, key + 1, field, path, a) :
	    read_field(r, body, field, path, a);
}

static bool
read_rule(struct reader *r, const struct kind *k, const struct text_node *body,
    const struct text_token *key, size_t nkeys, size_t index)
{
	struct said	*s = say(r, k, key);

	if (nkeys != 2 && body->kind == TEXT_LIST)
		return refuse(r, &body->tok, "root.%s[%zu]: not an object type "
		    "for struct (%s)", k->word, index, type_of(body));
	return read_said(r, body, key, nkeys, "Policy", index, &s->policy) &&
	    (k->resource != ACL_SERVICE || read_said(r, body, key, nkeys,
	    "Intentions", index, &s->intentions));
}

/* key { "a" { policy = "read" } }, or something that is no rule. */
static bool
read_group(struct reader *r, const struct kind *k, const struct text_node *n)
{
	const struct text_node	*m = n->child;
	size_t			 i;

	if (n->kind == TEXT_LITERAL)
		return refuse(r, &n->tok, "unknown slice type: %s",
		    type_of(n));
	if (n->kind == TEXT_LIST && m != NULL)
		return m->kind == TEXT_OBJECT ? refuse(r, inside(m),
		    "root.%s[0]: %s asked for 'key', impossible", k->word,
		    k->name) : refuse(r, &m->tok, "root.%s[0]: not an object "
		    "type for struct (%s)", k->word, type_of(m));
	for (i = 0; m != NULL; m = m->next, i++)
		if (!read_rule(r, k, m, m->key, m->nkeys, i))
			return false;
	return true;
}

static bool
read_kind(struct reader *r, const struct kind *k, const struct text_node *root)
{
	const struct text_node	*m;
	size_t			 i = 0;

	for (m = root->child; m != NULL; m = m->next)
		if (m->nkeys > 1 && is_word(&m->key[0], k->word) &&
		    !read_rule(r, k, m, m->key + 1, m->nkeys - 1, i++))
			return false;
	for (m = root->child; m != NULL; m = m->next)
		if (m->nkeys == 1 && is_word(&m->key[0], k->word) &&
		    !read_group(r, k, m))
			return false;
	return true;
}

/* acl = "read" */
static bool
read_word(struct reader *r, const struct kind *k, const struct text_node *root)
{
	struct text_token	 nobody = { .type = TEXT_IDENT, .s = "" };
	struct attribute	 a = { 0 };
	char			 path[64];
	bool			 ok;

	(void)snprintf(path, sizeof(path), "root.%s", k->word);
	ok = read_field(r, root, k->word, path, &a);
	if (ok && (a.denies || !str_empty(a.text)))
		say(r, k, &nobody)->policy = a;
	else
		free(a.text);
	return ok;
}

/* A policy's own "id" and "revision", which its text cannot set. */
static bool
read_own(struct reader *r, const struct text_node *root)
{
	const struct text_node	*m;
	struct attribute	 id = { 0 };
	bool			 ok;

	ok = read_field(r, root, "id", "root.id", &id);
	free(id.text);
	for (m = root->child; ok && m != NULL; m = m->next)
		if (is_word(&m->key[0], "revision"))
			ok = refuse(r, m->nkeys > 1 ? &m->key[1] : inside(m),
			    "root.revision: unknown kind to decode into: "
			    "uint64");
	return ok;
}

static bool
is_in_syntax(const struct kind *k, enum acl_syntax syntax)
{
	return syntax != ACL_SYNTAX_OLD ||
	    (k->resource != ACL_ACL && (k->name == NULL || !k->prefix));
}

static bool
read_all(struct reader *r, const struct text_node *root, enum acl_syntax syntax)
{
	const struct kind	*k;
	bool			 old = syntax == ACL_SYNTAX_OLD;

	if (!old && !read_own(r, root))
		return false;
	for (k = kinds; k < kinds + NELEM(kinds); k++) {
		if (!is_in_syntax(k, syntax))
			continue;
		if (!(k->name == NULL ? read_word : read_kind)(r, k, root))
			return false;
	}
	return true;
}

/* ---- what it means ---- */

static struct acl_grant
grant_of(const char *word)
{
	static const char *const	 words[] = {
		[LEVEL_READ] = "read", [LEVEL_LIST] = "list",
		[LEVEL_WRITE] = "write", [LEVEL_DENY] = "deny"
	};
	struct acl_grant		 g = { 0 };
	unsigned char			 i;

	for (i = LEVEL_READ; i < NELEM(words); i++)
		if (strcasecmp(word, words[i]) == 0) {
			g.level = i;
			g.odd = i != LEVEL_DENY && strcmp(word, words[i]) != 0;
		}
	return g;
}

/* A deny wins among the values of an attribute, as it does among rules. */
static struct acl_grant
attribute_grant(const struct attribute *a)
{
	return grant_of(a->denies ? "deny" : str_or(a->text, ""));
}

static bool
is_good(struct acl_grant g, const struct kind *k)
{
	return g.level != LEVEL_NONE &&
	    (g.level != LEVEL_LIST || k->resource == ACL_KEY);
}

/* Describes a missing or invalid value.  Consul's error begins the same way. */
static char *
complain(const struct said *s, const char *field, const char *value)
{
	const struct kind	*k = s->kind;
	struct wbuf		 w;

	wb_init(&w, 0);
	wb_printf(&w, "Invalid %s%s policy: ", k->word,
	    strcmp(field, "policy") == 0 ? "" : " intentions");
	if (k->name == NULL) {
		go_quote(&w, value);
		return wb_detach_str(&w);
	}
	wb_printf(&w, "the rule %s ", k->word);
	go_quote(&w, s->name);
	if (*value == '\0')
		wb_printf(&w, " does not set \"%s\"; check the spelling, and "
		    "set it to", field);
	else {
		wb_printf(&w, " sets \"%s\" to ", field);
		go_quote(&w, value);
		wb_str(&w, "; it must be");
	}
	wb_printf(&w, " read, %swrite or deny",
	    k->resource == ACL_KEY ? "list, " : "");
	return wb_detach_str(&w);
}

/* NULL, or what is wrong with it. */
static char *
add_said(struct acl_rules *r, const struct said *s, enum acl_syntax syntax)
{
	const char	*policy = str_or(s->policy.text, "");
	const char	*intentions = str_or(s->intentions.text, "");
	struct acl_rule	*rule;

	progress();
	if ((*policy != '\0' || s->kind->name != NULL) &&
	    !is_good(grant_of(policy), s->kind))
		return complain(s, "policy", policy);
	if (*intentions != '\0' && !is_good(grant_of(intentions), s->kind))
		return complain(s, "intentions", intentions);
	if (s->nameless)
		return NULL;
	rule = acl_rules_add(r, s->kind->resource, s->kind->prefix ||
	    syntax == ACL_SYNTAX_OLD, s->name, LEVEL_NONE);
	rule->grant = attribute_grant(&s->policy);
	rule->intentions = attribute_grant(&s->intentions);
	return NULL;
}

/* Stored policies may have any value here, so an invalid one is ignored. */
static void
add_mesh(struct acl_rules *rules, const struct text_node *root)
{
	struct reader		 r = { 0 };
	struct acl_grant	 g = { 0 };
	struct attribute	 a = { 0 };

	if (read_field(&r, root, "mesh", "root.mesh", &a))
		g = attribute_grant(&a);
	if (g.level != LEVEL_NONE)
		acl_rules_add(rules, ACL_MESH, true, "", LEVEL_NONE)->grant = g;
	free(a.text);
	free(r.why);
}

static void
reader_clear(struct reader *r)
{
	size_t	 i;

	for (i = 0; i < r->n; i++) {
		progress();
		free(r->said[i].name);
		free(r->said[i].policy.text);
		free(r->said[i].intentions.text);
	}
	free(r->said);
}

struct acl_rules *
acl_rules_parse(const char *text, enum acl_syntax syntax, char **why)
{
	struct reader		 reader = { 0 };
	struct acl_rules	*r = acl_rules_new();
	struct text		 t;
	char			*wrong = NULL;
	size_t			 i;

	if (text_parse(&t, text, strlen(text), &reader.why) == 0) {
		(void)read_all(&reader, t.root, syntax);
		if (syntax != ACL_SYNTAX_OLD)
			add_mesh(r, t.root);
		text_clear(&t);
	}
	if (reader.why != NULL)
		xasprintf(&wrong, "Failed to parse ACL rules: %s", reader.why);
	for (i = 0; wrong == NULL && i < reader.n; i++)
		wrong = add_said(r, &reader.said[i], syntax);
	free(reader.why);
	reader_clear(&reader);
	if (wrong == NULL)
		return r;
	acl_rules_drop(r);
	*why = wrong;
	return NULL;
}

/* ---- unknown names ---- */

#define UNKNOWN_MAX		5	/* names in a warning */
#define UNKNOWN_BYTES_MAX	40	/* of each name */

struct unknown {
	struct wbuf	 names;
	size_t		 n;
	bool		 only_denials;
};

static bool
contains_deny(const struct text_node *n)
{
	for (const struct text_node *m = n->child; m != NULL; m = m->next)
		if (contains_deny(m))
			return true;
	return n->kind == TEXT_LITERAL && is_word(&n->tok, "deny");
}

static void
add_unknown(struct unknown *u, const struct text_node *m)
{
	size_t	 i, len;
	char	*name;

	if ((u->only_denials && !contains_deny(m)) || u->n++ >= UNKNOWN_MAX)
		return;
	name = text_value(&m->key[0], &len);
	wb_str(&u->names, u->n > 1 ? ", \"" : "\"");
	for (i = 0; i < len && i < UNKNOWN_BYTES_MAX; i++)
		wb_u8(&u->names, name[i] >= ' ' && name[i] <= '~' ?
		    (uint8_t)name[i] : '?');
	wb_str(&u->names, "\"");
	free(name);
}

static void
check_fields(struct unknown *u, const struct kind *k,
    const struct text_node *rule)
{
	const struct text_node	*m;

	if (rule->kind != TEXT_OBJECT)
		return;
	for (m = rule->child; m != NULL; m = m->next)
		if (!is_word(&m->key[0], "policy") &&
		    (k->resource != ACL_SERVICE ||
		    !is_word(&m->key[0], "intentions")))
			add_unknown(u, m);
}

/* Later versions of Consul have these rules, so they are not misspelled. */
static bool
is_later_rule(const struct text_token *key)
{
	return is_word(key, "mesh") || is_word(key, "peering");
}

static void
check_names(struct unknown *u, const struct text_node *m,
    enum acl_syntax syntax)
{
	const struct kind	*k;
	const struct text_node	*rule;

	for (k = kinds; k < kinds + NELEM(kinds); k++)
		if (is_in_syntax(k, syntax) && is_word(&m->key[0], k->word))
			break;
	if (k == kinds + NELEM(kinds)) {
		/* The old syntax lacks "acl", but never grants it either. */
		if (!is_later_rule(&m->key[0]) &&
		    !(u->only_denials && is_word(&m->key[0], "acl")))
			add_unknown(u, m);
	} else if (m->nkeys == 2)
		check_fields(u, k, m);
	else if (m->nkeys == 1 && m->kind == TEXT_OBJECT)
		for (rule = m->child; rule != NULL; rule = rule->next)
			check_fields(u, k, rule);
}

/* Returns the quoted names, which the caller frees, or NULL. */
static char *
unknown_names(const char *text, enum acl_syntax syntax, bool only_denials)
{
	const struct text_node	*m;
	struct unknown		 u = { .only_denials = only_denials };
	struct text		 t;
	char			*why = NULL;

	if (text_parse(&t, text, strlen(text), &why) == -1) {
		free(why);
		return NULL;
	}
	wb_init(&u.names, 0);
	for (m = t.root->child; m != NULL; m = m->next)
		check_names(&u, m, syntax);
	text_clear(&t);
	if (u.n > UNKNOWN_MAX)
		wb_printf(&u.names, " and %zu more", u.n - UNKNOWN_MAX);
	return u.n > 0 ? wb_detach_str(&u.names) : NULL;
}

static char *
names_warning(const char *text, enum acl_syntax syntax)
{
	char	*names = unknown_names(text, syntax, false), *warning = NULL;

	if (names != NULL)
		xasprintf(&warning, "unknown names in the rules have no "
		    "effect: %s; check their spelling", names);
	free(names);
	return warning;
}

char *
acl_rules_lost_denial(const char *text, enum acl_syntax syntax)
{
	char	*names = unknown_names(text, syntax, true), *error = NULL;

	if (names != NULL)
		xasprintf(&error, "Invalid ACL rules: a deny under an unknown "
		    "name would have no effect: %s; correct the name, or remove "
		    "the rule", names);
	free(names);
	return error;
}

/* Returns true if a level, such as "Read", is not in lower case. */
static bool
has_odd_level(const char *text, enum acl_syntax syntax)
{
	struct acl_rules	*r;
	char			*why = NULL;
	bool			 odd = false;

	if ((r = acl_rules_parse(text, syntax, &why)) == NULL) {
		free(why);
		return false;
	}
	for (size_t i = 0; i < r->n && !odd; i++)
		odd = r->rule[i].grant.odd || r->rule[i].intentions.odd;
	acl_rules_drop(r);
	return odd;
}

/* Appends a sentence to a warning, which may be NULL. */
static void
add_warning(char **warning, const char *more)
{
	char	*old = *warning;

	xasprintf(warning, "%s%s%s", str_or(old, ""),
	    old != NULL ? ". Also, " : "", more);
	free(old);
}

static bool
has_namespace(const char *text)
{
	struct text	 t;
	char		*why = NULL;
	bool		 found = false;

	if (text_parse(&t, text, strlen(text), &why) == -1) {
		free(why);
		return false;
	}
	for (const struct text_node *m = t.root->child; m != NULL; m = m->next)
		found = found || is_word(&m->key[0], "namespace") ||
		    is_word(&m->key[0], "namespace_prefix");
	text_clear(&t);
	return found;
}

/* Warns of the first attribute that is repeated with another value. */
static void
warn_of_repeats(char **warning, const char *text, enum acl_syntax syntax)
{
	struct reader		r = { 0 };
	struct attribute	mesh = { 0 };
	struct text		t;
	char			line[32] = "", more[192];

	if (text_parse(&t, text, strlen(text), &r.why) == 0) {
		if (read_all(&r, t.root, syntax) && syntax != ACL_SYNTAX_OLD)
			(void)read_field(&r, t.root, "mesh", "root.mesh", &mesh);
		text_clear(&t);
	}
	if (r.repeated_line > 0)
		(void)snprintf(line, sizeof(line), " in line %u",
		    r.repeated_line);
	if (r.repeated != NULL) {
		(void)snprintf(more, sizeof(more), "the attribute \"%c%s\" is "
		    "repeated%s with another value; remove all but one",
		    tolower((unsigned char)r.repeated[0]), r.repeated + 1, line);
		add_warning(warning, more);
	}
	free(mesh.text);
	free(r.why);
	reader_clear(&r);
}

char *
acl_rules_warning(const char *text, enum acl_syntax syntax)
{
	char	*warning = names_warning(text, syntax);

	if (has_namespace(text))
		add_warning(&warning, "disco has no namespaces, so the rules "
		    "in a namespace block do not count; move them out of it");
	if (has_odd_level(text, syntax))
		add_warning(&warning, "write the levels read, list and write "
		    "in lower case, or any other rule for the same name "
		    "overrides them");
	warn_of_repeats(&warning, text, syntax);
	if (hcl_lone_return(text) > 0)
		add_warning(&warning, HCL_LONE_RETURN);
	return warning;
}
