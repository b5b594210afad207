/*
 * A whole VIEW message and the partial ones after it.  Applying them one by one
 * must give as many instances as merging them does.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "dnsd/view_message.h"
#include "dnsd/view_rows.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check_instances(const struct view *v)
{
	const struct inst	*i;

	if (v->npassing > v->nhealthy || v->nhealthy > v->n || v->n > v->nids)
		abort();
	for (size_t k = 0; k < v->n; k++) {
		i = &v->inst[k];
		if (i->health != (k >= v->npassing) + (k >= v->nhealthy) ||
		    i->row_id >= v->nids || i->addr_id >= v->nids ||
		    i->target_id >= v->nids || i->srv_id >= v->nids ||
		    i->node_id >= v->nids)
			abort();
	}
}

/* Returns the number of messages, or -1 if one was not applied. */
static int
apply_all(struct view *v, struct rbuf *r, const struct dns_zone *zone)
{
	struct msg_view	m;
	int		n, rc;

	for (n = 0; !rb_done(r); n++) {
		if (schema_decode(&msg_view_schema, r, &m) == -1)
			return -1;
		rc = view_rows_apply(v, &m, zone, NULL, NULL);
		schema_clear(&msg_view_schema, &m);
		if (rc == -1)
			return -1;
		check_instances(v);
	}
	return n;
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct dns_zone	 zone;
	struct msg_view	 m;
	struct rbuf	 r;
	struct view	*v;
	bool		 comparable = true;

	(void)dns_zone_set(&zone, "consul", NULL, "dc1");
	rb_init(&r, p, n);
	if (schema_decode(&msg_view_schema, &r, &m) == -1)
		return 0;
	m.kind = VIEW_SERVICE;
	v = view_new(&m, &zone);
	/* catalogd never marks an entry of a whole view as ended. */
	for (size_t k = 0; k < m.entries.n; k++)
		comparable = comparable && str_empty(m.entries.item[k].ended);
	schema_clear(&msg_view_schema, &m);
	comparable = apply_all(v, &r, &zone) > 0 && comparable;
	if (view_message_decode(p, n, &m) == 0) {
		if (comparable && m.entries.n != v->n)
			abort();
		schema_clear(&msg_view_schema, &m);
	}
	view_free(v);
	return 0;
}
