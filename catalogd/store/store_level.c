/*
 * The feature level in the store, and the version that entries and rows need.
 */
#include "catalogd/store/store_level.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/store/store_config.h"
#include "catalogd/store/store_key_history.h"
#include "catalogd/store/store_lease.h"
#include "catalogd/store/store_security.h"
#include "catalogd/store/store_shared.h"
#include "catalogd/store/store_snapshot.h"
#include "catalogd/store/store_virtual_i.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/schema/walk.h"
#include "common/types/connect.h"
#include "common/types/ticket.h"
#include "common/types/virtual.h"

SCHEMA_DEFINE(level_state, LEVEL_STATE)
SCHEMA_DEFINE(log_note, LOG_NOTE)

/* ---- objects that version 0.4 would misread ---- */

/* Fields that disco only passes on are not counted, since it never uses them. */
static bool
has_newer_field(const struct schema *s, const void *obj)
{
	for (size_t i = 0; obj != NULL && i < s->nfields; i++) {
		const struct schema_field	*f = &s->fields[i];
		const void			*p = (const char *)obj + f->off;

		if ((f->flags & (S_NEWER | S_UNKNOWN | S_NOJSON)) == S_NEWER ?
		    !value_empty(f->kind, f->sub, p) :
		    (f->kind == K_STRUCT && has_newer_field(f->sub, p)) ||
		    (f->kind == K_PTR &&
		    has_newer_field(f->sub, *(void *const *)p)))
			return true;
	}
	return false;
}

static bool
rule_is_newer(const struct acl_binding_rule *rule)
{
	const char	*type = str_or(rule->bind_type, "");

	return strcmp(type, "policy") == 0 ||
	    strcmp(type, "templated-policy") == 0;
}

static bool
txn_op_is_newer(const struct txn_op *op)
{
	return op->kv != NULL ? op->kv->entry.ttl != 0 :
	    has_newer_field(&txn_op_schema, op);
}

/* The servers' files also have the phase and the keys, and 0.4 uses those. */
static bool
only_copies_files(const struct security_change *c)
{
	for (size_t i = 0; i < c->ops.n; i++)
		if (strcmp(str_or(c->ops.item[i].row.kind, ""),
		    SECURITY_CLUSTER) != 0)
			return false;
	return c->events.n == 0;
}

static bool
acl_entry_is_newer(uint8_t type, const union acl_entry *e)
{
	bool	newer = type == ENTRY_ACL_BOOTSTRAP &&
		    e->bootstrap.token.templated.n > 0;

	if (type == ENTRY_ACL_TOKENS)
		for (size_t i = 0; i < e->tokens.tokens.n; i++)
			newer |= e->tokens.tokens.item[i].templated.n > 0;
	if (type == ENTRY_ACL_ROLES)
		for (size_t i = 0; i < e->roles.roles.n; i++)
			newer |= e->roles.roles.item[i].templated.n > 0;
	if (type == ENTRY_ACL_BINDING_RULES)
		for (size_t i = 0; i < e->rules.rules.n; i++)
			newer |= rule_is_newer(&e->rules.rules.item[i]);
	return newer;
}

unsigned
level_of_body(uint8_t type, const void *body)
{
	const struct txn_request	*txn = body;
	bool				 newer = false;

	if (type == ENTRY_SECURITY && only_copies_files(body))
		return LEVEL_BASE;
	if (type == ENTRY_KV)
		newer = ((const struct kvs_request *)body)->entry.ttl != 0;
	else if (type == ENTRY_REGISTER)
		newer = has_newer_field(&register_request_schema, body);
	else if (type == ENTRY_TXN)
		for (size_t i = 0; i < txn->ops.n; i++)
			newer |= txn_op_is_newer(&txn->ops.item[i]);
	else if (store_is_acl_entry(type))
		newer = acl_entry_is_newer(type, body);
	return newer ? LEVEL_FIELDS : store_entry_since(type);
}

/* ---- the rows of each feature ---- */

struct search {
	const struct store_feature	*feature;
	store_feature_fn		*fn;
	void				*arg;
};

/* Returns true, so that a walk continues. */
static bool
report_if(bool found, const char *a, const char *b, void *search)
{
	const struct search	*x = search;

	if (found)
		x->fn(x->feature, str_or(a, ""), b, x->arg);
	return true;
}

