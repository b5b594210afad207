/*
 * Characters that look like a plain space or quote.  See lookalike.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/lookalike.h"

#define SEPARATOR	": "
#define SPACE(kind, code) LIKE_SPACE, SEPARATOR "found " kind " space (U+" code \
	"); replace it with a plain space"
#define QUOTE(like, code) like, SEPARATOR "found a typographic quote " \
	"(U+" code "); replace it with \""

enum likeness { LIKE_SPACE, LIKE_QUOTE, LIKE_APOSTROPHE };

struct character {
	const char	*bytes;
	enum likeness	 like;
	const char	*suffix;
};

static const struct character characters[] = {
	{ "\u00a0", SPACE("a no-break", "00A0") },
	{ "\u2007", SPACE("a no-break", "2007") },
	{ "\u202f", SPACE("a no-break", "202F") },
	{ "\u2002", SPACE("a typographic", "2002") },
	{ "\u2003", SPACE("a typographic", "2003") },
	{ "\u2009", SPACE("a typographic", "2009") },
	{ "\u3000", SPACE("an ideographic", "3000") },
	{ "\u200b", SPACE("a zero-width", "200B") },
	{ "\u201c", QUOTE(LIKE_QUOTE, "201C") },
	{ "\u201d", QUOTE(LIKE_QUOTE, "201D") },
	{ "\u201e", QUOTE(LIKE_QUOTE, "201E") },
	{ "\u00ab", QUOTE(LIKE_QUOTE, "00AB") },
	{ "\u00bb", QUOTE(LIKE_QUOTE, "00BB") },
	{ "\u2018", QUOTE(LIKE_APOSTROPHE, "2018") },
	{ "\u2019", QUOTE(LIKE_APOSTROPHE, "2019") }
};

static const struct character *
character_at(const char *s, size_t len)
{
	size_t	n;

	if (len == 0 || (unsigned char)*s < 0x80)
		return NULL;
	for (size_t i = 0; i < NELEM(characters); i++) {
		n = strlen(characters[i].bytes);
		if (n <= len && memcmp(s, characters[i].bytes, n) == 0)
			return &characters[i];
	}
	return NULL;
}

const char *
lookalike_at(const char *s, size_t len)
{
	const struct character	*c = character_at(s, len);

	return c != NULL ? c->suffix + strlen(SEPARATOR) : NULL;
}

static struct lookalike
find(const char *s, size_t len, bool only_quotes)
{
	const struct character	*c;

	for (size_t i = 0; i < len; i++)
		if ((c = character_at(s + i, len - i)) != NULL &&
		    (c->like == LIKE_QUOTE || !only_quotes))
			return (struct lookalike){
			    c->suffix + strlen(SEPARATOR), i };
	return (struct lookalike){ 0 };
}

struct lookalike
lookalike_find(const char *s, size_t len)
{
	return find(s, len, false);
}

struct lookalike
lookalike_find_quote(const char *s, size_t len)
{
	return find(s, len, true);
}

const char *
lookalike_suffix(const char *name)
{
	const char	*error = lookalike_find(name, strlen(name)).error;

	return error != NULL ? error - strlen(SEPARATOR) : "";
}

bool
lookalike_is_quoted(const char *word)
{
	const struct character	*c = character_at(word, strlen(word));

	return *word == '"' || *word == '\'' ||
	    (c != NULL && c->like != LIKE_SPACE);
}
