/*
 * -service: what differs when the host starts discod, and not a person.
 * Configuration and state are in their usual places, and a member to join that
 * is not there yet, as after a power cut, is no reason to give up.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/service_options.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"

static const char *const places[] = { SERVICE_CONFIG_FILE, SERVICE_CONFIG_DIR };

/* They give way to files and options. */
static const struct { enum key key; const char *text; } defaults[] = {
	{ KEY_DATA_DIR, "/var/lib/disco" },
	/* Hosts that boot together wait for the server's boot, no longer. */
	{ KEY_RETRY_INTERVAL, "5s" },
	{ KEY_RETRY_INTERVAL_WAN, "5s" },
};

static const struct { enum key from, to; } joins[] = {
	{ KEY_START_JOIN, KEY_RETRY_JOIN },
	{ KEY_START_JOIN_WAN, KEY_RETRY_JOIN_WAN },
};

void
service_sources(struct strs *sources)
{
	struct strs given = *sources;
	size_t i;

	memset(sources, 0, sizeof(*sources));
	for (i = 0; i < NELEM(places); i++)
		if (access(places[i], F_OK) == 0)
			strs_add(sources, places[i]);
	for (i = 0; i < given.n; i++)
		strs_add(sources, given.item[i]);
	strs_clear(&given);
}

void
service_defaults(struct values *v)
{
	struct problems none = { 0 };
	size_t i;

	for (i = 0; i < NELEM(defaults); i++)
		values_text(v, defaults[i].key, defaults[i].text, NULL, &none);
	strs_clear(&none.line);
}

void
service_joins(struct values *v)
{
	struct value *from, *to;
	size_t i, j;

	for (i = 0; i < NELEM(joins); i++) {
		from = &v->v[joins[i].from];
		to = &v->v[joins[i].to];
		for (j = 0; j < from->list.n; j++)
			if (!strs_has(&to->list, from->list.item[j]))
				strs_add(&to->list, from->list.item[j]);
		if (to->where == NULL && from->where != NULL)
			to->where = xstrdup(from->where);
		to->skipped += from->skipped;
		from->skipped = 0;
		strs_clear(&from->list);
	}
}
