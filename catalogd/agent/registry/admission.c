/*
 * The admission of services and checks; see admission.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/touch.h"
#include "common/base/digest.h"
#include "common/types/acl.h"

/* What a registration needs. */
struct claim {
	const char		*kind, *id;
	const char		*service;	/* empty: it is the node's */
	const char		*destination;	/* of a proxy; or NULL */
	const char		*token;
	enum agent_source	 source;
	bool			 inherited;
};

static void
key_of(const struct claim *claim, uint8_t key[ADMISSION_KEY_LEN])
{
	const char *const	 parts[] = { claim->kind, claim->id,
				    claim->service, claim->destination };
	uint8_t			 digest[DIGEST_SHA256_LEN];
	struct wbuf		 w;

	wb_init(&w, 0);
	for (size_t i = 0; i < NELEM(parts); i++)
		wb_printf(&w, "%zu:%s", strlen(str_or(parts[i], "")),
		    str_or(parts[i], ""));
	digest_sha256(w.p, w.len, digest);
	wb_free(&w);
	memcpy(key, digest, ADMISSION_KEY_LEN);
}

static int
key_cmp(const void *x, const void *y)
{
	return memcmp(x, y, ADMISSION_KEY_LEN);
}

static bool
was_admitted(const struct admissions *all, const uint8_t *key)
{
	return all->nrestored > 0 && bsearch(key, all->restored,
	    all->nrestored, ADMISSION_KEY_LEN, key_cmp) != NULL;
}

static bool
allows(const struct agent *a, const struct acl *acl, const struct claim *claim)
{
	if (str_empty(claim->service))
		return acl_allows(acl, ACL_NODE, MAY_WRITE, a->conf.node_name);
	return acl_allows(acl, ACL_SERVICE, MAY_WRITE, claim->service) &&
	    (claim->destination == NULL ||
	    acl_allows(acl, ACL_SERVICE, MAY_WRITE, claim->destination));
}

static enum admission_state
decide(struct agent *a, const struct admission *item, const struct claim *claim)
{
	const char		*secret = agent_token_of(a, claim->token);
	const struct acl	*acl;
	enum rights_found	 found;

	if (!a->cat.acl.enabled || a->ops.token == NULL ||
	    was_admitted(&a->admissions, item->key))
		return ADMITTED;
	found = a->ops.token(str_empty(secret) ? ACL_SECRET_ANONYMOUS : secret,
	    &acl, a->ops.arg);
	if (found == RIGHTS_KNOWN && allows(a, acl, claim))
		return ADMITTED;
	if (found != RIGHTS_ASKING || claim->inherited)
		return WITHHELD;
	return item->state == PRESUMED || a->admissions.unknown ||
	    strcmp(str_or(a->cat.acl.down_policy, ""), "allow") == 0 ?
	    PRESUMED : WITHHELD;
}

static void
set_state(struct agent *a, struct admission *item, enum admission_state state)
{
	a->admissions.unsaved |= item->state != state;
	a->admissions.pending |= state != ADMITTED;
	item->state = state;
}

static void
update(struct agent *a, struct admission *item, const struct claim *claim)
{
	uint8_t	key[ADMISSION_KEY_LEN];

	if (claim->source == AGENT_REMOTE && !claim->inherited) {
		admission_end(a, item);
		item->state = ADMITTED;
		return;
	}
	key_of(claim, key);
	if (!item->has_key || key_cmp(key, item->key) != 0) {
		memcpy(item->key, key, sizeof(key));
		item->has_key = true;
		item->state = WITHHELD;
		a->admissions.unsaved = true;
	}
	if (item->state != ADMITTED)
		set_state(a, item, decide(a, item, claim));
}

void
admission_end(struct agent *a, struct admission *item)
{
	a->admissions.unsaved |= item->has_key;
	item->has_key = false;
}

/* ---- services ---- */

static void
service_changed(struct agent *a, struct local_service *s, bool was_withheld)
{
	if (was_withheld == agent_service_withheld(s))
		return;
	if (was_withheld && s->refused != 0)
		agent_service_touch(a, s);
	a->service_gen = ++a->gen;
	agent_ports_update(a, s);
	alias_service_changed(a, s->svc.id);
	agent_wake_by(a, 0);
}

