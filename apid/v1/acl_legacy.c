/*
 * /v1/acl as it was before tokens had policies: a token is its secret, with rules
 * of its own.  And the translation of such rules into the current syntax.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/acl.h"
#include "common/types/errors.h"
#include "common/types/rpc.h"

/* ---- old tokens: those of the primary datacenter ---- */

static const char *
primary_of(const struct request *r)
{
	return str_or(r->apid->agent.primary_datacenter,
	    r->apid->agent.datacenter);
}

/* Sends a request to change a token; its id is answered, unless it is gone. */
static void
apply(struct request *r, struct old_acl_set *q, const char *op, answered_fn *fn)
{
	str_set(&q->datacenter, primary_of(r));
	str_set(&q->token, token_of(r));
	str_set(&q->op, op);
	ask_catalogd(r, "ACL.Apply", &old_acl_set_schema, q, fn);
}

/* Is there a secret behind the route's path?  False: replied 400. */
static bool
names_acl(struct request *r)
{
	if (*r->tail == '\0')
		reply_text(r, 400, "Missing ACL");
	return *r->tail != '\0';
}

void
ep_old_acl_set(struct request *r)
{
	struct old_acl_set	q = { 0 };
	struct json		*tree;

	if (refuse_without_acls(r))
		return;
	if (r->body.len > 0 && ((tree = acl_body_tree(r)) == NULL ||
	    tree_json(r, tree, &old_acl_schema, SJ_STRICT | SJ_FOLD,
	    &q.acl) == -1))
		return;
	if (str_empty(q.acl.type))
		str_set(&q.acl.type, "client");
	if (strcmp(r->route->arg, "update") == 0 && str_empty(q.acl.id))
		reply_text(r, 400, "ACL ID must be set");
	else
		apply(r, &q, "set", done_id);
	schema_clear(&old_acl_set_schema, &q);
}

void
ep_old_acl_destroy(struct request *r)
{
	struct old_acl_set	q = { 0 };

	if (refuse_without_acls(r) || !names_acl(r))
		return;
	str_set(&q.acl.id, r->tail);
	apply(r, &q, "delete", done_true);
	schema_clear(&old_acl_set_schema, &q);
}

static void
list_shown(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, false);
	reply_rows(r, &old_acls_answer_schema, body, len);
}

static void
ask_one(struct request *r, answered_fn *fn)
{
	struct old_acl_get	q = { 0 };
	struct read_options	o;

	if (refuse_without_acls(r) || !names_acl(r) ||
	    read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.datacenter, primary_of(r));
	str_set(&q.id, r->tail);
	ask_catalogd(r, "ACL.Get", &old_acl_get_schema, &q, fn);
	schema_clear(&old_acl_get_schema, &q);
	read_options_clear(&o);
}

void
ep_old_acl_info(struct request *r)
{
	ask_one(r, list_shown);
}

void
ep_old_acl_list(struct request *r)
{
	struct dc_request	q = { 0 };
	struct read_options	o;

	if (refuse_without_acls(r) || read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.datacenter, primary_of(r));
	ask_catalogd(r, "ACL.List", &dc_request_schema, &q, list_shown);
	schema_clear(&dc_request_schema, &q);
	read_options_clear(&o);
}

/* Has a new token made that is like the one that was asked for. */
static void
clone(struct request *r, const uint8_t *body, size_t len)
{
	struct old_acls_answer	a;
	struct old_acl_set	q = { 0 };

	if (decoded(r, &old_acls_answer_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	if (a.acls.n == 0)
		reply_text(r, 403, ERR_PERMISSION_DENIED);
	else {
		schema_copy(&old_acl_schema, &q.acl, &a.acls.item[0]);
		str_set(&q.acl.id, NULL);
		apply(r, &q, "set", done_id);
	}
	schema_clear(&old_acl_set_schema, &q);
	schema_clear(&old_acls_answer_schema, &a);
}

void
ep_old_acl_clone(struct request *r)
{
	ask_one(r, clone);
}

/* ---- rules ---- */

static void
reply_rules(struct request *r, char *rules)
{
	if (*rules == '\0')
		reply_empty(r, 200);
	else
		reply_text(r, 200, "%s", rules);
	free(rules);
}

void
ep_acl_translate(struct request *r)
{
	char	*old, *rules, *why = NULL;

	if (refuse_without_acls(r) ||
	    refuse_nul_in_rules(r, r->body.p, r->body.len))
		return;
	old = xmemdup_str(r->body.p, r->body.len);
	if ((rules = acl_rules_translate(old, &why)) != NULL)
		reply_rules(r, rules);
	else
		reply_text(r, 400, "Bad request: %s", why);
	free(why);
	free(old);
}

static void
token_rules(struct request *r, const uint8_t *body, size_t len)
{
	struct acl_token_answer	 a;
	char			*rules, *why = NULL;

	if (decoded(r, &acl_token_answer_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	if (a.acl == NULL)
		reply_text(r, 403, ERR_ACL_NOT_FOUND);
	else if (str_empty(a.acl->rules))
		reply_text(r, 500, "The specified token does not have any "
		    "rules set");
	else if ((rules = acl_rules_translate(a.acl->rules, &why)) != NULL)
		reply_rules(r, rules);
	else
		reply_text(r, 500, "Failed to parse legacy rules: %s", why);
	free(why);
	schema_clear(&acl_token_answer_schema, &a);
}

/* The path ends in the accessor of a token that has rules. */
void
ep_acl_translate_token(struct request *r)
{
	struct acl_token_get	q = { 0 };
	struct read_options	o;

	if (refuse_without_acls(r))
		return;
	if (*r->tail == '\0') {
		reply_text(r, 400, "Bad request: Missing token ID");
		return;
	}
	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	q.min_query_index = 0;		/* it never waits */
	str_set(&q.id, r->tail);
	str_set(&q.id_type, "accessor");
	ask_catalogd(r, "ACL.TokenRead", &acl_token_get_schema, &q,
	    token_rules);
	schema_clear(&acl_token_get_schema, &q);
	read_options_clear(&o);
}
