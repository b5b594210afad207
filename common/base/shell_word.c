/*
 * Shell quoting for suggested commands.  See shell_word.h.
 */
#include <stdbool.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"

#define SAFE	"abcdefghijklmnopqrstuvwxyz" \
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/@"

/* A backslash stays outside the quotes, because fish interprets it there. */
static void
put_quoted(struct wbuf *w, const unsigned char *p)
{
	wb_u8(w, '\'');
	for (; *p != '\0'; p++)
		if (*p == '\'' || *p == '\\')
			wb_printf(w, "'\\%c'", *p);
		else if (*p < ' ' || *p == '\177')
			wb_printf(w, "'$'\\%03o''", *p);
		else
			wb_u8(w, *p);
	wb_u8(w, '\'');
}

static void
put_word(struct wbuf *w, const char *word)
{
	if (!str_empty(word) && word[strspn(word, SAFE)] == '\0')
		wb_str(w, word);
	else
		put_quoted(w, (const unsigned char *)str_or(word, ""));
}

/* Frees the buffer. */
static struct shell_text
finish(struct wbuf *w)
{
	struct shell_text	result = { SHELL_PLACEHOLDER };

	if (!w->err && w->len < sizeof(result.text)) {
		memcpy(result.text, w->p, w->len);
		result.text[w->len] = '\0';
	}
	wb_free(w);
	return result;
}

struct shell_text
shell_word(const char *word)
{
	struct wbuf	w;

	wb_init(&w, 0);
	put_word(&w, word);
	return finish(&w);
}

static bool
is_dashed(const char *word)
{
	return word != NULL && *word == '-';
}

struct shell_text
shell_operands(const char *first, const char *second)
{
	struct wbuf	w;

	wb_init(&w, 0);
	if (is_dashed(first) || is_dashed(second))
		wb_str(&w, "-- ");
	put_word(&w, first);
	if (second != NULL) {
		wb_u8(&w, ' ');
		put_word(&w, second);
	}
	return finish(&w);
}
