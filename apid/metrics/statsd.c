/*
 * Sends apid's numbers to the programs that gather them: statsd and statsite,
 * several lines in a datagram, and dogstatsd, one in each, with tags.  Names and
 * spellings are those that a Consul agent sends.
 *
 *	values of a series	when they come: "...:1.5|ms", "...:1|c"
 *	gauges			from apid/telemetry.c: "...:1.5|g"
 *
 * The sockets are connected: this process connects to nothing by itself.  What
 * nobody takes is lost, as is usual with these programs.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "apid/metrics/gauges.h"
#include "apid/metrics/statsd.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define SINKS_MAX	4
#define DATAGRAM_MAX	1400	/* avoids fragments */
#define FLUSH_MS	100

struct sink {
	int		 fd;
	bool		 tags;		/* dogstatsd */
	struct wbuf	 lines;		/* of others; not sent yet */
};

struct statsd {
	const struct conf_metrics *conf;
	struct sink	 sink[SINKS_MAX];
	size_t		 n;
	struct ev_timer	*flush;
};

static void
sink_flush(struct sink *s)
{
	if (s->lines.len > 0)
		(void)send(s->fd, s->lines.p, s->lines.len, MSG_DONTWAIT |
		    MSG_NOSIGNAL);
	wb_reset(&s->lines);
}

static void
on_flush(void *arg)
{
	struct statsd	*t = arg;
	size_t			 i;

	for (i = 0; i < t->n; i++)
		sink_flush(&t->sink[i]);
}

/* What would end a name there stands for itself no more. */
static void
put_name(struct wbuf *w, const char *name)
{
	for (; *name != '\0'; name++)
		wb_u8(w, (uint8_t)(strchr(": |\n", *name) == NULL ? *name :
		    '_'));
}

static void
put_value(struct wbuf *w, enum metric_type type, double value, double rate)
{
	if (type == TYPE_COUNTER)
		wb_printf(w, ":%.0f|c", value);
	else
		wb_printf(w, ":%f|%s", value, type == TYPE_SUMMARY ? "ms" : "g");
	if (rate < 1)
		wb_printf(w, "|@%.9f", rate);
}

static void
put_tags(struct wbuf *w, const struct strs *tags, const struct series_name *id)
{
	size_t	i;

	for (i = 0; i < tags->n; i++)
		wb_printf(w, "%s%s", i == 0 ? "|#" : ",", tags->item[i]);
	for (i = 0; i < id->nlabels; i++) {
		wb_printf(w, "%s%s:", tags->n + i == 0 ? "|#" : ",",
		    id->label[i].key);
		put_name(w, id->label[i].value);
	}
}

static void
sink_put(struct statsd *t, struct sink *s, const char *name,
    const struct series_name *id, double v, double rate)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	put_name(&w, name);
	for (size_t i = 0; i < id->nlabels && !s->tags; i++) {
		wb_u8(&w, '.');
		put_name(&w, id->label[i].value);
	}
	put_value(&w, id->row->type, v, rate);
	if (s->tags)
		put_tags(&w, &t->conf->tags, id);
	else
		wb_u8(&w, '\n');
	if (s->tags || s->lines.len + w.len > DATAGRAM_MAX)
		sink_flush(s);
	wb_bytes(&s->lines, w.p, w.len);
	if (s->tags)
		sink_flush(s);
	else if (!ev_timer_pending(t->flush))
		ev_timer_set(t->flush, FLUSH_MS);
	wb_free(&w);
}

/*
 * The host's name is in the names of gauges alone, and filters see it there;
 * dogstatsd's have none.
 */
void
statsd_send(struct statsd *t, const struct series_name *id, double v,
    double rate)
{
	const struct conf_metrics	*m = t->conf;
	enum metric_type		 type = id->row->type;
	char				*name, *plain = NULL;
	size_t				 i;

	if (metric_row_is_process(id->row))
		return;
	name = metrics_name(m, type == TYPE_GAUGE || type == TYPE_TOTAL ?
	    m->host : NULL, id->name);
	if (name == NULL)
		return;
	xasprintf(&plain, "%s%s%s", str_or(m->prefix, ""),
	    str_empty(m->prefix) ? "" : ".", id->name);
	for (i = 0; i < t->n; i++)
		sink_put(t, &t->sink[i], t->sink[i].tags ? plain : name, id, v,
		    rate);
	free(plain);
	free(name);
}

struct statsd *
statsd_new(struct ev *ev, const struct conf_metrics *conf)
{
	struct statsd	*t = xcalloc(1, sizeof(*t));

	t->conf = conf;
	t->flush = ev_timer_new(ev, on_flush, t);
	return t;
}

void
statsd_add_sink(struct statsd *t, int fd, bool dogstatsd)
{
	struct sink	*s;

	if (t->n == SINKS_MAX) {
		close(fd);
		return;
	}
	s = &t->sink[t->n++];
	s->fd = fd;
	s->tags = dogstatsd;
	wb_init(&s->lines, 0);
}
