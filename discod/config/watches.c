/*
 * The watches of the configuration, as the texts that execd gives to
 * `discoctl watch -plan`.
 */
#include <ctype.h>
#include <string.h>

#include "common/schema/walk.h"
#include "common/base/util.h"
#include "common/codec/loose.h"
#include "common/model/watch.h"
#include "discod/config/config_int.h"

static void
put_json(struct jw *jw, const struct json *j)
{
	struct bytes any;
	struct wbuf b;

	wb_init(&b, 0);
	any_from_json(j, &b);
	any = (struct bytes){ b.p, b.len, true };
	any_to_json(&any, jw);
	wb_free(&b);
}

static void
add_text(struct strs *texts, const struct json *watch)
{
	struct jw *jw = jw_new(false);

	put_json(jw, watch);
	strs_add(texts, jw_text(jw, NULL));
	jw_free(jw);
}

void
watches_loosen(struct json *list)
{
	for (struct json *w = list->child; w != NULL; w = w->next) {
		loose_value(w, JSON_OBJECT);
		if (w->type != JSON_OBJECT)
			continue;
		for (struct json *c = w->child; c != NULL; c = c->next)
			if (strcmp(c->key, "args") != 0 &&
			    strcmp(c->key, "tag") != 0)
				loose_value(c, JSON_OBJECT);
	}
}

void
watches_set(struct strs *texts, const struct json *list, const char *where,
    struct problems *p)
{
	const struct json *c;
	struct watch watch;
	char err[256];

	for (c = list->child; c != NULL; c = c->next) {
		if (c->type != JSON_OBJECT) {
			problem(p, where, "watches: expected a list of "
			    "objects, such as [{...}], got a value of type %s",
			    json_type_name(c->type));
			continue;
		}
		if (watch_read(c, true, &watch, err, sizeof(err)) == -1) {
			err[0] = (char)tolower((unsigned char)err[0]);
			problem(p, where, "watches: %s", err);
			continue;
		}
		watch_clear(&watch);
		add_text(texts, c);
	}
}

/* Without the member that may have a secret in it. */
static void
put_members(struct jw *jw, const struct json *j, const char *secret)
{
	const struct json *c;

	jw_obj(jw);
	for (c = j->child; c != NULL; c = c->next) {
		if (strcmp(c->key, secret) == 0)
			continue;
		jw_key(jw, c->key);
		if (strcmp(c->key, "http_handler_config") == 0 &&
		    c->type == JSON_OBJECT)
			put_members(jw, c, "header");
		else
			put_json(jw, c);
	}
	jw_end_obj(jw);
}

void
watches_show(struct jw *jw, const struct strs *texts)
{
	struct json *j;
	char err[128];
	size_t i;

	jw_arr(jw);
	for (i = 0; i < texts->n; i++) {
		j = json_parse(texts->item[i], strlen(texts->item[i]), err,
		    sizeof(err));
		if (j != NULL)
			put_members(jw, j, "token");
		json_free(j);
	}
	jw_end_arr(jw);
}
