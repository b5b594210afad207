/*
 * Reading the end of discod's log.  See agent_log.h.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/codec/log_json.h"
#include "common/privsep/agent_log.h"
#include "discoctl/doctor/agent_log.h"

#define TAIL_BYTES	(256u << 10)

static bool
is_message(const char *line, const char *beginning)
{
	static const char	 daemon[] = " discod: ";
	const char		*at = strstr(line, daemon);

	return at != NULL && strncmp(at + strlen(daemon), beginning,
	    strlen(beginning)) == 0;
}

/* Returns a copy of the log in which the lines of log_json are plain text. */
static char *
plain_copy(const char *text)
{
	struct wbuf	 out;
	char		*copy = xstrdup(text), *rest = copy, *line;

	wb_init(&out, 0);
	while ((line = strsep(&rest, "\n")) != NULL) {
		line = log_json_decode(line);
		wb_printf(&out, "%s\n", line);
		free(line);
	}
	free(copy);
	return wb_detach_str(&out);
}

/*
 * An early failure is one line.  After a later one, discod logs the error, and
 * then stops the daemons as usual.
 */
struct agent_log
agent_log_parse(const char *text)
{
	struct agent_log	 log = { FATE_UNKNOWN, NULL };
	char			*copy = plain_copy(text), *rest = copy, *line;
	const char		*last = "", *cause = NULL, *shown = "";

	while ((line = strsep(&rest, "\n")) != NULL) {
		if (is_message(line, LOG_STARTING)) {
			log.fate = FATE_UNKNOWN;
			cause = NULL;
		} else if (is_message(line, LOG_START_FAILED)) {
			log.fate = FATE_START_FAILED;
			shown = line;
		} else if (is_message(line, LOG_STOPPING))
			cause = strstr(last, "[ERROR]") != NULL ? last : NULL;
		else if (is_message(line, LOG_STOPPED)) {
			log.fate = cause != NULL ? FATE_START_FAILED :
			    FATE_STOPPED;
			shown = cause != NULL ? cause : line;
		}
		if (*line != '\0')
			last = line;
	}
	log.line = xstrdup(log.fate == FATE_UNKNOWN ? last : shown);
	free(copy);
	return log;
}

int
agent_log_read(const char *path, struct agent_log *log)
{
	char	*text;
	off_t	 size;
	ssize_t	 n, i;
	int	 fd;

	if ((fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) == -1)
		return -1;
	size = lseek(fd, 0, SEEK_END);
	text = xcalloc(1, TAIL_BYTES + 1);
	n = pread(fd, text, TAIL_BYTES, size > TAIL_BYTES ? size - TAIL_BYTES :
	    0);
	close(fd);
	/* After a power failure, a file can contain a run of zeros. */
	for (i = 0; i < n; i++)
		if (text[i] == '\0')
			text[i] = '\n';
	if (n != -1)
		*log = agent_log_parse(text);
	free(text);
	return n == -1 ? -1 : 0;
}
