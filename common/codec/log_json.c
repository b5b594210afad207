/*
 * Log lines as JSON objects; see log_json.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/codec/log_json.h"

#define TIME_LEN	24	/* "2026-11-22T10:20:19.758Z" */
#define HEAD_LEN	33	/* with " [INFO]  " */

void
log_json_encode(struct wbuf *out, const char *line, size_t len,
    enum log_level level)
{
	struct jw	*jw = jw_new(false);
	const char	*colon = NULL, *text = line;
	size_t		 n;

	if (len > HEAD_LEN && line[TIME_LEN + 1] == '[' &&
	    (colon = memmem(line + HEAD_LEN, len - HEAD_LEN, ": ", 2)) != NULL)
		text = colon + 2;
	jw_obj(jw);
	jw_key(jw, "@level");
	jw_str(jw, level == LOG_L_ERR ? "error" : log_level_name(level));
	jw_key(jw, "@message");
	jw_strn(jw, text, len - (size_t)(text - line));
	if (colon != NULL) {
		jw_key(jw, "@module");
		jw_strn(jw, line + HEAD_LEN, (size_t)(colon - line) - HEAD_LEN);
		jw_key(jw, "@timestamp");
		jw_strn(jw, line, TIME_LEN);
	}
	jw_end_obj(jw);
	text = jw_text(jw, &n);
	wb_bytes(out, text, n);
	jw_free(jw);
}

char *
log_json_decode(const char *line)
{
	struct json	*j;
	char		 err[128], *level, *text;

	if (*line != '{' ||
	    (j = json_parse(line, strlen(line), err, sizeof(err))) == NULL)
		return xstrdup(line);
	level = xstrdup(json_text(j, "@level"));
	for (char *p = level; *p != '\0'; p++)
		*p = (char)toupper((unsigned char)*p);
	xasprintf(&text, "%s [%s] %s: %s", json_text(j, "@timestamp"), level,
	    json_text(j, "@module"), json_text(j, "@message"));
	for (char *p = text; *p != '\0'; p++)
		if (iscntrl((unsigned char)*p))
			*p = '?';
	free(level);
	json_free(j);
	return text;
}
