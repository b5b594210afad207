/*
 * Reading of "exec=" entries and of what their programs print.  Nothing runs
 * here: execd does that.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/join/join_exec.h"

#define BLANKS " \t\r\n\v\f"
#define BETWEEN BLANKS ",;"
#define NAME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" \
	"0123456789-_.:"

bool
join_is_exec(const char *entry)
{
	return strncmp(entry, JOIN_EXEC, strlen(JOIN_EXEC)) == 0;
}

int
join_exec_args(const char *entry, struct strs *args)
{
	const char	*p = entry + strlen(JOIN_EXEC);
	struct wbuf	 word;
	char		 quote = '\0', *text;

	for (p += strspn(p, BLANKS); *p != '\0'; p += strspn(p, BLANKS)) {
		wb_init(&word, 0);
		for (; *p != '\0' && (quote != '\0' ||
		    strchr(BLANKS, *p) == NULL); p++)
			if (quote == '\0' && (*p == '\'' || *p == '"'))
				quote = *p;
			else if (*p == quote)
				quote = '\0';
			else
				wb_u8(&word, (uint8_t)*p);
		text = wb_detach_str(&word);
		strs_add(args, text);
		free(text);
	}
	return quote != '\0' || args->n == 0 || *args->item[0] == '\0' ? -1 : 0;
}

/* One line, which is cut into its words. */
static void
take_line(char *line, struct strs *addrs)
{
	struct sockaddr_storage	 ss;
	struct strs		 found = { 0 };
	char			*word, *rest = line, *name = NULL;
	size_t			 i, words = 0;

	while ((word = strsep(&rest, BETWEEN)) != NULL) {
		if (*word == '\0')
			continue;
		if (*word == '#')
			break;
		words++;
		if (addr_parse(word, 0, &ss) == 0)
			strs_add(&found, word);
		else if (word[strspn(word, NAME_CHARS)] == '\0')
			name = word;
	}
	if (words == 1 && name != NULL)
		strs_add(&found, name);
	for (i = 0; found.n == words && i < words &&
	    addrs->n < JOIN_EXEC_ADDRS_MAX; i++)
		if (!strs_has(addrs, found.item[i]))
			strs_add(addrs, found.item[i]);
	strs_clear(&found);
}

void
join_exec_addrs(const char *output, size_t len, struct strs *addrs)
{
	char	*text = xmemdup_str(output, len), *line, *rest = text;

	while ((line = strsep(&rest, "\r\n")) != NULL)
		take_line(line, addrs);
	free(text);
}
