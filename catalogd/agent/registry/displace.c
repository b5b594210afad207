/*
 * The displacement of checks; see displace.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/displace.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/registry/second_id.h"
#include "common/model/check_id.h"

bool
displace_is_needed(const struct local_check *c, const struct new_check *n)
{
	if (c->deleted || c->kind == CHECK_NONE || c->source == AGENT_CONTAINER ||
	    str_equal(c->chk.service_id, n->chk.service_id))
		return false;
	if (!str_empty(c->chk.service_id))
		return true;
	if (c->source == AGENT_REMOTE && n->source == AGENT_FILE)
		return false;
	if (strcmp(c->chk.check_id, n->chk.check_id) != 0)
		return true;
	return c->source != AGENT_REMOTE &&
	    !check_def_same_test(&c->def, &n->def);
}

/* The catalog ignores the case of IDs.  Begin with NULL. */
static struct local_check *
next_holder(struct agent *a, const struct new_check *n, struct local_check *c)
{
	while ((c = agent_check_spelled(a, n->chk.check_id, c)) != NULL)
		if (displace_is_needed(c, n))
			break;
	return c;
}

static void
use_second_id(struct health_check *chk)
{
	char	*id = check_id_second(chk->check_id, chk->service_id);

	free(chk->check_id);
	chk->check_id = id;
}

static struct new_check
copy_with_second_id(const struct health_check *chk, const struct check_def *def,
    const char *token)
{
	struct new_check	copy = { .token = token };

	schema_copy(&health_check_schema, &copy.chk, chk);
	schema_copy(&check_def_schema, &copy.def, def);
	str_set(&copy.chk.status, def->status);
	use_second_id(&copy.chk);
	return copy;
}

static void
add_copy(struct agent *a, const struct local_check *c, struct new_check *copy,
    uint64_t now)
{
	struct local_check	*added = agent_check_add(a, copy, now);

	if (c->admission.state == ADMITTED)
		admission_check_accepted(a, added);
	/* A pass over the files drops it, unless its own file is read later. */
	added->seen = c->seen || a->files_pass == FILES_IDLE;
	if (added->seen)
		agent_log(a, c->owner, false, "check %s: continues as %s, "
		    "because another registration uses the same ID",
		    c->chk.check_id, added->chk.check_id);
}

/*
 * Copies the check to its second ID, and leaves the original for the new check
 * to replace.  During the start, each ID gets the state that was saved for it.
 */
static void
displace(struct agent *a, struct local_check *c, const struct new_check *n,
    bool starting, uint64_t now)
{
	const struct acl	*registrar = a->registrar;
	char			*spare_token = a->spare_token;
	const bool		 replaced = strcmp(c->chk.check_id,
				    n->chk.check_id) == 0;
	struct new_check	 copy = copy_with_second_id(&c->chk, &c->def,
				    c->token);

	copy.source = c->source;
	copy.inherited = c->inherited;
	copy.original = starting ? NULL : c;
	/* The copy gets no privilege from the request. */
	a->registrar = NULL;
	a->spare_token = c->spare.secret;
	if (!a->staging)
		add_copy(a, c, &copy, now);
	else if (c->source == AGENT_REMOTE)
		agent_stage_check(a, &copy, NULL, AGENT_NEVER);
	else
		new_check_clear(&copy);
	a->registrar = registrar;
	a->spare_token = spare_token;
	if (!replaced && a->staging)
		agent_stage_check_removal(a, c);
	else if (!replaced)
		agent_check_drop(a, c);
}

static void
displace_parked(struct agent *a, const struct new_check *n)
{
	const struct parked	*p = parked_find(a, n->chk.check_id);
	char			*spare_token = a->spare_token;
	struct new_check	 copy;

	if (p == NULL || check_def_kind(&p->def) == CHECK_NONE ||
	    str_equal(p->chk.service_id, n->chk.service_id))
		return;
	copy = copy_with_second_id(&p->chk, &p->def, p->token);
	if (a->staging) {
		a->spare_token = NULL;
		agent_stage_check(a, &copy, NULL, AGENT_NEVER);
		a->spare_token = spare_token;
	} else {
		parked_add(a, &copy.chk, &copy.def, copy.token, 0);
		new_check_clear(&copy);
	}
}

void
displace_for_request(struct agent *a, const struct new_check *n, uint64_t now)
{
	for (struct local_check *c = NULL; (c = next_holder(a, n, c)) != NULL;)
		displace(a, c, n, false, now);
	displace_parked(a, n);
}

void
displace_for_stored(struct agent *a, const struct new_check *n, uint64_t now)
{
	for (struct local_check *c = NULL; (c = next_holder(a, n, c)) != NULL;)
		if (c->source == AGENT_FILE)
			displace(a, c, n, true, now);
}

/* A later file would take the ID back, and a refresh changes no ID. */
static bool
must_yield(struct agent *a, const struct new_check *n)
{
	const bool	is_displaced = second_id_find(a, &n->chk) != NULL;

	for (struct local_check *c = NULL; (c = next_holder(a, n, c)) != NULL;)
		if (c->source != AGENT_FILE || (is_displaced && !c->seen))
			return true;
	return is_displaced && a->files_pass == FILES_REFRESH;
}

void
displace_for_file(struct agent *a, struct new_check *n, uint64_t now)
{
	if (must_yield(a, n)) {
		use_second_id(&n->chk);
		return;
	}
	for (struct local_check *c = NULL; (c = next_holder(a, n, c)) != NULL;)
		displace(a, c, n, a->files_pass == FILES_IDLE, now);
}
