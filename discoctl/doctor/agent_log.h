/*
 * What the end of discod's log says about an agent that does not respond.
 */
#ifndef DISCOCTL_DOCTOR_AGENT_LOG_H
#define DISCOCTL_DOCTOR_AGENT_LOG_H

enum agent_fate {
	FATE_UNKNOWN,		/* the log records no end */
	FATE_STOPPED,
	FATE_START_FAILED
};

struct agent_log {
	enum agent_fate	 fate;
	char		*line;		/* the error, or else the last line */
};

/* Evaluates the lines of a log.  The caller frees the result's line. */
struct agent_log agent_log_parse(const char *text);
/* The same for the end of a file.  Returns 0, or -1 with errno set. */
int agent_log_read(const char *path, struct agent_log *);

#endif
