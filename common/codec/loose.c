/*
 * The lenient decoding of files and configuration entries.  See loose.h.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/loose.h"

/* A double holds every whole number up to this one. */
#define EXACT_MAX	9007199254740992.0

/* Returns true if the whole text of a string or number is a decimal number. */
static bool
parse_decimal(const struct json *j, double *value)
{
	char	*end;

	if (j->len == 0 || strspn(j->str, "+-.0123456789eE") != j->len)
		return false;
	*value = strtod(j->str, &end);
	return *end == '\0' && isfinite(*value);
}

static void
write_whole(struct json *j)
{
	char	text[32];
	double	value;

	if (strpbrk(j->str, ".eE") == NULL || !parse_decimal(j, &value) ||
	    value != floor(value) || fabs(value) > EXACT_MAX)
		return;
	(void)snprintf(text, sizeof(text), "%lld", (long long)value);
	json_set_str(j, text);
}

bool
loose_has_parts(const struct json *j)
{
	if (j->type != JSON_ARRAY || j->len != 1 || j->child == j->last)
		return false;
	for (j = j->child; j != NULL; j = j->next)
		if (j->type != JSON_OBJECT)
			return false;
	return true;
}

/* Moves the members of all parts into the first, and frees the others. */
static void
merge_parts(struct json *j)
{
	struct json	*all = j->child, *part;

	while ((part = all->next) != NULL) {
		if (all->child == NULL)
			all->child = part->child;
		else
			all->last->next = part->child;
		if (part->child != NULL)
			all->last = part->last;
		all->next = part->next;
		part->child = part->last = part->next = NULL;
		json_free(part);
	}
	j->last = all;
}

/* Undoes the joining of a repeated key whose last part is one item: hcl.h. */
static void
keep_last_part(struct json *j)
{
	struct json	*first;

	if (j->type != JSON_ARRAY || j->len != 1)
		return;
	while ((first = j->child) != j->last) {
		j->child = first->next;
		first->next = NULL;
		json_free(first);
	}
}

void
loose_value(struct json *j, enum json_type wanted)
{
	if (wanted == JSON_OBJECT && loose_has_parts(j))
		merge_parts(j);
	if (wanted != JSON_ARRAY) {
		keep_last_part(j);
		json_only(j);
	}
	json_retype(j, wanted);
	if (wanted == JSON_NUMBER && j->type == JSON_NUMBER)
		write_whole(j);
}

void
loose_items(struct json *j, enum json_type wanted)
{
	for (struct json *item = j->child; item != NULL; item = item->next) {
		loose_value(item, wanted);
		if (item->type != JSON_NULL || wanted == JSON_BOOL ||
		    wanted == JSON_NUMBER)
			continue;
		item->type = wanted;
		if (wanted == JSON_STRING)
			json_set_str(item, "");
	}
}

/* The words are those of Go's strconv.ParseBool(). */
static void
convert_to_bool(struct json *j)
{
	static const char *const words[][2] = {
		{ "0", "1" }, { "f", "t" }, { "F", "T" }, { "false", "true" },
		{ "False", "True" }, { "FALSE", "TRUE" }
	};
	double	value;

	if (j->type == JSON_NUMBER && parse_decimal(j, &value)) {
		j->type = JSON_BOOL;
		j->truth = value != 0;
	}
	if (j->type != JSON_STRING || strlen(j->str) != j->len)
		return;
	for (size_t i = 0; i < NELEM(words); i++)
		if (strcmp(j->str, words[i][0]) == 0 ||
		    strcmp(j->str, words[i][1]) == 0) {
			j->type = JSON_BOOL;
			j->truth = strcmp(j->str, words[i][1]) == 0;
		}
}

static void
convert_to_number(struct json *j)
{
	double	value;

	if (j->type == JSON_STRING && parse_decimal(j, &value)) {
		j->type = JSON_NUMBER;
		write_whole(j);
	}
}

static void
convert_to_string(struct json *j)
{
	if (j->type == JSON_BOOL)
		json_set_str(j, j->truth ? "1" : "0");
	if (j->type == JSON_BOOL || j->type == JSON_NUMBER)
		j->type = JSON_STRING;
}

static void
convert_to_list(struct json *j)
{
	if ((j->type != JSON_STRING && j->type != JSON_NUMBER) || j->len == 0)
		return;
	j->child = j->last = json_new(j->type, NULL, 0, j->str, j->len);
	j->type = JSON_ARRAY;
	json_set_str(j, NULL);
}

void
loose_convert(struct json *j, enum json_type wanted)
{
	loose_value(j, wanted);
	if (wanted == JSON_BOOL)
		convert_to_bool(j);
	else if (wanted == JSON_NUMBER)
		convert_to_number(j);
	else if (wanted == JSON_STRING)
		convert_to_string(j);
	else if (wanted == JSON_ARRAY)
		convert_to_list(j);
}
