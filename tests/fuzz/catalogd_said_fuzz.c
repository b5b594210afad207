/*
 * Any bytes as notes of agents: a byte that names author, key and mode, a length,
 * a value, and so on.  Each is laid over the view that came of those before, which
 * stays in order and has no instance twice.
 */
#include <stdlib.h>

#include "catalogd/agent/views/overlay.h"
#include "catalogd/agent/views/views_build.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static enum member_status
on_member(const char *node, bool member, const char **address, void *arg)
{
	(void)member;
	(void)address;
	(void)arg;
	return *node == 'd' ? MEMBER_FAILED : MEMBER_ALIVE;
}

static void
hear(struct overlay *o, struct rbuf *r)
{
	uint8_t		 who = rb_u8(r), len = rb_u8(r);
	char		 node[] = { (char)('a' + (who & 3)), '\0' };
	char		 key[] = { (char)('0' + (who >> 2 & 3)), '\0' };
	const uint8_t	*value = rb_bytes(r, len);
	struct msg_notes m = { 0 };
	struct msg_note	*n = VEC_ADD(&m.notes);

	str_set(&m.node, node);
	str_set(&n->key, key);
	if (value != NULL)
		bytes_set(&n->value, value, len);
	(void)said_set(o->said, &m, NULL, NULL);
	o->mode = (enum overlay_mode)(who >> 4 & 3);
	schema_clear(&msg_notes_schema, &m);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct overlay	 o = { .said = said_new(), .member = on_member };
	struct msg_view	 v = { .kind = VIEW_SERVICE };
	struct rbuf	 r;
	size_t		 i;

	str_set(&v.name, "web");
	for (rb_init(&r, data, size); r.n > 0;) {
		hear(&o, &r);
		overlay_view(&o, &v);
		for (i = 1; i < v.entries.n; i++)
			if (view_entry_cmp(&v.entries.item[i - 1],
			    &v.entries.item[i]) >= 0)
				abort();
	}
	schema_clear(&msg_view_schema, &v);
	said_free(o.said);
	return 0;
}
