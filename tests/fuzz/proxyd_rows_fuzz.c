/*
 * Any sequence of catalogd's messages to the proxy engine.  Each has one letter
 * before it: 's' for a sidecar, 'e' for a restart of catalogd, and any other
 * for rows.  A table must hold exactly the last row of each key.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/balance.h"
#include "common/proxy/engine.h"
#include "common/proxy/table.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static bool
same_key(const struct bytes *a, const struct bytes *b)
{
	return a->n == b->n && (a->n == 0 || memcmp(a->p, b->p, a->n) == 0);
}

static bool
is_live(const struct sidecar_instance_vec *log, size_t at)
{
	size_t i;

	for (i = at + 1; i < log->n; i++)
		if (same_key(&log->item[i].key, &log->item[at].key))
			return false;
	return log->item[at].address != NULL && *log->item[at].address != '\0';
}

static bool
has_row(const struct sidecar_instance_vec *list,
    const struct sidecar_instance *row)
{
	size_t i;

	for (i = 0; i < list->n; i++)
		if (schema_equal(&sidecar_instance_schema, &list->item[i], row))
			return true;
	return false;
}

static bool
has_address(const struct sidecar_instance_vec *list, const char *address)
{
	for (size_t i = 0; i < list->n; i++)
		if (strcmp(list->item[i].address, address) == 0)
			return true;
	return false;
}

static void
check_table(const struct sidecar_instance_vec *log)
{
	struct instance_table			*table = instance_table_new();
	const struct sidecar_instance_vec	*list;
	const char				*address;
	struct balance				 balance = { 0 };
	struct rng				 rng;
	size_t					 i, live = 0;

	instance_table_apply(table, log);
	list = instance_table_list(table);
	for (i = 0; i < log->n; i++) {
		address = str_or(log->item[i].address, "");
		if (instance_table_has(table, address) !=
		    has_address(list, address))
			abort();
		if (!is_live(log, i))
			continue;
		if (!has_row(list, &log->item[i]))
			abort();
		live++;
	}
	rng_seed(&rng, 1);
	if (live != list->n ||
	    (live > 0 && balance_pick(&balance, list, true, 0, &rng) >= live))
		abort();
	instance_table_unref(table);
}

static bool
take_rows(struct engine *engine, struct rbuf *r)
{
	struct sidecar_rows change;

	if (schema_decode(&sidecar_rows_schema, r, &change) == -1)
		return false;
	engine_change_table(engine, &change);
	check_table(&change.rows);
	schema_clear(&sidecar_rows_schema, &change);
	return true;
}

/* Without roots, the sidecar loads no certificate and asks for no socket. */
static bool
take_sidecar(struct engine *engine, struct rbuf *r)
{
	struct sidecar state;

	if (schema_decode(&sidecar_schema, r, &state) == -1)
		return false;
	str_set(&state.roots, NULL);
	engine_update(engine, &state);
	schema_clear(&sidecar_schema, &state);
	return true;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ev	*ev = ev_new();
	struct engine	*engine = engine_new(ev, 1, NULL, NULL);
	struct rbuf	 r;
	uint8_t		 letter;
	bool		 ok = true;

	rb_init(&r, data, size);
	while (ok && r.n > 0) {
		letter = rb_u8(&r);
		if (letter == 'e')
			engine_end_tables(engine);
		else if (letter == 's')
			ok = take_sidecar(engine, &r);
		else
			ok = take_rows(engine, &r);
	}
	engine_free(engine);
	ev_free(ev);
	return 0;
}