void
admission_service(struct agent *a, struct local_service *s)
{
	struct claim	claim = { "service", s->svc.id, s->svc.service, NULL,
			    s->token, s->source, false };
	bool		was_withheld = agent_service_withheld(s);

	if (strcmp(str_or(s->svc.kind, ""), "connect-proxy") == 0)
		claim.destination = str_or(
		    s->svc.proxy.destination_service_name, "");
	update(a, &s->admission, &claim);
	service_changed(a, s, was_withheld);
}

void
admission_service_accepted(struct agent *a, struct local_service *s)
{
	bool	was_withheld = agent_service_withheld(s);

	set_state(a, &s->admission, ADMITTED);
	service_changed(a, s, was_withheld);
}

/* ---- checks ---- */

static void
check_changed(struct agent *a, struct local_check *c, bool was_withheld)
{
	if (was_withheld == agent_check_withheld(c))
		return;
	if (was_withheld)
		agent_probe_start(a, c);
	else
		agent_probe_pause(a, c, false);
	if (was_withheld && c->refused != 0)
		agent_check_touch(a, c);
	alias_check_changed(a, c);
	agent_wake_by(a, 0);
}

void
admission_new_check(struct agent *a, struct local_check *c)
{
	const struct claim	claim = { "check", c->chk.check_id,
				    c->chk.service_name, NULL,
				    agent_check_token(a, c), c->source,
				    c->inherited };

	update(a, &c->admission, &claim);
}

void
admission_check(struct agent *a, struct local_check *c)
{
	bool	was_withheld = agent_check_withheld(c);

	admission_new_check(a, c);
	check_changed(a, c, was_withheld);
}

void
admission_check_accepted(struct agent *a, struct local_check *c)
{
	bool	was_withheld = agent_check_withheld(c);

	set_state(a, &c->admission, ADMITTED);
	check_changed(a, c, was_withheld);
}

void
admission_review(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;

	if (!a->admissions.pending)
		return;
	a->admissions.pending = false;
	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted && s->admission.state != ADMITTED)
			admission_service(a, s);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted && c->admission.state != ADMITTED)
			admission_check(a, c);
}

/* ---- across a restart ---- */

void
admission_restore(struct agent *a, const void *keys, size_t len)
{
	struct admissions	*all = &a->admissions;

	admission_restore_end(a);
	if ((all->nrestored = len / ADMISSION_KEY_LEN) == 0)
		return;
	all->restored = xcalloc(all->nrestored, ADMISSION_KEY_LEN);
	memcpy(all->restored, keys, all->nrestored * ADMISSION_KEY_LEN);
	qsort(all->restored, all->nrestored, ADMISSION_KEY_LEN, key_cmp);
}

void
admission_restore_unknown(struct agent *a)
{
	a->admissions.unknown = true;
}

void
admission_restore_end(struct agent *a)
{
	struct admissions	*all = &a->admissions;

	all->unsaved |= all->unknown || all->nrestored > 0;
	free(all->restored);
	all->restored = NULL;
	all->nrestored = 0;
	all->unknown = false;
}

/* Returns false if the item is only presumed, which cannot be saved. */
static bool
add_key(const struct admissions *all, const struct admission *item,
    struct wbuf *w)
{
	if (!item->has_key)
		return true;
	if (item->state == ADMITTED && !was_admitted(all, item->key))
		wb_bytes(w, item->key, ADMISSION_KEY_LEN);
	return item->state != PRESUMED;
}

bool
admission_save(struct agent *a, struct wbuf *w)
{
	struct admissions	*all = &a->admissions;
	struct local_service	*s;
	struct local_check	*c;
	bool			 decided = true;

	if (!all->unsaved || all->unknown || !a->cat.acl.enabled)
		return false;
	all->unsaved = false;
	if (all->nrestored > 0)
		wb_bytes(w, all->restored, all->nrestored * ADMISSION_KEY_LEN);
	RB_FOREACH(s, local_services, &a->services)
		decided &= add_key(all, &s->admission, w);
	RB_FOREACH(c, local_checks, &a->checks)
		decided &= add_key(all, &c->admission, w);
	return decided;
}
