/*
 * The payload of a user event, which any member of the pool can send: what is
 * read is written and read again and has to be the same, its filters run
 * against this node, and it goes into the list.
 */
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/api/user_event.h"
#include "tests/fuzz/catalogd_agent.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct agent *
node_with_a_service(void)
{
	const struct acl	*acl = acl_new_manager("");
	struct agent		*a = agent_make();
	struct agent_register	 r;
	struct agent_error	 err;

	memset(&r, 0, sizeof(r));
	r.service.name = xstrdup("web-service-with-a-longer-name-aaaaaaaaaaa");
	strs_add(&r.service.tags, "primary");
	if (agent_register_service(a, &r, acl, 0, &err) == -1)
		abort();
	acl_drop(acl);
	schema_clear(&agent_register_schema, &r);
	return a;
}

/* A filter or a name with a byte that is no text may be altered when read. */
static void
round_trip(const struct user_event *e)
{
	struct user_event	 again;
	struct wbuf		 w;
	const char		*why;

	wb_init(&w, 0);
	user_event_encode(e, &w);
	if (w.len > USER_EVENT_MAX) {	/* shorter forms were longer */
		wb_free(&w);
		return;
	}
	if (user_event_decode(w.p, w.len, &again, &why) == -1)
		abort();
	if (strcmp(again.id, e->id) != 0 ||
	    strcmp(str_or(again.name, ""), str_or(e->name, "")) != 0 ||
	    strcmp(str_or(again.tag_filter, ""),
	    str_or(e->tag_filter, "")) != 0 ||
	    again.payload.n != e->payload.n)
		abort();
	schema_clear(&user_event_schema, &again);
	wb_free(&w);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct agent		*agent;
	static struct user_events	 events;
	struct user_event		 e;
	struct agent_error		 err;
	const char			*why;

	if (agent == NULL)
		agent = node_with_a_service();
	if (user_event_decode(p, n, &e, &why) == -1)
		return 0;
	round_trip(&e);
	(void)user_event_check(&e, &err);
	(void)user_event_index(e.id);
	if (user_event_for(&e, agent))
		(void)user_events_add(&events, &e);
	schema_clear(&user_event_schema, &e);
	return 0;
}
