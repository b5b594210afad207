/*
 * IDs that differ only in letter case.  See namesake.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/remove.h"

/* Each registration compares its ID with all namesakes. */
#define SPELLINGS_MAX	16
#define STORED_MAX	256	/* older versions had no limit */

#define TOO_MANY	"too many IDs differ from \"%.200s\" only in letter " \
			"case (limit: %d); choose another ID"
#define DISPLACED	"%s %s: deregistered: another service now has the ID %s"

/* Returns the spelling of an ID that sorts first.  The caller frees it. */
static char *
first_spelling(const char *id)
{
	char	*copy = xstrdup(id);

	for (char *p = copy; *p != '\0'; p++)
		*p = (char)toupper((unsigned char)*p);
	return copy;
}

struct local_service *
agent_service_spelled(struct agent *a, const char *id, struct local_service *s)
{
	struct local_service	 key = { 0 };

	if (s != NULL)
		s = RB_NEXT(local_services, &a->services, s);
	else {
		key.svc.id = first_spelling(id);
		s = RB_NFIND(local_services, &a->services, &key);
		free(key.svc.id);
	}
	return s != NULL && strcasecmp(s->svc.id, id) == 0 ? s : NULL;
}

struct local_check *
agent_check_spelled(struct agent *a, const char *id, struct local_check *c)
{
	struct local_check	 key = { 0 };

	if (c != NULL)
		c = RB_NEXT(local_checks, &a->checks, c);
	else {
		key.chk.check_id = first_spelling(id);
		c = RB_NFIND(local_checks, &a->checks, &key);
		free(key.chk.check_id);
	}
	return c != NULL && strcasecmp(c->chk.check_id, id) == 0 ? c : NULL;
}

bool
agent_service_has_namesake(struct agent *a, const char *id)
{
	struct local_service	*s = NULL;

	while ((s = agent_service_spelled(a, id, s)) != NULL)
		if (!s->deleted && strcmp(s->svc.id, id) != 0)
			return true;
	return false;
}

bool
agent_check_has_namesake(struct agent *a, const char *id)
{
	struct local_check	*c = NULL;

	while ((c = agent_check_spelled(a, id, c)) != NULL)
		if (!c->deleted && strcmp(c->chk.check_id, id) != 0)
			return true;
	return false;
}

/* ---- the limit ---- */

int
namesakes_admit_service(struct agent *a, const struct acl *acl, const char *id,
    struct agent_error *err)
{
	struct local_service	*s = NULL;
	int			 n = 1;

	if (acl_is_manager(acl) || agent_service_any(a, id) != NULL)
		return 0;
	while ((s = agent_service_spelled(a, id, s)) != NULL)
		if (++n > SPELLINGS_MAX)
			return def_error(err, CALL_INVALID, TOO_MANY, id,
			    SPELLINGS_MAX);
	return 0;
}

static int
folded_cmp(const void *a, const void *b)
{
	return agent_id_cmp(*(const char *const *)a, *(const char *const *)b);
}

int
namesakes_admit_checks(struct agent *a, const struct acl *acl, char **ids,
    size_t nids, struct agent_error *err)
{
	const char		*last = "";	/* the last new ID */
	struct local_check	*c = NULL;
	int			 n = 0;

	if (acl_is_manager(acl) || nids == 0)
		return 0;
	qsort(ids, nids, sizeof(*ids), folded_cmp);
	for (size_t i = 0; i < nids; i++) {
		if (strcmp(ids[i], last) == 0 ||
		    agent_check_any(a, ids[i]) != NULL)
			continue;
		if (strcasecmp(ids[i], last) != 0) {
			n = 0;
			while ((c = agent_check_spelled(a, ids[i], c)) != NULL)
				n++;
		}
		last = ids[i];
		if (++n > SPELLINGS_MAX)
			return def_error(err, CALL_INVALID, TOO_MANY, last,
			    SPELLINGS_MAX);
	}
	return 0;
}

int
namesakes_admit_stored_service(struct agent *a, const struct node_service *svc,
    struct agent_error *err)
{
	struct local_service	*s = NULL;
	int			 n = 1;

	while ((s = agent_service_spelled(a, svc->id, s)) != NULL)
		if (str_equal(s->svc.service, svc->service) && ++n > STORED_MAX)
			return def_error(err, CALL_INVALID, TOO_MANY, svc->id,
			    STORED_MAX);
	return 0;
}

int
namesakes_admit_stored_check(struct agent *a, const struct health_check *chk,
    struct agent_error *err)
{
	const char		*owner = agent_owner_of_id(a, chk->service_id);
	struct local_check	*c = NULL;
	int			 n = 1;

	while ((c = agent_check_spelled(a, chk->check_id, c)) != NULL)
		if (str_equal(c->owner, owner) && ++n > STORED_MAX)
			return def_error(err, CALL_INVALID, TOO_MANY,
			    chk->check_id, STORED_MAX);
	return 0;
}

/* ---- namesakes of other services ---- */

/* Returns the namesake after s that has another name.  Begin with NULL. */
static struct local_service *
next_rival_service(struct agent *a, const struct node_service *svc,
    struct local_service *s)
{
	while (a->cat.acl.enabled &&
	    (s = agent_service_spelled(a, svc->id, s)) != NULL)
		if (!s->deleted && strcmp(s->svc.id, svc->id) != 0 &&
		    strcmp(s->svc.service, svc->service) != 0)
			return s;
	return NULL;
}

static struct local_check *
next_rival_check(struct agent *a, const struct health_check *chk,
    struct local_check *c)
{
	const char	*owner = agent_owner_of_id(a, chk->service_id);

	while (a->cat.acl.enabled &&
	    (c = agent_check_spelled(a, chk->check_id, c)) != NULL)
		if (!c->deleted && strcmp(c->chk.check_id, chk->check_id) != 0 &&
		    strcmp(c->owner, owner) != 0)
			return c;
	return NULL;
}

void
namesakes_displace_services(struct agent *a, const struct node_service *svc)
{
	struct local_service	*s = NULL;

	while ((s = next_rival_service(a, svc, s)) != NULL)
		if (s->source == AGENT_REMOTE) {
			agent_log(a, s->owner, true, DISPLACED, "service",
			    s->svc.id, svc->id);
			agent_service_drop(a, s);
		}
}

void
namesakes_displace_checks(struct agent *a, const struct health_check *chk)
{
	struct local_check	*c = NULL;

	while ((c = next_rival_check(a, chk, c)) != NULL)
		if (c->source == AGENT_REMOTE) {
			agent_log(a, c->owner, true, DISPLACED, "check",
			    c->chk.check_id, chk->check_id);
			agent_check_drop(a, c);
		}
}

bool
namesake_overrules_service(struct agent *a, const struct node_service *svc)
{
	struct local_service	*s = NULL;

	while ((s = next_rival_service(a, svc, s)) != NULL)
		if (s->source == AGENT_FILE) {
			agent_log(a, NULL, true, DISPLACED, "service", svc->id,
			    s->svc.id);
			return true;
		}
	return false;
}