static bool
visit_lease(const struct node *n, const struct health_check *c, void *x)
{
	(void)n;
	return report_if(true, c->service_name, c->service_id, x);
}

static void
find_leases(const struct store *s, struct search *x)
{
	store_each_lease(s, visit_lease, x);
}

static bool
visit_shared(const struct node *n, const struct node_service *svc, void *x)
{
	(void)n;
	return report_if(true, svc->service, svc->id, x);
}

static void
find_shared(const struct store *s, struct search *x)
{
	store_each_shared_service(s, visit_shared, x);
}

static bool
visit_key(const struct dir_entry *e, void *x)
{
	return report_if(e->ttl != 0, e->key, NULL, x);
}

static void
find_expiring_keys(const struct store *s, struct search *x)
{
	store_each_key(s, "", visit_key, x);
}

static void
find_retention_rules(const struct store *s, struct search *x)
{
	struct key_retention_vec	rules = { 0 };

	store_key_retention(s, &rules);
	for (size_t i = 0; i < rules.n; i++)
		report_if(true, rules.item[i].prefix, NULL, x);
	free(rules.item);
}

static void
find_config_entries(const struct store *s, struct search *x)
{
	const struct config_entry	*e = NULL;

	while ((e = store_config_next(s, NULL, e)) != NULL)
		report_if(true, e->kind, e->name, x);
}

static bool
visit_token(const struct acl_token *t, void *x)
{
	return report_if(t->templated.n > 0, "token", t->accessor, x);
}

static bool
visit_role(const struct acl_role *r, void *x)
{
	return report_if(r->templated.n > 0, "role", r->name, x);
}

static void
find_templated_policies(const struct store *s, struct search *x)
{
	store_each_acl_token(s, visit_token, x);
	store_each_acl_role(s, visit_role, x);
}

static bool
visit_rule(const struct acl_binding_rule *rule, void *x)
{
	return report_if(rule_is_newer(rule), rule->id, NULL, x);
}

static void
find_binding_rules(const struct store *s, struct search *x)
{
	store_each_acl_binding_rule(s, visit_rule, x);
}

static bool
visit_node(const struct node *n, void *x)
{
	return report_if(has_newer_field(&node_schema, n), n->node, NULL, x);
}

static bool
visit_service(const struct node *n, const struct node_service *svc, void *x)
{
	return report_if(has_newer_field(&node_service_schema, svc), n->node,
	    svc->id, x);
}

static bool
visit_check(const struct node *n, const struct health_check *c, void *x)
{
	return report_if(has_newer_field(&health_check_schema, c), n->node,
	    c->check_id, x);
}

static void
find_newer_fields(const struct store *s, struct search *x)
{
	store_each_node(s, visit_node, x);
	store_each_service(s, NULL, NULL, visit_service, x);
	store_each_check(s, NULL, visit_check, x);
}

static bool
visit_ports(const struct node *n, const struct node_service *svc, void *x)
{
	return report_if(service_has_several_ports(svc), n->node, svc->id, x);
}

static bool
visit_transparent(const struct node *n, const struct node_service *svc, void *x)
{
	return report_if(service_is_transparent(svc), n->node, svc->id, x);
}

static bool
visit_session_check(const struct node *n, const struct health_check *c, void *x)
{
	return report_if(check_is_for_session(c), n->node, c->check_id, x);
}

static bool
visit_kubernetes(const struct acl_auth_method *m, void *x)
{
	return report_if(str_equal(m->type, "kubernetes"), m->name, NULL, x);
}

/* A root has a SigningCert if hosts get certificates from an intermediate. */
static void
find_host_intermediates(const struct store *s, struct search *x)
{
	struct ca_tables	t;

	store_ca(s, &t);
	for (size_t i = 0; i < t.roots.n; i++)
		report_if(t.roots.item[i].active &&
		    !str_empty(t.roots.item[i].signing_cert),
		    t.roots.item[i].id, NULL, x);
	schema_clear(&ca_tables_schema, &t);
}

static void
find_vault(const struct store *s, struct search *x)
{
	struct ca_tables	t;

	store_ca(s, &t);
	report_if(t.config != NULL && str_equal(t.config->provider, "vault"),
	    "vault", NULL, x);
	schema_clear(&ca_tables_schema, &t);
}

