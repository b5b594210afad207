/*
 * The options of the system service; see service_options.h.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/file.h"
#include "common/base/service_options.h"
#include "common/base/util.h"

#define FILE_MAX	65536
#define BLANKS		" \t\r"
#define SPACES		BLANKS "\n"
#define EXPORT		"export "

bool
service_has_systemd(void)
{
	return access("/run/systemd/system", F_OK) == 0;
}

/* Copies text up to an unquoted character of stops, and removes the quoting. */
static char *
unquote(const char **rest, const char *stops)
{
	struct wbuf	 w;
	const char	*p;
	char		 quote = '\0';

	wb_init(&w, 0);
	for (p = *rest; *p != '\0' &&
	    (quote != '\0' || strchr(stops, *p) == NULL); p++)
		if (*p == quote)
			quote = '\0';
		else if (quote == '\0' && (*p == '"' || *p == '\''))
			quote = *p;
		else if (*p != '\\' || quote == '\'' || p[1] == '\0' ||
		    *++p != '\n')	/* A backslash escapes, or joins lines. */
			wb_u8(&w, (uint8_t)*p);
	*rest = p;
	return wb_detach_str(&w);
}

/* Returns what follows the equals sign if the line assigns the options. */
static const char *
assignment(const char *line, bool systemd)
{
	const char *blanks = systemd ? BLANKS : "";

	line += strspn(line, BLANKS);
	if (!systemd && strncmp(line, EXPORT, strlen(EXPORT)) == 0)
		line += strlen(EXPORT);
	if (strncmp(line, SERVICE_OPTIONS_NAME,
	    strlen(SERVICE_OPTIONS_NAME)) != 0)
		return NULL;
	line += strlen(SERVICE_OPTIONS_NAME);
	line += strspn(line, blanks);
	return *line == '=' ? line + 1 + strspn(line + 1, blanks) : NULL;
}

char *
service_options_parse(const char *text, bool systemd)
{
	const char	*at;
	char		*value = NULL;

	while (*text != '\0') {
		if ((at = assignment(text, systemd)) != NULL) {
			free(value);
			value = unquote(&at, systemd ? "\n" : SPACES ";");
			text = at;
		}
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	if (value == NULL || systemd || strpbrk(value, "$`") == NULL)
		return value;
	free(value);
	return NULL;
}

char *
service_options_read(void)
{
	size_t	 len;
	char	*text = file_read(SERVICE_OPTIONS_FILE, FILE_MAX, &len), *value;

	value = service_options_parse(str_or(text, ""), service_has_systemd());
	free(text);
	return value;
}

char *
service_options_word(const char **rest, bool systemd)
{
	size_t len;

	*rest += strspn(*rest, SPACES);
	if (**rest == '\0')
		return NULL;
	if (systemd)
		return unquote(rest, SPACES);
	len = strcspn(*rest, SPACES);
	*rest += len;
	return xstrndup(*rest - len, len);
}
