/*
 * How a datacenter changes its servers.
 *
 * To disco: the servers of Consul that follow become standbys of disco, one by
 * one, which are clients.  Then all that was ever acknowledged is on the disk of
 * the last one: disco begins with that, and the standbys join it.
 *
 * Back: the servers of disco that follow become clients of disco; Consul begins
 * with the state of the last one, and the others join it as servers of Consul.
 *
 * It works as long as the last one has everything, so the one that leads is
 * always the last.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/names.h"
#include "discoctl/cmd/adopt_plan.h"
#include "discoctl/lib/build_tag.h"
#include "discoctl/lib/ctl.h"

enum { ALIVE = 1, LEFT = 3 };		/* of a member's Status */

const char *
adopt_step_name(enum adopt_step s)
{
	static const char *const names[] = {
		[STEP_DISCO] = "disco",
		[STEP_DISCO_STANDBY] = "disco-standby",
		[STEP_DISCO_RESTORE] = "disco-restore",
		[STEP_RETIRE] = "retire",
		[STEP_CONSUL_RESTORE] = "consul-restore",
		[STEP_CONSUL] = "consul",
		[STEP_NONE] = "",
	};

	return names[s];
}

const char *
adopt_step_args(const struct adopt_host *h, enum adopt_step s,
    char buf[ADOPT_ARGS_SIZE])
{
	bool	newer = !h->disco && h->version != NULL &&
		    strverscmp(h->version, "1.9") >= 0;

	(void)snprintf(buf, ADOPT_ARGS_SIZE, "%s%s%s", adopt_step_name(s),
	    newer ? " " : "", newer ? h->version : "");
	return buf;
}

/* ---- who is there ---- */

static int
by_name(const void *a, const void *b)
{
	const struct adopt_host	*x = a, *y = b;

	return strcmp(x->name, y->name);
}

void
adopt_view_init(struct adopt_view *v, const struct json *members,
    const char *leader)
{
	const struct json	*m, *tags;
	struct adopt_host	*h;
	char			*raft;

	memset(v, 0, sizeof(*v));
	for (m = members != NULL && members->type == JSON_ARRAY ?
	    members->child : NULL; m != NULL; m = m->next) {
		if (number_of(m, "Status") == LEFT)
			continue;
		v->host = xreallocarray(v->host, v->n + 1, sizeof(*v->host));
		h = &v->host[v->n++];
		memset(h, 0, sizeof(*h));
		tags = json_get(m, "Tags");
		h->name = xstrdup(text_of(m, "Name"));
		h->address = xstrdup(text_of(m, "Addr"));
		h->build = xstrdup(text_of(tags, "build"));
		h->version = build_tag_version(h->build);
		h->id = xstrdup(text_of(tags, "id"));
		h->alive = number_of(m, "Status") == ALIVE;
		h->server = strcmp(text_of(tags, "role"), "consul") == 0 &&
		    *text_of(tags, TAG_STANDBY) == '\0';
		h->read_replica = *text_of(tags, TAG_NONVOTER) != '\0';
		h->disco = build_tag_is_disco(h->build);
		xasprintf(&raft, strchr(h->address, ':') != NULL ? "[%s]:%s" :
		    "%s:%s", h->address, text_of(tags, "port"));
		h->leads = h->server && strcmp(raft, leader) == 0;
		free(raft);
		v->led = v->led || h->leads;
	}
	if (v->n > 0)
		qsort(v->host, v->n, sizeof(*v->host), by_name);
}

void
adopt_view_clear(struct adopt_view *v)
{
	size_t	i;

	for (i = 0; i < v->n; i++) {
		free(v->host[i].name);
		free(v->host[i].address);
		free(v->host[i].build);
		free(v->host[i].version);
		free(v->host[i].id);
	}
	free(v->host);
	memset(v, 0, sizeof(*v));
}

struct adopt_host *
adopt_find(const struct adopt_view *v, const char *name)
{
	size_t	i;

	for (i = 0; i < v->n; i++)
		if (strcmp(v->host[i].name, name) == 0)
			return &v->host[i];
	return NULL;
}

/* ---- what comes next ---- */

enum adopt_step
adopt_next(const struct adopt_view *v, bool back,
    const struct adopt_host **who)
{
	const struct adopt_host	*h, *follower = NULL, *last = NULL;
	size_t			 i, n = 0;

	*who = NULL;
	for (i = 0; i < v->n; i++) {
		h = &v->host[i];
		if (!h->server || h->disco != back)
			continue;
		n++;
		last = h;
		if (!h->leads && follower == NULL)
			follower = h;
	}
	if (n > 1) {
		*who = follower;
		return back ? STEP_RETIRE : STEP_DISCO_STANDBY;
	}
	if (n == 1) {
		*who = last;
		return back ? STEP_CONSUL_RESTORE : STEP_DISCO_RESTORE;
	}
	for (i = 0; i < v->n; i++) {
		h = &v->host[i];
		if (back && h->retired && h->disco) {
			*who = h;
			return STEP_CONSUL;
		}
	}
	return STEP_NONE;
}

const char *
adopt_obstacle(const struct adopt_view *v, bool back, char *buf, size_t len)
{
	const struct adopt_host	*h;
	size_t			 i, left = 0;
	bool			 other = false;

	for (i = 0; i < v->n; i++) {
		h = &v->host[i];
		if (!h->server)
			continue;
		if (!h->alive) {
			(void)snprintf(buf, len, "server %s has failed; "
			    "restart it, or remove it with \"discoctl "
			    "force-leave\"", h->name);
			return buf;
		}
		/* It could be chosen to begin the new log. */
		if (h->read_replica && h->disco == back) {
			(void)snprintf(buf, len, "server %s is a read replica; "
			    "restart it as a voter or as a client until the "
			    "migration is complete", h->name);
			return buf;
		}
		if (h->disco == back)
			left++;
		else
			other = true;
	}
	if (left == 0)
		return NULL;
	if (other)
		(void)snprintf(buf, len,
		    "the datacenter has both Consul servers and disco servers");
	else if (left > 1 && !v->led)
		(void)snprintf(buf, len, "the cluster has no leader");
	else
		return NULL;
	return buf;
}

bool
adopt_done(const struct adopt_view *v, const char *name, enum adopt_step s)
{
	const struct adopt_host	*h = adopt_find(v, name);

	if (h == NULL || !h->alive)
		return false;
	switch (s) {
	case STEP_DISCO:
	case STEP_DISCO_STANDBY:
		return h->disco;
	case STEP_DISCO_RESTORE:
		return h->disco && h->leads;
	case STEP_RETIRE:
		return h->disco && !h->server;
	case STEP_CONSUL_RESTORE:
		return !h->disco && h->leads;
	case STEP_CONSUL:
		return !h->disco && (h->server || !h->retired);
	case STEP_NONE:
		break;
	}
	return true;
}