static const struct {
	struct store_feature	  is;
	void			(*find)(const struct store *, struct search *);
} features[] = {
	{ { 5, "leases", "stop the programs that renew them, and deregister "
	    "them" }, find_leases },
	{ { 5, "keys with a TTL", "delete them, or write them without a TTL" },
	    find_expiring_keys },
	{ { 5, "retention rules", "delete them, which discards the history of "
	    "their keys" }, find_retention_rules },
	{ { 5, "configuration entries and intentions", "move the services out "
	    "of the mesh, and delete the entries" }, find_config_entries },
	{ { 5, "tokens and roles with templated policies", "give them ordinary "
	    "policies instead" }, find_templated_policies },
	{ { 5, "binding rules that grant a policy", "let them grant a role "
	    "instead" }, find_binding_rules },
	{ { 5, "nodes, services and checks with fields of Consul 1.9 or later",
	    "register them without fields such as Locality, SocketPath or UDP" },
	    find_newer_fields },
	{ { 6, "roots that a secure cluster has from its primary datacenter",
	    "make this datacenter its own primary, and rotate the CA" },
	    find_host_intermediates },
	{ { LEVEL_SHARED, "shared instances", "turn off "
	    "enable_shared_registrations, and then restart their applications "
	    "or deregister them on a server" }, find_shared },
};

/*
 * Version 0.5 stores these without serving them.  They prevent a downgrade, but
 * not a restore, and they do not show which version the servers ran.
 */
static const struct store_feature several_ports = { 6,
    "services with several ports", "register them with one port" };
static const struct store_feature session_checks = { LEVEL_SESSION_CHECKS,
    "checks that follow a session", "deregister them" };
/*
 * Older versions store these too, but logins with them fail.  Writing one
 * raises the minimum.  Without that, they all date from Consul, and a downgrade
 * only undoes the upgrade.
 */
static const struct store_feature kubernetes_methods = { 8,
    "auth methods of the type kubernetes", "move their users to another auth "
    "method, and delete them" };
/* A downgrade drops the virtual addresses, which only these sidecars need. */
static const struct store_feature transparent_sidecars = { LEVEL_VIRTUAL,
    "transparent sidecars", "list their upstreams and remove the mode, or "
    "deregister them" };
static const struct store_feature vault_ca = { 8, "external CA providers",
    "change to the provider \"consul\" with \"discoctl connect ca "
    "set-config\"" };

static void
each_required(const struct store *s, unsigned level, store_feature_fn *fn,
    void *arg)
{
	for (size_t i = 0; i < NELEM(features); i++) {
		struct search	x = { &features[i].is, fn, arg };

		if (features[i].is.since > level)
			features[i].find(s, &x);
	}
}

void
store_each_newer(const struct store *s, unsigned level, store_feature_fn *fn,
    void *arg)
{
	struct search	x = { &several_ports, fn, arg };

	each_required(s, level, fn, arg);
	if (several_ports.since > level)
		store_each_service(s, NULL, NULL, visit_ports, &x);
	x.feature = &session_checks;
	if (session_checks.since > level)
		store_each_check(s, NULL, visit_session_check, &x);
	x.feature = &kubernetes_methods;
	if (kubernetes_methods.since > level &&
	    s->level.minimum >= kubernetes_methods.since)
		store_each_acl_auth_method(s, visit_kubernetes, &x);
	x.feature = &transparent_sidecars;
	if (transparent_sidecars.since > level && store_virtual_enabled(s))
		store_each_service(s, NULL, NULL, visit_transparent, &x);
	x.feature = &vault_ca;
	if (vault_ca.since > level)
		find_vault(s, &x);
}

static void
raise_minimum(const struct store_feature *f, const char *a, const char *b,
    void *arg)
{
	unsigned	*minimum = arg;

	(void)a;
	(void)b;
	if (*minimum < f->since)
		*minimum = f->since;
}

unsigned
store_data_minimum(const struct store *s)
{
	unsigned	minimum = LEVEL_BASE;

	each_required(s, LEVEL_BASE, raise_minimum, &minimum);
	return minimum;
}

struct ticket_count {
	int64_t	now_ns;
	size_t	n;
};

