/*
 * The age of a state; see since.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/schema/walk.h"
#include "common/types/names.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/since.h"

/* A row about an instance, or about a node if the ID is empty. */
struct since_change {
	const char		*node, *id;
	size_t			 order;
	const struct json	*row;
};

static int
compare_owners(const struct since_change *a, const struct since_change *b)
{
	int d = strcasecmp(a->node, b->node);

	return d != 0 ? d : strcasecmp(a->id, b->id);
}

static int
by_owner_newest_first(const void *left, const void *right)
{
	const struct since_change *a = left, *b = right;
	int d = compare_owners(a, b);

	return d != 0 ? d : (a->order < b->order) - (a->order > b->order);
}

static bool
affects_health(const struct json *row)
{
	const char *kind = text_of(row, "Kind");

	if (str_equal(kind, "service"))
		return str_equal(text_of(row, "To"), "registered");
	return str_equal(kind, "check") || str_equal(kind, "member") ||
	    str_equal(kind, "maintenance");
}

void
since_init(struct since *s, const struct json *rows)
{
	*s = (struct since){ 0 };
	for (const struct json *j = rows == NULL ? NULL : rows->child;
	    j != NULL; j = j->next) {
		const struct since_change change = { text_of(j, "Node"),
		    text_of(j, "ServiceID"), s->n, j };

		if (affects_health(j))
			*(struct since_change *)VEC_ADD(s) = change;
	}
	if (s->n > 0)
		qsort(s->item, s->n, sizeof(*s->item), by_owner_newest_first);
}

void
since_clear(struct since *s)
{
	free(s->item);
	*s = (struct since){ 0 };
}

/* Returns the last row about a check, or with kind NULL about any; or NULL. */
static const struct json *
last_change(const struct since *s, const char *node, const char *id,
    const char *kind, const char *check_id)
{
	const struct since_change key = { .node = node, .id = id };
	size_t low = 0, high = s->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (compare_owners(&s->item[middle], &key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < s->n && compare_owners(&s->item[low], &key) == 0; low++) {
		const struct json *row = s->item[low].row;

		if (kind == NULL || (str_equal(text_of(row, "Kind"), kind) &&
		    strcasecmp(text_of(row, "CheckID"), check_id) == 0))
			return row;
	}
	return NULL;
}

int64_t
since_check(const struct since *s, const struct json *check)
{
	const char *kind = "check", *id = text_of(check, "CheckID");
	const char *state = text_of(check, "Status");
	const struct json *row;

	if (healthy_check_state(check) == HEALTHY_MAINTENANCE) {
		kind = "maintenance";
		state = "on";
		id = "";
	} else if (str_equal(id, SERF_HEALTH)) {
		kind = "member";
		state = "failed";
		id = "";
	}
	row = last_change(s, text_of(check, "Node"),
	    text_of(check, "ServiceID"), kind, id);
	/* A restore changes a state without a row. */
	return str_equal(text_of(row, "To"), state) ?
	    since_parse(text_of(row, "Time")) : 0;
}

/* An instance passes since the last change of it or of its node. */
static int64_t
since_passing(const struct since *s, const struct json *row)
{
	const char *node = text_of(json_get(row, "Node"), "Node");
	const char *ids[] = { text_of(json_get(row, "Service"), "ID"), "" };
	int64_t latest = 0, at;

	for (size_t i = 0; i < NELEM(ids); i++) {
		const struct json *last = last_change(s, node, ids[i], NULL,
		    "");
		const char *to = text_of(last, "To");

		if (str_equal(to, HEALTH_CRITICAL) || str_equal(to, "on") ||
		    str_equal(to, HEALTH_WARNING) || str_equal(to, "failed"))
			return 0;
		if ((at = since_parse(text_of(last, "Time"))) > latest)
			latest = at;
	}
	return latest;
}

/* Within a state, a check of the whole host explains the others. */
static int
rank_of(const struct json *check)
{
	enum healthy_state state = healthy_check_state(check);

	return state == HEALTHY_PASSING ? 0 :
	    2 * (int)state + healthy_covers_host(check);
}

int64_t
since_instance(const struct since *s, const struct json *row,
    const struct json **cause)
{
	const struct json *checks = json_get(row, "Checks");
	int64_t oldest = 0, at;
	int worst = 0, rank;

	*cause = NULL;
	for (const struct json *j = checks == NULL ? NULL : checks->child;
	    j != NULL; j = j->next) {
		if ((rank = rank_of(j)) == 0 || rank < worst)
			continue;
		at = since_check(s, j);
		if (rank > worst || at < oldest) {
			*cause = j;
			worst = rank;
			oldest = at;
		}
	}
	return *cause != NULL ? oldest : since_passing(s, row);
}

int64_t
since_parse(const char *text)
{
	struct gotime t;

	return time_parse(text, &t) == -1 || gotime_ns(&t) < 0 ? 0 :
	    gotime_ns(&t);
}

void
since_put(struct wbuf *b, int64_t at)
{
	const time_t seconds = (time_t)(at / NS_PER_S);
	struct tm tm;
	char text[32];

	if (at != 0 && gmtime_r(&seconds, &tm) != NULL &&
	    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &tm) > 0)
		wb_printf(b, " since %s UTC", text);
}

const char *
since_age(int64_t at, int64_t now, char *buf, size_t size)
{
	static const struct { int seconds; char name; } units[] = {
		{ 86400, 'd' }, { 3600, 'h' }, { 60, 'm' }, { 1, 's' }
	};
	/* The leader's clock may be ahead of ours. */
	const long long age_s = now > at ? (now - at) / NS_PER_S : 0;
	size_t i = 0;

	if (at == 0)
		return "unknown";
	while (i < NELEM(units) - 1 && age_s < units[i].seconds)
		i++;
	snprintf(buf, size, "%lld%c", age_s / units[i].seconds, units[i].name);
	return buf;
}
