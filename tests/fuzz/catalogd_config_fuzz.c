/*
 * Configuration entries: as the texts that users write, separated by NUL bytes,
 * and as the requests and responses of the ConfigEntry methods.  Valid entries
 * are stored together, and the store must survive its own snapshot.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_import.h"
#include "common/base/util.h"
#include "common/entries/config_validate.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
show(const struct config_entry *e)
{
	struct jw *jw = jw_new(false);

	config_entry_to_json(e, jw);
	jw_free(jw);
}

/* Stores the entry if it is valid, and clears it. */
static void
offer(struct store *s, struct config_entry *e)
{
	struct store_answer	 a;
	struct changes		 ch = { 0 };
	struct wbuf		 w;
	char			*error = config_entry_check(e);

	show(e);
	if (error == NULL) {
		wb_init(&w, 0);
		store_entry_config(&w, "upsert", e);
		store_apply(s, store_applied(s) + 1, w.p, w.len, &a, &ch);
		store_answer_clear(&a);
		changes_clear(&ch);
		wb_free(&w);
	}
	free(error);
	schema_clear(&config_entry_schema, e);
}

static void
decode_wire(struct store *s, const uint8_t *data, size_t size)
{
	struct config_entry_vec	 list;
	struct config_entry	 e;
	struct rbuf		 meta;
	char			*op = config_write_decode(data, size, &e);

	if (op != NULL)
		offer(s, &e);
	free(op);
	for (int form = CONFIG_GET; form <= CONFIG_LIST_ALL; form++) {
		if (config_response_decode((enum config_form)form, data, size,
		    &list, &meta) == -1)
			continue;
		for (size_t i = 0; i < list.n; i++)
			show(&list.item[i]);
		config_entries_clear(&list);
	}
}

static void
check_snapshot(const struct store *s)
{
	const struct config_entry	*e = NULL;
	struct store			*copy = store_new();
	struct wbuf			 w;
	const char			*why;

	wb_init(&w, 0);
	store_dump(s, &w);
	if (store_restore(copy, store_applied(s), w.p, w.len, &why) == -1)
		abort();
	while ((e = store_config_next(s, NULL, e)) != NULL)
		if (store_config(copy, e->kind, e->name) == NULL)
			abort();
	wb_free(&w);
	store_free(copy);
}

static void
run(const uint8_t *data, size_t size, bool imported)
{
	struct store		*s = store_new();
	struct config_entry	 e;
	char			*texts = xmemdup_str(data, size), *error;

	if (imported)
		store_import_begin(s);
	for (size_t at = 0; at < size; at += strlen(texts + at) + 1) {
		if ((error = config_entry_from_text(texts + at, &e)) == NULL)
			offer(s, &e);
		free(error);
	}
	decode_wire(s, data, size);
	if (imported)
		free(store_import_end(s).doubts);
	check_snapshot(s);
	store_free(s);
	free(texts);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	run(data, size, false);
	run(data, size, true);
	return 0;
}
