/*
 * Hints about the metadata of last resorts: which instances have it, where it
 * is misspelled, and what would defeat it.  Pure: see diagnose.h.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/spelling.h"
#include "discoctl/why/judge.h"

#define DEREGISTER_AFTER	"DeregisterCriticalServiceAfter"
#define LETTERS			"discolastresort"
#define TYPOS_MAX		3

static const char *
id_of(const struct json *row)
{
	return text_of(json_get(row, "Service"), "ID");
}

static const char *
node_of(const struct json *row)
{
	return text_of(json_get(row, "Node"), "Node");
}

/* A sidecar inherits the metadata of its service, but is no last resort. */
static bool
is_plain_service(const struct json *row)
{
	return str_empty(text_of(json_get(row, "Service"), "Kind"));
}

static bool
has_metadata(const struct json *row)
{
	return str_equal(text_of(json_get(json_get(row, "Service"), "Meta"),
	    LAST_RESORT_META), "true");
}

/* Ignores case and punctuation, and allows a few wrong letters. */
static bool
resembles_key(const char *text)
{
	char	letters[64];
	size_t	n = 0;

	for (; text != NULL && *text != '\0' && n < sizeof(letters) - 1; text++)
		if (isalnum((unsigned char)*text))
			letters[n++] = (char)tolower((unsigned char)*text);
	letters[n] = '\0';
	return strstr(letters, "lastresort") != NULL ||
	    (n + TYPOS_MAX >= strlen(LETTERS) &&
	    spelling_is_near(letters, LETTERS));
}

/* Returns the map's or list's entry that resembles the metadata, or NULL. */
static const struct json *
find_attempt(const struct json *list)
{
	for (const struct json *j = first(list); j != NULL; j = j->next)
		if (j->key == NULL ? resembles_key(j->str) :
		    resembles_key(j->key) && !str_equal(j->str, "false"))
			return j;
	return NULL;
}

/* Returns true if the instance has such a mistake. */
static bool
hint_mistake(struct why *w, const struct json *row)
{
	const struct json	*service = json_get(row, "Service"), *j;
	const char		*place = "metadata";

	if ((j = find_attempt(json_get(service, "Meta"))) == NULL &&
	    (j = find_attempt(json_get(service, "Tags"))) != NULL)
		place = "tag";
	if (j == NULL &&
	    (j = find_attempt(json_get(json_get(row, "Node"), "Meta"))) != NULL)
		place = "node metadata";
	if (j == NULL)
		return false;
	why_hint(w, "%s on %s has the %s %s%s\"%s\", which has no effect. The "
	    "service's metadata must be exactly " LAST_RESORT_META
	    " = \"true\".", id_of(row), node_of(row), place, str_or(j->key, ""),
	    j->key != NULL ? " = " : "", str_or(j->str, ""));
	return true;
}

/*
 * checks is a list from the catalog or from this agent.  Returns true if one of
 * them would deregister the instance.
 */
static bool
hint_deregistration(struct why *w, const struct json *row,
    const struct json *checks)
{
	const char	*after;

	for (const struct json *c = first(checks); c != NULL; c = c->next) {
		after = str_or(text_of(c, DEREGISTER_AFTER),
		    text_of(json_get(c, "Definition"), DEREGISTER_AFTER));
		if (str_empty(after) || str_equal(after, "0s") ||
		    !str_equal(text_of(c, "ServiceID"), id_of(row)))
			continue;
		why_hint(w, DEREGISTER_AFTER " defeats " LAST_RESORT_META ": "
		    "%s on %s is deregistered once the check \"%s\" has been "
		    "critical for %s. Remove that setting.", id_of(row),
		    node_of(row), text_of(c, "CheckID"), after);
		return true;
	}
	return false;
}

void
why_hint_resorts(const struct why_facts *f, struct why *w,
    const struct json *rows)
{
	const struct json	*lacking = NULL;
	size_t			 marked = 0;
	bool			 mistake = false, defeated = false, local;

	for (const struct json *row = first(rows); row != NULL;
	    row = row->next) {
		if (!is_plain_service(row))
			continue;
		if (!has_metadata(row)) {
			lacking = lacking != NULL ? lacking : row;
			mistake = mistake || hint_mistake(w, row);
			continue;
		}
		marked++;
		local = f->name->datacenter == NULL &&
		    strcasecmp(node_of(row), f->node) == 0;
		defeated = defeated ||
		    hint_deregistration(w, row, json_get(row, "Checks")) ||
		    (local && hint_deregistration(w, row, f->runs));
	}
	if (marked == 0 || f->last_resorts != NULL)
		return;
	if (lacking == NULL)
		why_hint(w, "Every instance has the metadata " LAST_RESORT_META
		    ".");
	else
		why_hint(w, "Only %zu of %zu instances %s the metadata "
		    LAST_RESORT_META ". For example, %s on %s lacks it.",
		    marked, w->n, marked == 1 ? "has" : "have", id_of(lacking),
		    node_of(lacking));
}
