/*
 * /v1/config: configuration entries.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_validate.h"
#include "common/filter/filter.h"

/* ---- reads ---- */

#define ENTRY_LIST(F, T)						\
	F(T, LIST, config_entry, entries, "Entries", 0, NULL)
SCHEMA_DECLARE(entry_list, ENTRY_LIST)
SCHEMA_DEFINE(entry_list, ENTRY_LIST)

static void
on_read(struct request *r, const uint8_t *body, size_t len)
{
	const char		*slash = strchr(r->tail, '/');
	struct entry_list	 list;
	struct filter_cuts	 cuts = { 0 };
	struct rbuf		 meta;
	struct jw		*jw;

	if (config_response_decode(slash != NULL ? CONFIG_GET : CONFIG_LIST,
	    body, len, &list.entries, &meta) == -1) {
		reply_text(r, 500, "cannot decode the servers' configuration "
		    "entries");
		return;
	}
	meta_headers(r, meta.p, meta.n, false);
	if (slash != NULL && list.entries.n == 0) {
		reply_text(r, 404, "Config entry not found for \"%.*s\" / "
		    "\"%s\"", (int)(slash - r->tail), r->tail, slash + 1);
		return;
	}
	if (slash == NULL &&
	    filtered_rows(r, &config_entry_schema, &entry_list_schema, &list,
	    &cuts) == -1)
		return;
	jw = json_of(r);
	if (slash == NULL)
		jw_arr(jw);
	for (size_t i = 0; i < list.entries.n; i++)
		config_entry_to_json(&list.entries.item[i], jw);
	if (slash == NULL)
		jw_end_arr(jw);
	filter_restore(&cuts);
	config_entries_clear(&list.entries);
	reply_json(r, jw);
}

static void
read_entries(struct request *r, const char *kind, const char *name)
{
	struct config_query	q = { 0 };
	struct read_options	o;

	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.kind, kind);
	str_set(&q.name, name);
	ask_catalogd(r, name != NULL ? "ConfigEntry.Get" : "ConfigEntry.List",
	    &config_query_schema, &q, on_read);
	schema_clear(&config_query_schema, &q);
	read_options_clear(&o);
}

/* ---- writes ---- */

static bool
has_cas(const struct request *r)
{
	return !str_empty(params_get(&r->params, "cas"));
}

static void
on_written(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf rb;

	rb_init(&rb, body, len);
	reply_bool(r, mp_get_bool(&rb));
}

static void
on_deleted(struct request *r, const uint8_t *body, size_t len)
{
	struct rbuf	 rb;
	struct jw	*jw;

	if (has_cas(r)) {
		rb_init(&rb, body, len);
		/* Consul 1.10 and earlier always delete, and say nothing. */
		reply_bool(r, !find_field(&rb, "Deleted") || mp_get_bool(&rb));
		return;
	}
	jw = json_of(r);
	jw_obj(jw);
	jw_end_obj(jw);
	reply_json(r, jw);
}

/* Returns false after replying. */
static bool
read_cas(struct request *r, uint64_t *index)
{
	const char	*text = params_get(&r->params, "cas");
	char		*end;

	errno = 0;
	*index = strtoull(text, &end, 10);
	if (*text >= '0' && *text <= '9' && *end == '\0' && errno == 0)
		return true;
	reply_text(r, 500, "strconv.ParseUint: parsing \"%s\": %s", text,
	    errno == ERANGE ? "value out of range" : "invalid syntax");
	return false;
}

/* The servers check the name too, but older ones do not. */
static void
send_delete(struct request *r, const struct config_write *q)
{
	char	*error = config_delete_check(q);

	if (error != NULL)
		reply_text(r, 500, "%s", error);
	else
		ask_catalogd(r, "ConfigEntry.Delete", &config_write_schema, q,
		    on_deleted);
	free(error);
}

static void
send_write(struct request *r, struct config_entry *e)
{
	struct config_write	q = { 0 };
	bool			cas = has_cas(r);

	if (cas && !read_cas(r, &e->modify_index))
		return;
	FILL_WRITE(&q, r);
	if (r->method == M_DELETE) {
		config_write_set(&q, cas ? "delete-cas" : "delete", e);
		send_delete(r, &q);
	} else {
		config_write_set(&q, cas ? "upsert-cas" : "upsert", e);
		ask_catalogd(r, "ConfigEntry.Apply", &config_write_schema, &q,
		    on_written);
	}
	schema_clear(&config_write_schema, &q);
}

/* ---- routes ---- */

void
ep_config_entry(struct request *r)
{
	size_t			len = strcspn(r->tail, "/");
	struct config_entry	key = { .kind = xstrndup(r->tail, len) };

	if (r->tail[len] == '/')
		key.name = xstrdup(r->tail + len + 1);
	if (r->method != M_DELETE)
		read_entries(r, key.kind, key.name);
	else if (key.name == NULL)
		reply_text(r, 404, "Must provide both a kind and name to "
		    "delete");
	else if (!config_kind_known(key.kind))
		reply_text(r, 400, ERR_CONFIG_KIND "%s", key.kind);
	else
		send_write(r, &key);
	schema_clear(&config_entry_schema, &key);
}

void
ep_config_write(struct request *r)
{
	struct config_entry	 e;
	struct json		*tree;
	char			*text;

	r->blame = "Bad request: Request decoding failed: ";
	if ((tree = body_tree(r)) == NULL)
		return;
	if ((text = config_entry_from_json(tree, &e)) != NULL)
		reply_text(r, 400, "%s%s", r->blame, text);
	else {
		if ((text = config_entry_warning(&e)) != NULL)
			add_header(r, "X-Disco-Warning", "%s", text);
		send_write(r, &e);
	}
	free(text);
	schema_clear(&config_entry_schema, &e);
	json_free(tree);
}