static bool
count_ticket(const struct security_row *row, void *arg)
{
	struct ticket_count	*count = arg;
	struct ticket_row	 t;

	if (schema_decode_all(&ticket_row_schema, row->value.p, row->value.n,
	    &t, NULL) == -1)
		return true;
	count->n += t.used < t.uses && gotime_ns(&t.expires) > count->now_ns;
	schema_clear(&ticket_row_schema, &t);
	return true;
}

size_t
store_open_tickets(const struct store *s, int64_t now_ns)
{
	struct ticket_count	count = { now_ns, 0 };

	store_each_security(s, SECURITY_TICKET, count_ticket, &count);
	return count.n;
}

/* ---- the state ---- */

const struct level_state *
store_level(const struct store *s)
{
	return &s->level;
}

static void
put_note(struct wbuf *w, uint8_t type, const struct level_state *level)
{
	struct log_note	note = { .level = *level };

	wb_u8(w, type);
	schema_encode_lean(&log_note_schema, &note, w);
}

void
store_entry_level(struct wbuf *w, const struct level_state *level)
{
	put_note(w, ENTRY_NOTE, level);
}

bool
store_entry_is_level(const uint8_t *p, size_t len, struct level_state *level)
{
	struct log_note	note;

	if (len == 0 || p[0] != ENTRY_NOTE || schema_decode_all(
	    &log_note_schema, p + 1, len - 1, &note, NULL) == -1)
		return false;
	*level = note.level;
	schema_clear(&log_note_schema, &note);
	return level->level != 0;
}

void
level_use(struct store *s, uint64_t index, unsigned minimum)
{
	struct level_state	*l = &s->level;

	if (minimum > LEVEL_BASE)
		l->used = index;
	if (l->newest < minimum)
		l->newest = minimum;
	if (l->minimum < minimum)
		l->minimum = minimum;
	if (l->level != 0 && l->level < l->minimum)
		l->level = l->minimum;
}

static void
level_set(struct store *s, uint64_t index, const struct level_state *to,
    struct changes *ch)
{
	struct level_state	*l = &s->level;
	bool			 downgrade = to->checked != 0;

	if (downgrade && l->newest > to->level && l->used > to->checked)
		return;
	/* An estimate gives way: version 0.4 can hold data that it ignores. */
	if ((downgrade || l->level == 0) && l->minimum > to->level)
		l->minimum = to->level;
	if (l->minimum < to->minimum)
		l->minimum = to->minimum;
	l->level = to->level > l->minimum ? to->level : l->minimum;
	l->held = to->held;
	if (downgrade)
		l->downgraded = index;
	if (downgrade && l->level < LEVEL_VIRTUAL)
		virtual_disable(s, index, ch);
}

void
apply_note(struct store *s, uint64_t index, const struct log_note *note,
    struct store_answer *a, struct changes *ch)
{
	struct history_note	history = { note->keep, note->rows };

	(void)a;
	apply_history(s, index, &history, ch);
	if (note->level.level != 0)
		level_set(s, index, &note->level, ch);
}

/* ---- snapshots ---- */

/* A server before 0.4 would refuse the record. */
void
store_dump_level(const struct store *s, struct wbuf *w)
{
	if (s->level.level >= LEVEL_BASE)
		put_note(w, REC_NOTE, &s->level);
}

void
note_restore(struct store *s, const struct log_note *note)
{
	const struct history_row_vec	*a = &note->rows, *b = &note->rule_rows;
	struct history_note		 history = { .keep = note->keep };

	for (size_t i = 0, k = 0; i < a->n || k < b->n;)
		*(struct history_row *)VEC_ADD(&history.rows) = k == b->n ||
		    (i < a->n && a->item[i].index <= b->item[k].index) ?
		    a->item[i++] : b->item[k++];
	history_restore(s, &history);
	free(history.rows.item);
	if (note->level.level != 0)
		s->level = note->level;
}

void
level_restored(struct store *s)
{
	unsigned	minimum;

	minimum = s->level.level == 0 ? store_data_minimum(s) : 0;
	if (minimum > LEVEL_BASE)
		s->level.minimum = minimum;
}

void
store_level_carry_over(struct store *restored, const struct store *running)
{
	unsigned	minimum = (unsigned)restored->level.minimum;

	restored->level = running->level;
	level_use(restored, restored->applied, minimum);
}
