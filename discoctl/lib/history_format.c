/*
 * Rows of the history as sentences: when, what, how it changed, why, by whom.
 * Pure: see history_format.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/history_format.h"

/* "web", or "web (web-2)" where the instance has another id. */
static void
put_instance(struct wbuf *b, const struct json *row)
{
	const char	*name = text_of(row, "Service");
	const char	*id = text_of(row, "ServiceID");

	wb_str(b, name);
	if (strcmp(name, id) != 0)
		wb_printf(b, " (%s)", id);
}

static void
put_change(struct wbuf *b, const struct json *row)
{
	const char	*from = text_of(row, "From");

	if (*from != '\0')
		wb_printf(b, "%s -> ", from);
	wb_str(b, text_of(row, "To"));
}

static void
put_tags(struct wbuf *b, const struct json *row)
{
	const char	*from = text_of(row, "From"), *to = text_of(row, "To");

	wb_str(b, "tags of ");
	put_instance(b, row);
	wb_printf(b, " on %s: ", text_of(row, "Node"));
	if (*from != '\0' && *to != '\0')
		put_change(b, row);
	else
		wb_printf(b, "%s %s%s", *to != '\0' ? "added" : "removed", from,
		    to);
}

static void
put_what(struct wbuf *b, const struct json *row)
{
	const char	*kind = text_of(row, "Kind");
	const char	*node = text_of(row, "Node");
	const char	*service = text_of(row, "ServiceID");

	if (strcmp(kind, "leader") == 0) {
		wb_printf(b, "%s became the leader", node);
		if (*text_of(row, "From") != '\0')
			wb_printf(b, ", replacing %s", text_of(row, "From"));
		return;
	}
	if (strcmp(kind, "tags") == 0) {
		put_tags(b, row);
		return;
	}
	if (strcmp(kind, "intention") == 0)
		wb_printf(b, "intention %s => %s: ", text_of(row, "Name"),
		    text_of(row, "Service"));
	else if (*text_of(row, "Name") != '\0')
		wb_printf(b, "%s %s: ", kind, text_of(row, "Name"));
	else if (strcmp(kind, "service") == 0) {
		put_instance(b, row);
		wb_printf(b, " on %s (%s): ", node, text_of(row, "Address"));
	} else if (strcmp(kind, "check") == 0) {
		wb_printf(b, "check \"%s\" ", text_of(row, "CheckID"));
		if (*service != '\0') {
			wb_str(b, "of ");
			put_instance(b, row);
			wb_str(b, " ");
		}
		wb_printf(b, "on %s: ", node);
	} else if (strcmp(kind, "maintenance") == 0) {
		wb_str(b, "maintenance of ");
		if (*service != '\0') {
			put_instance(b, row);
			wb_str(b, " on ");
		}
		wb_printf(b, "%s: ", node);
	} else if (*node == '\0')
		wb_printf(b, "%s: ", kind);
	else if (strcmp(kind, "removal") == 0)
		wb_printf(b, "removal of %s: ", node);
	else if (strcmp(kind, "configuration") == 0 ||
	    strcmp(kind, "snapshot") == 0 || strcmp(kind, "keyring") == 0)
		wb_printf(b, "%s on %s: ", kind, node);
	else
		wb_printf(b, "%s %s (%s): ", kind, node, text_of(row,
		    "Address"));
	put_change(b, row);
}

const char *
history_by(const struct json *row)
{
	const char	*detail = text_of(row, "ByDetail");

	return *detail != '\0' ? detail : text_of(row, "By");
}

char *
history_line(const struct json *row)
{
	const char	*at = text_of(row, "Time");
	struct wbuf	 b;
	char		*raw;

	wb_init(&b, 0);
	if (strlen(at) >= 19)
		wb_printf(&b, "%.10s %.8s%s  ", at, at + 11,
		    at[strlen(at) - 1] == 'Z' ? " UTC" : "");
	put_what(&b, row);
	if (*text_of(row, "Why") != '\0')
		wb_printf(&b, ": %s", text_of(row, "Why"));
	if (*text_of(row, "By") != '\0')
		wb_printf(&b, ", by %s", history_by(row));
	raw = wb_detach_str(&b);
	wb_init(&b, 0);
	terminal_line(&b, raw);
	free(raw);
	return wb_detach_str(&b);
}

static bool
is_event(const struct json *row, bool tags)
{
	return *text_of(row, "Name") == '\0' &&
	    (tags || strcmp(text_of(row, "Kind"), "tags") != 0);
}

void
history_last(const struct json *rows, size_t most, bool tags,
    struct strs *lines)
{
	const struct json	*j;
	size_t			 n = 0;
	char			*line;

	for (j = rows == NULL ? NULL : rows->child; j != NULL; j = j->next)
		n += is_event(j, tags);
	for (j = rows == NULL ? NULL : rows->child; j != NULL; j = j->next)
		if (is_event(j, tags) && n-- <= most) {
			line = history_line(j);
			strs_add(lines, line);
			free(line);
		}
}
