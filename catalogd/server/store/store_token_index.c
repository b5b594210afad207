/*
 * The secondary indexes of ACL tokens.  See store_token_index.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/acl/template.h"
#include "common/base/util.h"
#include "common/model/owner.h"

/* Fewer tokens of a subject are cheaper to count again than to follow. */
#define SUBJECT_KEEP_MIN	16

struct token_posting {
	RB_ENTRY(token_posting)		 entry;
	SLIST_ENTRY(token_posting)	 token_entry;
	struct acl_token_row		*token;
	const char			*value;		/* the token owns it */
	enum token_key			 key;
};

struct token_subject {
	RB_ENTRY(token_subject)	entry;
	struct subject_use	use;
	char			prefix[OWNER_SUBJECT_LEN + 1];
};

static int
posting_cmp(struct token_posting *a, struct token_posting *b)
{
	int	c;

	if (a->key != b->key)
		return a->key < b->key ? -1 : 1;
	c = strcasecmp(a->value, b->value);
	return c != 0 ? c : strcmp(a->token->row.id, b->token->row.id);
}

static int
subject_cmp(struct token_subject *a, struct token_subject *b)
{
	return strcasecmp(a->prefix, b->prefix);
}

RB_GENERATE_INTERNAL(token_postings, token_posting, entry, posting_cmp,
    __attribute__((unused)) static)
RB_GENERATE_INTERNAL(token_subjects, token_subject, entry, subject_cmp,
    __attribute__((unused)) static)

/* ---- subjects ---- */

static struct token_subject
subject_of(const char *accessor)
{
	struct token_subject	x = { 0 };

	memcpy(x.prefix, accessor, strnlen(accessor, OWNER_SUBJECT_LEN));
	return x;
}

static struct token_subject *
subject_find(struct store *s, const char *accessor)
{
	struct token_subject	want = subject_of(accessor);

	return RB_FIND(token_subjects, &s->acl.subjects, &want);
}

static bool
count_token(const struct acl_token *t, void *arg)
{
	struct subject_use	*use = arg;

	use->tokens++;
	use->bytes += strlen(str_or(t->description, ""));
	return true;
}

struct subject_use
store_acl_subject_use(struct store *s, const char *prefix)
{
	struct token_subject	*kept = subject_find(s, prefix);
	struct token_subject	 x = subject_of(prefix);

	if (kept != NULL)
		return kept->use;
	acl_each_accessor(s, x.prefix, count_token, &x.use);
	if (x.use.tokens >= SUBJECT_KEEP_MIN) {
		kept = memcpy(xmalloc(sizeof(x)), &x, sizeof(x));
		RB_INSERT(token_subjects, &s->acl.subjects, kept);
	}
	return x.use;
}

/* ---- following the rows ---- */

static void
post(struct store *s, struct acl_token_row *t, enum token_key key,
    const char *value)
{
	struct token_posting	*p;

	if (str_empty(value))
		return;
	p = xmalloc(sizeof(*p));
	*p = (struct token_posting){ .token = t, .value = value, .key = key };
	if (RB_INSERT(token_postings, &s->acl.postings, p) == NULL)
		SLIST_INSERT_HEAD(&t->postings, p, token_entry);
	else
		free(p);
}

void
token_index_add(struct store *s, struct acl_token_row *row)
{
	struct token_subject	*subject = subject_find(s, row->row.name);
	const struct acl_token	*t = &row->t;

	if (subject != NULL)
		(void)count_token(t, &subject->use);
	for (size_t i = 0; i < t->policies.n; i++)
		post(s, row, TOKEN_KEY_POLICY, t->policies.item[i].id);
	for (size_t i = 0; i < t->roles.n; i++)
		post(s, row, TOKEN_KEY_ROLE, t->roles.item[i].id);
	post(s, row, TOKEN_KEY_METHOD, t->auth_method);
	for (size_t i = 0; i < t->service_identities.n; i++)
		post(s, row, TOKEN_KEY_SERVICE,
		    t->service_identities.item[i].service);
	for (size_t i = 0; i < t->templated.n; i++)
		if (str_equal(t->templated.item[i].name, ACL_TEMPLATE_SERVICE))
			post(s, row, TOKEN_KEY_SERVICE,
			    acl_templated_variable(&t->templated.item[i]));
	if (t->node_identities.n == 1)
		post(s, row, TOKEN_KEY_NODE, t->node_identities.item[0].node);
}

void
token_index_remove(struct store *s, struct acl_token_row *row)
{
	struct token_subject	*subject = subject_find(s, row->row.name);
	struct token_posting	*p;

	while ((p = SLIST_FIRST(&row->postings)) != NULL) {
		SLIST_REMOVE_HEAD(&row->postings, token_entry);
		RB_REMOVE(token_postings, &s->acl.postings, p);
		free(p);
	}
	if (subject == NULL)
		return;
	subject->use.bytes -= strlen(str_or(row->t.description, ""));
	if (--subject->use.tokens < SUBJECT_KEEP_MIN) {
		RB_REMOVE(token_subjects, &s->acl.subjects, subject);
		free(subject);
	}
}

/* ---- reading ---- */

void
store_each_acl_token_with(const struct store *s, enum token_key key,
    const char *value, store_acl_token_fn *fn, void *arg)
{
	struct acl_token_row	 first = { .row.id = "" };
	struct token_posting	 want = {
		.token = &first, .value = value, .key = key
	};
	struct token_posting	*p;

	for (p = RB_NFIND(token_postings,
	    (struct token_postings *)(uintptr_t)&s->acl.postings, &want);
	    p != NULL && p->key == key && strcasecmp(p->value, value) == 0;
	    p = RB_NEXT(token_postings, NULL, p))
		if (!store_visit(s) || !fn(acl_view(s, &p->token->row), arg))
			return;
}
