/*
 * /v1/agent/monitor: the log of all daemons as it is written, from a level on,
 * for as long as the client stays and has the permission.
 *
 *	client		apid			discod
 *	GET ----------> MONITOR level --------> daemons log through it
 *	   <----------- lines <---------------- LOG_LINE ...
 *	(hangs up)	MONITOR 0xff ---------> files again
 *
 * A client that reads slowly loses lines, and is told how many.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "apid/rpc/endless.h"
#include "apid/v1/agent_monitor.h"
#include "apid/v1/handlers.h"
#include "common/base/log.h"
#include "common/base/log_output.h"
#include "common/base/util.h"
#include "common/codec/log_json.h"

#define MONITORS_MAX 16
#define WAITING_MAX (64u << 10)	/* bytes that a client has to take */
#define HEAD_LEN 33		/* "2026-11-22T10:20:19.758Z [INFO]  " */

struct monitor {
	struct endless		 body;		/* must be the first member */
	LIST_ENTRY(monitor)	 entry;
	enum log_level		 level;
	bool			 json;
	uint64_t		 dropped;
};

struct monitors {
	LIST_HEAD(, monitor)	 list;
	uint8_t			 level;		/* last sent to discod */
};

struct monitors *
monitors_new(void)
{
	struct monitors	*all = xcalloc(1, sizeof(*all));

	LIST_INIT(&all->list);
	all->level = LOG_LEVEL_NONE;
	return all;
}

/* ---- the level that discod sends ---- */

static void
tell_discod(struct apid *a)
{
	struct monitor	*m;
	uint8_t		 level = LOG_LEVEL_NONE;

	LIST_FOREACH(m, &a->monitors->list, entry)
		if (m->level < level)
			level = (uint8_t)m->level;
	if (level == a->monitors->level)
		return;
	a->monitors->level = level;
	ipc_send(child_parent(a->child), IMSG_MONITOR, 0, &level, 1, -1);
}

static void
monitor_free(void *arg)
{
	struct monitor	*m = arg;
	struct apid	*a = m->body.r->apid;

	LIST_REMOVE(m, entry);
	endless_clear(&m->body);
	free(m);
	tell_discod(a);
}

/* ---- lines ---- */

static enum log_level
level_of(const char *line, size_t len)
{
	enum log_level	level;
	char		word[8];

	if (len < HEAD_LEN || line[25] != '[')
		return LOG_L_WARN;
	(void)snprintf(word, sizeof(word), "%.*s", (int)strcspn(line + 26, "]"),
	    line + 26);
	return log_level_parse(word, &level) == 0 ? level : LOG_L_WARN;
}

static void
put_line(struct monitor *m, const char *line, size_t len, enum log_level level)
{
	if (m->json)
		log_json_encode(&m->body.out, line, len, level);
	else
		wb_bytes(&m->body.out, line, len);
	wb_u8(&m->body.out, '\n');
}

static void
put_dropped(struct monitor *m)
{
	char	text[96];
	int	n;

	n = snprintf(text, sizeof(text), "monitor: %" PRIu64 " lines dropped "
	    "because the client reads too slowly", m->dropped);
	m->dropped = 0;
	put_line(m, text, (size_t)n, LOG_L_WARN);
}

void
monitor_line(struct apid *a, const uint8_t *line, size_t len)
{
	enum log_level	 level = level_of((const char *)line, len);
	struct monitor	*m;
	const uint8_t	*output;

	if (a->http.acl && (output = memmem(line, len, LOG_OUTPUT,
	    strlen(LOG_OUTPUT))) != NULL)
		len = (size_t)(output - line);
	LIST_FOREACH(m, &a->monitors->list, entry) {
		if (level < m->level || m->body.ended)
			continue;
		if (endless_backlog(&m->body) > WAITING_MAX) {
			m->dropped++;
			continue;
		}
		if (m->dropped > 0)
			put_dropped(m);
		put_line(m, (const char *)line, len, level);
		request_more(m->body.r);
	}
}

/* ---- one client ---- */

void
ep_agent_monitor(struct request *r)
{
	const char			*level = params_get(&r->params,
					    "loglevel");
	struct apid			*a = r->apid;
	struct monitor			*m;
	enum log_level			 from = LOG_L_INFO;
	size_t				 n = 0;

	if (!str_empty(level) && log_level_parse(level, &from) == -1) {
		reply_text(r, 400, "Bad request: Unknown log level: %s", level);
		return;
	}
	LIST_FOREACH(m, &a->monitors->list, entry)
		n++;
	if (n == MONITORS_MAX) {
		reply_text(r, 503, "too many clients are monitoring the log; "
		    "the limit is %d", MONITORS_MAX);
		return;
	}
	m = xcalloc(1, sizeof(*m));
	m->level = from;
	m->json = params_flag(&r->params, "logjson");
	LIST_INSERT_HEAD(&a->monitors->list, m, entry);
	r->state = m;
	r->state_free = monitor_free;
	tell_discod(a);
	endless_start(&m->body, r);
}
