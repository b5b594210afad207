/*
 * The text format of Prometheus.  See prometheus.h.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "apid/metrics/prometheus.h"
#include "common/base/utf8.h"
#include "common/base/util.h"

struct exposition {
	struct wbuf			*out;
	const struct conf_metrics	*conf;
	char				*name;	/* of the current metric */
};

/* Makes the series the current metric.  Returns false if it is filtered out. */
static bool
introduce(struct exposition *x, const struct series_name *s)
{
	static const char *const	 types[] = {
		[TYPE_COUNTER] = "counter", [TYPE_SUMMARY] = "summary",
		[TYPE_GAUGE] = "gauge", [TYPE_TOTAL] = "counter"
	};
	char				*name;

	name = metric_row_is_process(s->row) ? xstrdup(s->name) :
	    metrics_name(x->conf, NULL, s->name);
	if (name == NULL)
		return false;
	for (char *p = name; (p = strpbrk(p, ".-/")) != NULL;)
		*p = '_';
	if (x->name == NULL || strcmp(x->name, name) != 0)
		wb_printf(x->out, "# HELP %s %s\n# TYPE %s %s\n", name, name,
		    name, types[s->row->type]);
	free(x->name);
	x->name = name;
	return true;
}

/* Prometheus rejects a whole response for one label that is not UTF-8. */
static void
put_label(struct wbuf *w, bool first, const char *key, const char *value)
{
	size_t	 n;
	char	*valid = utf8_dup(value, strlen(value), &n);

	wb_printf(w, "%c%s=\"", first ? '{' : ',', key);
	for (const char *p = valid; *p != '\0'; p++) {
		if (*p == '"' || *p == '\\' || *p == '\n')
			wb_u8(w, '\\');
		wb_u8(w, *p == '\n' ? 'n' : (uint8_t)*p);
	}
	wb_u8(w, '"');
	free(valid);
}

/* quantile may be NULL. */
static void
put_line(struct exposition *x, const struct series_name *s, const char *suffix,
    const char *quantile, double value)
{
	wb_printf(x->out, "%s%s", x->name, suffix);
	for (size_t i = 0; i < s->nlabels; i++)
		put_label(x->out, i == 0, s->label[i].key, s->label[i].value);
	if (quantile != NULL)
		put_label(x->out, s->nlabels == 0, "quantile", quantile);
	if (s->nlabels > 0 || quantile != NULL)
		wb_u8(x->out, '}');
	if (isnan(value))
		wb_str(x->out, " NaN\n");
	else
		wb_printf(x->out, " %.17g\n", value);
}

/* The quantiles cover the current interval and the one before it. */
static void
put_quantiles(struct exposition *x, const struct series_name *name,
    const struct series *s)
{
	static const struct {
		const char	*text;
		double		 rank;
	} quantiles[] = { { "0.5", 0.5 }, { "0.9", 0.9 }, { "0.99", 0.99 } };
	struct sample	recent = { 0 };

	sample_merge(&recent, &s->last);
	sample_merge(&recent, &s->now);
	for (size_t i = 0; i < NELEM(quantiles); i++)
		put_line(x, name, "", quantiles[i].text,
		    sample_quantile(&recent, quantiles[i].rank));
	sample_clear(&recent);
}

static void
put_series(const struct series_name *name, const struct series *s, void *arg)
{
	struct exposition	*x = arg;

	if (!introduce(x, name))
		return;
	if (name->row->type == TYPE_COUNTER) {
		put_line(x, name, "", NULL, s->total.sum);
		return;
	}
	/* This metric was released without quantiles. */
	if (name->row != metric_row_of(METRIC_HTTP))
		put_quantiles(x, name, s);
	put_line(x, name, "_sum", NULL, s->total.sum);
	put_line(x, name, "_count", NULL, (double)s->total.count);
}

void
prometheus_write(struct wbuf *out, const struct conf_metrics *conf,
    struct counters *counters, const struct gauges *g)
{
	struct exposition	x = { .out = out, .conf = conf };

	counters_each(counters, put_series, &x);
	for (size_t i = 0; i < g->n; i++)
		if (introduce(&x, &g->gauge[i].id))
			put_line(&x, &g->gauge[i].id, "", NULL,
			    g->gauge[i].value);
	free(x.name);
}
