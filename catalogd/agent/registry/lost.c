/*
 * The table of lost registrations; see lost.h.  A file leaves the table when it
 * gets a placeholder.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/add.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/remove.h"
#include "common/types/names.h"

#define PREFIX		"_lost:"	/* The file's path follows in the ID. */
#define PATH_LEN	80
#define NUMBERED_MAX	16	/* default IDs that are tried for a service */

struct lost {
	RB_ENTRY(lost)	 entry;
	char		 file[PATH_LEN];
	char		*why;
	char		*check_id, *service_id;	/* NULL: unknown */
};

static int
file_cmp(const struct lost *a, const struct lost *b)
{
	return strcmp(a->file, b->file);
}

RB_GENERATE_INTERNAL(lost_files, lost, entry, file_cmp,
    static __attribute__((unused)))

static void
set_file(struct lost *l, enum id_kind kind, const char *name)
{
	(void)snprintf(l->file, sizeof(l->file), "%s/%s",
	    kind == ID_OF_CHECK ? "checks" : "services", name);
}

static struct lost
key_of(enum id_kind kind, const char *id)
{
	struct lost	key = { 0 };
	char		name[PERSIST_NAME_LEN];

	persist_name(str_or(id, ""), name);
	set_file(&key, kind, name);
	return key;
}

static struct lost *
find(struct agent *a, enum id_kind kind, const char *id)
{
	struct lost	key = key_of(kind, id);

	return RB_FIND(lost_files, &a->lost, &key);
}

static void
lost_free(struct agent *a, struct lost *l)
{
	RB_REMOVE(lost_files, &a->lost, l);
	free(l->why);
	free(l->check_id);
	free(l->service_id);
	free(l);
}

void
lost_add(struct agent *a, enum id_kind kind, const char *name, const char *why)
{
	struct lost	*l = xcalloc(1, sizeof(*l));

	set_file(l, kind, name);
	if (RB_INSERT(lost_files, &a->lost, l) == NULL)
		l->why = xstrdup(why);
	else
		free(l);
}

/* Replaces the entry with a placeholder if its service is registered. */
static void
place(struct agent *a, struct lost *l)
{
	struct local_service	*s = agent_service_find(a, l->service_id);
	struct new_check	 n = { .source = AGENT_REMOTE, .found = true };
	struct local_check	*c;

	if (s == NULL)
		return;
	xasprintf(&n.chk.check_id, PREFIX "%s", l->file);
	/* A registered check with this ID would pass its status on. */
	if ((c = agent_check_find(a, n.chk.check_id)) != NULL)
		agent_check_drop(a, c);
	str_set(&n.chk.name, l->check_id);
	str_set(&n.chk.service_id, l->service_id);
	str_set(&n.chk.notes, l->why);
	n.token = s->token;
	c = agent_check_add(a, &n, 0);
	c->placeholder = true;
	str_set(&c->chk.output, "The agent could not restore this check. "
	    "Register the service or the check again.");
	lost_free(a, l);
}

static struct lost *
attribute(struct agent *a, const char *check_id, const char *service_id)
{
	struct lost	*l = find(a, ID_OF_CHECK, check_id);

	if (l != NULL) {
		str_set(&l->check_id, check_id);
		str_set(&l->service_id, service_id);
	}
	return l;
}

void
lost_identify(struct agent *a, const struct health_check *chk)
{
	const char	*id = str_or(chk->check_id, "");
	struct lost	*l;

	if (RB_EMPTY(&a->lost))
		return;
	if (strncmp(id, PREFIX, strlen(PREFIX)) == 0)
		id = chk->name;
	if (agent_check_find(a, id) == NULL &&
	    (l = attribute(a, id, chk->service_id)) != NULL)
		place(a, l);
}

/* Even an empty file is named by the hash of its check's ID. */
static void
try_default_ids(struct agent *a, const char *service_id)
{
	char	*id;

	for (int i = -1; i <= NUMBERED_MAX; i++) {
		if (i > 0)
			xasprintf(&id, "service:%s:%d", service_id, i);
		else
			xasprintf(&id, "%s%s", i == 0 ? "service:" :
			    SERVICE_MAINTENANCE, service_id);
		(void)attribute(a, id, service_id);
		free(id);
	}
}

/* A request has overwritten the file, and any other source overrides it. */
static void
supersede(struct agent *a, enum id_kind kind, const char *id,
    enum agent_source source)
{
	struct lost	*l;

	if (RB_EMPTY(&a->lost) || (l = find(a, kind, id)) == NULL)
		return;
	lost_free(a, l);
	if (source != AGENT_REMOTE && kind == ID_OF_CHECK)
		a->ops.drop_check(id, a->ops.arg);
	else if (source != AGENT_REMOTE)
		a->ops.drop_service(id, a->ops.arg);
}

void
lost_review(struct agent *a)
{
	struct local_service	*s;
	struct local_check	*c;
	struct lost		*l, *next;

	if (RB_EMPTY(&a->lost))
		return;
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted)
			supersede(a, ID_OF_CHECK, c->chk.check_id, c->source);
	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted) {
			supersede(a, ID_OF_SERVICE, s->svc.id, s->source);
			try_default_ids(a, s->svc.id);
		}
	RB_FOREACH_SAFE(l, lost_files, &a->lost, next)
		place(a, l);
}

void
lost_service_registered(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;

	supersede(a, ID_OF_SERVICE, s->svc.id, s->source);
	/* A reload does not replace the checks that the API has added. */
	if (s->source != AGENT_REMOTE)
		return;
	while ((c = agent_check_of(a, s->svc.id, c)) != NULL)
		if (!c->deleted && c->placeholder)
			agent_check_drop(a, c);
}

struct local_check *
lost_placeholder(struct agent *a, const char *check_id, const char *service_id)
{
	const struct lost	 key = key_of(ID_OF_CHECK, check_id);
	struct local_check	*c;
	char			 id[sizeof(PREFIX) + PATH_LEN];

	(void)snprintf(id, sizeof(id), PREFIX "%s", key.file);
	c = agent_check_find(a, id);
	return c != NULL && c->placeholder &&
	    str_equal(c->chk.service_id, service_id) ? c : NULL;
}

void
lost_check_registered(struct agent *a, const struct local_check *c)
{
	struct local_check	*old;

	supersede(a, ID_OF_CHECK, c->chk.check_id, c->source);
	old = lost_placeholder(a, c->chk.check_id, c->chk.service_id);
	if (old != NULL)
		agent_check_drop(a, old);
}

void
lost_each(struct agent *a, lost_fn *fn)
{
	struct local_check	*c;
	struct lost		*l;

	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted && c->placeholder)
			fn(c->chk.check_id + strlen(PREFIX), c->chk.notes,
			    c->chk.service_id);
	RB_FOREACH(l, lost_files, &a->lost)
		fn(l->file, l->why, NULL);
}

void
lost_clear(struct agent *a)
{
	struct lost	*l, *next;

	RB_FOREACH_SAFE(l, lost_files, &a->lost, next)
		lost_free(a, l);
}
