/*
 * The table of parked checks.  See parked.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/parked.h"

static int
id_cmp(const struct parked *a, const struct parked *b)
{
	return agent_id_cmp(a->chk.check_id, b->chk.check_id);
}

static int
service_cmp(const struct parked *a, const struct parked *b)
{
	int	c = agent_id_cmp(a->chk.service_id, b->chk.service_id);

	return c != 0 ? c : id_cmp(a, b);
}

RB_GENERATE_INTERNAL(parked_ids, parked, by_id, id_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(parked_services, parked, by_service, service_cmp,
    static __attribute__((unused)))

void
parked_add(struct agent *a, const struct health_check *chk,
    const struct check_def *def, const char *token, uint64_t until)
{
	struct parked	*p = parked_find(a, chk->check_id);

	if (p != NULL) {
		parked_remove(a, p);
		parked_free(p);
	}
	p = xcalloc(1, sizeof(*p));
	schema_copy(&health_check_schema, &p->chk, chk);
	schema_copy(&check_def_schema, &p->def, def);
	str_set(&p->token, token);
	p->until = until;
	RB_INSERT(parked_ids, &a->parked_ids, p);
	RB_INSERT(parked_services, &a->parked_services, p);
}

void
parked_remove(struct agent *a, struct parked *p)
{
	RB_REMOVE(parked_ids, &a->parked_ids, p);
	RB_REMOVE(parked_services, &a->parked_services, p);
}

void
parked_free(struct parked *p)
{
	schema_clear(&health_check_schema, &p->chk);
	schema_clear(&check_def_schema, &p->def);
	free(p->token);
	free(p);
}

void
parked_drop(struct agent *a, struct parked *p)
{
	a->ops.drop_check(p->chk.check_id, a->ops.arg);
	a->ops.drop_state(p->chk.check_id, a->ops.arg);
	parked_remove(a, p);
	parked_free(p);
}

void
parked_clear(struct agent *a)
{
	struct parked	*p, *next;

	RB_FOREACH_SAFE(p, parked_ids, &a->parked_ids, next) {
		parked_remove(a, p);
		parked_free(p);
	}
}

struct parked *
parked_find(struct agent *a, const char *check_id)
{
	struct parked	key = { .chk.check_id = (char *)(uintptr_t)check_id };

	return RB_FIND(parked_ids, &a->parked_ids, &key);
}

struct parked *
parked_of(struct agent *a, const char *service_id, struct parked *p)
{
	char		first[] = "";
	struct parked	key = { .chk.check_id = first,
			    .chk.service_id = (char *)(uintptr_t)service_id };

	p = p != NULL ? RB_NEXT(parked_services, &a->parked_services, p) :
	    RB_NFIND(parked_services, &a->parked_services, &key);
	return p != NULL && strcmp(p->chk.service_id, service_id) == 0 ? p :
	    NULL;
}

struct parked *
parked_next(struct agent *a, struct parked *p)
{
	return p != NULL ? RB_NEXT(parked_ids, &a->parked_ids, p) :
	    RB_MIN(parked_ids, &a->parked_ids);
}

const char *
parked_owner(struct agent *a, enum id_kind kind, const char *id)
{
	struct parked	*p;
	int		 c;

	if (kind == ID_OF_CHECK) {
		p = RB_ROOT(&a->parked_ids);
		while (p != NULL && (c = strcasecmp(id, p->chk.check_id)) != 0)
			p = c < 0 ? RB_LEFT(p, by_id) : RB_RIGHT(p, by_id);
	} else {
		p = RB_ROOT(&a->parked_services);
		while (p != NULL &&
		    (c = strcasecmp(id, p->chk.service_id)) != 0)
			p = c < 0 ? RB_LEFT(p, by_service) :
			    RB_RIGHT(p, by_service);
	}
	return p == NULL ? NULL : str_or(p->chk.service_name, "");
}
