/*
 * The requests for intentions and chains that followers share; see
 * follow_int.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/pki/x509.h"
#include "common/proxy/follow_int.h"

static int
compare_sources(const struct source *left, const struct source *right)
{
	const struct feed_request	*a = &left->feed.request;
	const struct feed_request	*b = &right->feed.request;
	int				 order;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	if ((order = strcmp(a->name, b->name)) == 0 &&
	    (order = strcmp(a->datacenter, b->datacenter)) == 0)
		order = strcmp(a->token, b->token);
	return order;
}

RB_GENERATE(feed_sources, source, entry, compare_sources)

static int
compare_services(const struct intention_table *a,
    const struct intention_table *b)
{
	return strcmp(a->service, b->service);
}

RB_GENERATE(intention_tables, intention_table, entry, compare_services)

static struct intention_table *
table_ref(struct feed *feed, char *service)
{
	struct intention_table *table, wanted = { .service = service };

	table = RB_FIND(intention_tables, &feed->group->tables, &wanted);
	if (table == NULL) {
		table = xcalloc(1, sizeof(*table));
		table->service = xstrdup(service);
		table->content.table = feed_table_number(feed);
		RB_INSERT(intention_tables, &feed->group->tables, table);
	}
	table->refs++;
	return table;
}

static void
table_unref(struct followers *group, struct intention_table *table)
{
	if (table == NULL || --table->refs > 0)
		return;
	if (table->filled)
		group->ops.intentions(&(struct sidecar_rows){
			.table = table->content.table, .last = true
		}, group->arg);
	RB_REMOVE(intention_tables, &group->tables, table);
	schema_clear(&sidecar_rows_schema, &table->content);
	free(table->service);
	free(table);
}

void
followers_release_targets(struct followers *group,
    struct upstream_target_vec *targets)
{
	for (size_t i = 0; i < targets->n; i++)
		subset_filters_unref(&group->filters, &targets->item[i]);
	upstream_targets_clear(targets);
}

static struct source *
source_new(struct followers *group, const struct feed_request *request)
{
	struct source *source = xcalloc(1, sizeof(*source));

	source->token = xstrdup(request->token);
	source->resolved.name = xstrdup(request->name);
	source->resolved.datacenter = xstrdup(request->datacenter);
	source->feed.source = source;
	source->feed.request = (struct feed_request){
		.kind = request->kind, .name = source->resolved.name,
		.datacenter = source->resolved.datacenter,
		.token = source->token
	};
	follow_feed_start(&source->feed, group);
	if (request->kind == FEED_INTENTIONS)
		source->table = table_ref(&source->feed, source->resolved.name);
	RB_INSERT(feed_sources, &group->sources, source);
	return source;
}

/* A new user ends the backoff, because the cause may have been removed. */
void
source_join(struct feed *feed, struct followers *group)
{
	struct source *source, wanted = { .feed.request = feed->request };

	if ((source = RB_FIND(feed_sources, &group->sources, &wanted)) == NULL)
		source = source_new(group, &feed->request);
	else if (source->feed.problem != NULL && !source->feed.running)
		ev_timer_set(source->feed.timer, 0);
	feed->group = group;
	feed->source = source;
	LIST_INSERT_HEAD(&source->users, feed, user_entry);
	if (feed->request.kind == FEED_INTENTIONS)
		feed->follower->intentions = source;
	if (feed->request.kind != FEED_CHAIN)
		return;
	feed->timer = ev_timer_new(group->ev, feed_on_resolved, feed);
	if (source->resolved.targets.n > 0)
		ev_timer_set(feed->timer, 0);
}

void
source_leave(struct feed *feed)
{
	struct source *source = feed->source;

	ev_timer_free(feed->timer);
	LIST_REMOVE(feed, user_entry);
	if (!LIST_EMPTY(&source->users))
		return;
	RB_REMOVE(feed_sources, &feed->group->sources, source);
	follow_feed_stop(&source->feed);
	table_unref(feed->group, source->table);
	followers_release_targets(feed->group, &source->resolved.targets);
	schema_clear(&sidecar_upstream_schema, &source->resolved);
	crt_key_free(source->token);
	free(source->protocol);
	free(source);
}
