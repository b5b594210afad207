/*
 * Sends apid's numbers to the programs that gather them: statsd, statsite, and
 * dogstatsd, with tags.  Names and spellings are those that a Consul agent
 * sends.
 *
 *	values of a series	when they come: "...:1.5|ms", "...:1|c"
 *	gauges			from apid/telemetry.c: "...:1.5|g"
 */
#include <stdlib.h>
#include <string.h>

#include "apid/metrics/gauges.h"
#include "apid/metrics/statsd.h"
#include "common/base/util.h"

struct statsd {
	const struct conf_metrics *conf;
	struct metric_sink	*sink[COLLECTORS];
};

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
sink_put(struct statsd *t, enum collector to, const char *name,
    const struct series_name *id, double v, double rate)
{
	struct wbuf	 w;
	bool		 tags = to == COLLECTOR_DOGSTATSD;

	wb_init(&w, 0);
	put_name(&w, name);
	for (size_t i = 0; i < id->nlabels && !tags; i++) {
		wb_u8(&w, '.');
		put_name(&w, id->label[i].value);
	}
	put_value(&w, id->row->type, v, rate);
	if (tags)
		put_tags(&w, &t->conf->tags, id);
	wb_u8(&w, '\n');
	metric_sink_put(t->sink[to], w.p, w.len);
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

	if (metric_row_is_process(id->row))
		return;
	name = metrics_name(m, type == TYPE_GAUGE || type == TYPE_TOTAL ?
	    m->host : NULL, id->name);
	if (name == NULL)
		return;
	xasprintf(&plain, "%s%s%s", str_or(m->prefix, ""),
	    str_empty(m->prefix) ? "" : ".", id->name);
	for (enum collector to = 0; to < COLLECTORS; to++)
		if (t->sink[to] != NULL)
			sink_put(t, to, to == COLLECTOR_DOGSTATSD ? plain :
			    name, id, v, rate);
	free(plain);
	free(name);
}

struct statsd *
statsd_new(struct ev *ev, const struct conf_metrics *conf)
{
	struct statsd	*t = NULL;
	const char	*address;

	for (enum collector i = 0; i < COLLECTORS; i++) {
		if ((address = conf_collector(conf, i)) == NULL)
			continue;
		if (t == NULL)
			t = xcalloc(1, sizeof(*t));
		t->conf = conf;
		t->sink[i] = metric_sink_new(ev, address,
		    i == COLLECTOR_STATSITE);
	}
	return t;
}

struct metric_sink *
statsd_sink(const struct statsd *t, enum collector which)
{
	return t->sink[which];
}
