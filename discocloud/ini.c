/*
 * The INI files of AWS.  See ini.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discocloud/ini.h"

#define BLANKS	" \t"

static bool
is_blank(char c)
{
	return c == ' ' || c == '\t';
}

/* Removes blanks and then a pair of quotes from both ends, in place. */
static char *
trim(char *text)
{
	size_t	n;

	text += strspn(text, BLANKS);
	for (n = strlen(text); n > 0 && is_blank(text[n - 1]); n--)
		text[n - 1] = '\0';
	if (n < 2 || (*text != '"' && *text != '\'') || text[n - 1] != *text)
		return text;
	text[n - 1] = '\0';
	return text + 1;
}

static void
cut_comment(char *line)
{
	for (char *p = line; *p != '\0'; p++)
		if ((*p == '#' || *p == ';') &&
		    (p == line || is_blank(p[-1]))) {
			*p = '\0';
			return;
		}
}

/* The header is the rest of the line after "[". */
static bool
is_section(char *header, const char *type, const char *name)
{
	size_t	n = strlen(str_or(type, ""));

	header[strcspn(header, "]")] = '\0';
	header += strspn(header, BLANKS);
	if (type != NULL &&
	    (strncmp(header, type, n) != 0 || !is_blank(header[n])))
		return false;
	return strcmp(trim(header + n), name) == 0;
}

static bool
is_key(const char *parent, const char *name, const char *key)
{
	size_t	n = strlen(str_or(parent, ""));

	if (parent != NULL &&
	    (strncasecmp(key, parent, n) != 0 || key[n++] != '.'))
		return false;
	return strcasecmp(key + n, name) == 0;
}

char *
ini_get(const char *text, const char *type, const char *name, const char *key)
{
	char		*copy = xstrdup(text), *rest = copy, *line, *result;
	const char	*parent = NULL, *found = NULL, *word, *value;
	bool		 inside = false;

	while ((line = strsep(&rest, "\r\n")) != NULL) {
		size_t	indent = strspn(line, BLANKS);

		cut_comment(line);
		if (line[indent] == '[') {
			inside = is_section(line + indent + 1, type, name);
			parent = NULL;
		} else if (inside && strpbrk(line, "=:") != NULL) {
			word = trim(strsep(&line, "=:"));
			value = trim(line);
			if (indent == 0)
				parent = NULL;
			if (is_key(parent, word, key))
				found = value;
			if (indent == 0 && *value == '\0')
				parent = word;
		}
	}
	result = xstrdup(found);
	free(copy);
	return result;
}
