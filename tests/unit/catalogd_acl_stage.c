/*
 * See catalogd_acl_stage.h.
 */
#include "tests/unit/catalogd_acl_stage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/authz.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

#define HOW(id, name, req, ans) const struct how id = {			\
	name, &req##_schema, ans						\
}
HOW(TOKEN_SET, "ACL.TokenSet", acl_token_set, &acl_token_schema);
HOW(TOKEN_CLONE, "ACL.TokenClone", acl_token_set, &acl_token_schema);
HOW(TOKEN_READ, "ACL.TokenRead", acl_token_get, &acl_token_answer_schema);
HOW(TOKEN_LIST, "ACL.TokenList", acl_token_list, &acl_tokens_answer_schema);
HOW(TOKEN_BATCH, "ACL.TokenBatchRead", acl_token_batch,
    &acl_token_batch_answer_schema);
HOW(TOKEN_DELETE, "ACL.TokenDelete", acl_token_delete, NULL);
HOW(POLICY_SET, "ACL.PolicySet", acl_policy_set, &acl_policy_schema);
HOW(POLICY_READ, "ACL.PolicyRead", acl_policy_get, &acl_policy_answer_schema);
HOW(POLICY_LIST, "ACL.PolicyList", dc_request, &acl_policy_list_answer_schema);
HOW(POLICY_RESOLVE, "ACL.PolicyResolve", acl_policy_batch,
    &acl_policies_answer_schema);
HOW(POLICY_DELETE, "ACL.PolicyDelete", acl_policy_delete, NULL);
HOW(ROLE_SET, "ACL.RoleSet", acl_role_set, &acl_role_schema);
HOW(ROLE_LIST, "ACL.RoleList", acl_role_list, &acl_roles_answer_schema);
HOW(ROLE_RESOLVE, "ACL.RoleResolve", acl_role_batch, &acl_roles_answer_schema);
HOW(ROLE_DELETE, "ACL.RoleDelete", acl_role_delete, NULL);
HOW(BOOTSTRAP, "ACL.BootstrapTokens", dc_request, &acl_token_schema);
HOW(REPLICATION, "ACL.ReplicationStatus", dc_request,
    &acl_replication_status_schema);

static char *
as_json(struct schema *s, const struct wbuf *body)
{
	const char	*why = "";
	struct jw	*j = jw_new(false);
	void		*obj = xcalloc(1, s->size);
	char		*text;
	size_t		 len;

	ck_assert_msg(schema_decode_all(s, body->p, body->len, obj, &why) == 0,
	    "%s: %s", s->name, why);
	schema_json_encode(s, obj, j);
	text = xstrdup(jw_text(j, &len));
	jw_free(j);
	schema_clear(s, obj);
	free(obj);
	return text;
}

static char *
as_text(const struct wbuf *body)
{
	const uint8_t	*p;
	struct rbuf	 rb;
	size_t		 n;

	rb_init(&rb, body->p, body->len);
	p = mp_get_raw(&rb, &n);
	ck_assert_ptr_null(rb.err);
	return xmemdup_str(p, n);
}

const char *
say_as(struct stage *t, const char *secret, const struct how *h,
    const char *request)
{
	char		*text, err[256];
	struct json	*j;
	struct answer	 a;
	void		*req = xcalloc(1, h->request->size);

	xasprintf(&text, "{\"Datacenter\":\"%s\",\"Token\":\"%s\"%s%s",
	    t->w.agent.datacenter, secret, request[1] == '}' ? "" : ",",
	    request + 1);
	j = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(j != NULL, "%s: %s", text, err);
	ck_assert_msg(schema_json_decode(h->request, j, SJ_STRICT, req, err,
	    sizeof(err), NULL) == 0, "%s: %s", text, err);
	begin(&t->w, h->method, h->request, req, &a);
	await(&a);
	free(t->said);
	t->said = a.error != NULL ? xstrdup(a.error) : h->answer == NULL ?
	    as_text(&a.body) : as_json(h->answer, &a.body);
	answer_clear(&a);
	schema_clear(h->request, req);
	free(req);
	json_free(j);
	free(text);
	return t->said;
}

const char *
say(struct stage *t, const struct how *h, const char *request)
{
	return say_as(t, t->secret, h, request);
}

char *
member_of(const struct stage *t, const char *name)
{
	char		 key[64];
	const char	*p;

	snprintf(key, sizeof(key), "\"%s\":\"", name);
	ck_assert_msg((p = strstr(t->said, key)) != NULL, "%s in %s", name,
	    t->said);
	p += strlen(key);
	return xstrndup(p, strcspn(p, "\""));
}

/* ---- its life ---- */

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

void
stage_init(struct stage *t, const char *dir)
{
	memset(t, 0, sizeof(*t));
	world_init(&t->w, dir);
	t->w.conf.acl.enabled = true;
}

void
stage_launch(struct stage *t)
{
	struct rights_ops	 ops = { 0 };
	struct world		*w = &t->w;
	char			 err[512] = "";

	w->srv = server_new(w->ev, &w->agent, &w->conf, w->dir, &w->env);
	server_rights_ops(w->srv, &ops);
	ops.wall_ns = wall_ns;
	t->tokens = tokens_new("");
	t->rights = rights_new(w->ev, &ops, t->tokens);
	rights_configure(t->rights, &w->agent, &w->conf.acl);
	server_set_rights(w->srv, t->rights);
	ck_assert_msg(server_start(w->srv, err, sizeof(err)) == 0, "%s", err);
}

void
stage_start(struct stage *t)
{
	stage_launch(t);
	while (!server_is_leader(t->w.srv))
		world_run(&t->w, 1);
}

void
stage_bootstrap(struct stage *t)
{
	say_as(t, "", &BOOTSTRAP, "{}");
	t->secret = member_of(t, "SecretID");
	t->accessor = member_of(t, "AccessorID");
}

void
stage_setup(struct stage *t, const char *dir)
{
	stage_init(t, dir);
	stage_start(t);
	stage_bootstrap(t);
}

void
stage_reload(struct stage *t)
{
	server_configure(t->w.srv, &t->w.conf);
	rights_configure(t->rights, &t->w.agent, &t->w.conf.acl);
}

void
stage_clear(struct stage *t)
{
	server_free(t->w.srv);
	t->w.srv = NULL;
	rights_free(t->rights);
	tokens_free(t->tokens);
	world_clear(&t->w);
	free(t->secret);
	free(t->accessor);
	free(t->said);
}
