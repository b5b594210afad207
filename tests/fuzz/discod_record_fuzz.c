/*
 * Any text as the record of the configuration.  A record that is accepted must
 * survive being stored again, and every file in it may have become empty.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discod/config/denial.h"
#include "discod/config/protections.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
store_again(const struct config_record *r)
{
	struct config_record	 back = { 0 };
	char			*text = record_text(r);

	if (text != NULL && record_decode(text, strlen(text), &back) != NULL)
		abort();
	schema_clear(&config_record_schema, &back);
	free(text);
}

static void
restore_all(const struct config_record *last)
{
	struct config	c = { .record = record_new() };
	struct problems	p = { 0 };
	struct strs	empty = { 0 };

	c.values = xcalloc(1, sizeof(*c.values));
	values_init(c.values, false);
	for (size_t i = 0; i < last->settings.n; i++)
		strs_add(&empty, str_or(last->settings.item[i].file, ""));
	protections_restore(&c, last, &empty, &p);
	denial_carry(c.record, last, true);
	values_text(c.values, KEY_SERVER, "true", "-server", &p);
	denial_keep(&c, STEP_CLOSED, &p);
	store_again(c.record);
	strs_clear(&empty);
	strs_clear(&p.line);
	config_clear(&c);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct config_record r = { 0 };

	if (record_decode((const char *)data, len, &r) == NULL) {
		store_again(&r);
		restore_all(&r);
		(void)record_lists(&r.skipped, ".");
		(void)record_lists(&r.last_acl_only, ".");
	}
	schema_clear(&config_record_schema, &r);
	return 0;
}
