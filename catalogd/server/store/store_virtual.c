/*
 * The table of virtual addresses; see store_virtual.h.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <strings.h>

#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_term.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/types/virtual.h"

#define TABLE_INDEX	"service-virtual-ips"
/* Unused rows are swept once in this many assignments. */
#define SWEEP_INTERVAL	1024

static int
compare_names(const struct virtual_row *a, const struct virtual_row *b)
{
	return strcasecmp(a->service, b->service);
}

static int
compare_offsets(const struct virtual_row *a, const struct virtual_row *b)
{
	return (a->offset > b->offset) - (a->offset < b->offset);
}

RB_GENERATE(virtual_names, virtual_row, name_entry, compare_names)
RB_GENERATE(virtual_offsets, virtual_row, offset_entry, compare_offsets)

/* ---- rows ---- */

static struct virtual_row *
find_service(const struct store *s, const char *service)
{
	struct virtual_names	names = s->virtuals.names;
	struct virtual_row	key = { .service = (char *)service };

	return RB_FIND(virtual_names, &names, &key);
}

static struct virtual_row *
find_offset(const struct store *s, uint32_t offset)
{
	struct virtual_offsets	offsets = s->virtuals.offsets;
	struct virtual_row	key = { .offset = offset };

	return RB_FIND(virtual_offsets, &offsets, &key);
}

struct virtual_row *
virtual_insert(struct store *s, const char *service, uint32_t offset,
    uint64_t index)
{
	struct virtual_row *row;

	progress();
	if (find_service(s, service) != NULL || find_offset(s, offset) != NULL)
		return NULL;
	row = xcalloc(1, sizeof(*row));
	row->service = xstrdup(service);
	row->offset = offset;
	row->create_index = row->modify_index = index;
	RB_INSERT(virtual_names, &s->virtuals.names, row);
	RB_INSERT(virtual_offsets, &s->virtuals.offsets, row);
	return row;
}

static void
remove_row(struct store *s, struct virtual_row *row)
{
	progress();
	RB_REMOVE(virtual_names, &s->virtuals.names, row);
	RB_REMOVE(virtual_offsets, &s->virtuals.offsets, row);
	free(row->service);
	free(row->unknown.p);
	free(row);
}

void
virtual_clear(struct store *s)
{
	struct virtual_row *row, *next;

	RB_FOREACH_SAFE(row, virtual_offsets, &s->virtuals.offsets, next)
		remove_row(s, row);
	s->virtuals.counter = 0;
}

static void
touch(struct store *s, uint64_t index, struct changes *ch)
{
	named_get(s, TABLE_INDEX)->value = index;
	changes_add(ch, WATCH_VIRTUAL, "");
}

/* ---- reading ---- */

bool
store_virtual_enabled(const struct store *s)
{
	return s->level.virtual_addresses;
}

uint64_t
store_virtual_index(const struct store *s)
{
	return named_value(s, TABLE_INDEX);
}

static bool
describe(const struct store *s, const struct virtual_row *row,
    struct virtual_assignment *found)
{
	struct in_addr ip;

	if (row == NULL || !store_virtual_enabled(s))
		return false;
	ip.s_addr = htonl(VIRTUAL_BASE + row->offset);
	found->service = row->service;
	(void)inet_ntop(AF_INET, &ip, found->address, sizeof(found->address));
	return true;
}

bool
store_virtual_by_service(const struct store *s, const char *service,
    struct virtual_assignment *found)
{
	return describe(s, find_service(s, str_or(service, "")), found);
}

bool
store_virtual_by_address(const struct store *s, const char *address,
    struct virtual_assignment *found)
{
	struct in_addr ip;

	return inet_pton(AF_INET, str_or(address, ""), &ip) == 1 &&
	    describe(s, find_offset(s, ntohl(ip.s_addr) - VIRTUAL_BASE), found);
}

bool
store_service_in_mesh(const struct store *s, const char *service)
{
	const struct term instances = { TERM_CONNECT, service, NULL };

	return store_count_with(s, &instances) > 0 ||
	    store_config(s, KIND_RESOLVER, service) != NULL;
}

const char *
store_mesh_name(const struct node_service *instance)
{
	if (str_equal(instance->kind, "connect-proxy"))
		return str_or(instance->proxy.destination_service_name, NULL);
	return instance->connect.native ? instance->service : NULL;
}

size_t
store_count_mesh(const struct store *s)
{
	return s->virtuals.instances;
}

size_t
store_count_transparent(const struct store *s)
{
	return s->virtuals.transparent;
}

/* ---- assigning ---- */

static void
sweep_unused(struct store *s)
{
	struct virtual_row	*row, *next;
	size_t			 unused = 0;

	RB_FOREACH_REVERSE_SAFE(row, virtual_offsets, &s->virtuals.offsets,
	    next) {
		progress();
		if (!store_service_in_mesh(s, row->service) &&
		    ++unused > VIRTUAL_UNUSED_MAX)
			remove_row(s, row);
	}
}

/* The counter begins again after 268 million assignments. */
static struct virtual_row *
obtain_row(struct store *s, uint64_t index, const char *service)
{
	struct virtual_row	*row = find_service(s, service);
	uint32_t		*counter = &s->virtuals.counter;

	while (row == NULL) {
		*counter = *counter % VIRTUAL_OFFSET_MAX + 1;
		row = virtual_insert(s, service, *counter, index);
	}
	return row;
}

const struct virtual_row *
virtual_assign(struct store *s, uint64_t index, const char *service,
    struct changes *ch)
{
	const struct virtual_row *row;

	if (!store_virtual_enabled(s) || str_empty(service))
		return NULL;
	if ((row = find_service(s, service)) != NULL)
		return row;
	if (s->virtuals.counter % SWEEP_INTERVAL == 0)
		sweep_unused(s);
	touch(s, index, ch);
	return obtain_row(s, index, service);
}

void
virtual_tag(struct store *s, uint64_t index, struct node_service *instance,
    struct changes *ch)
{
	struct virtual_assignment	 found;
	struct service_address_pair	*tag;

	if (!describe(s, virtual_assign(s, index, store_mesh_name(instance),
	    ch), &found))
		return;
	/* This cancels a downgrade that the leader has checked before. */
	if (service_is_transparent(instance))
		level_use(s, index, LEVEL_VIRTUAL);
	(void)service_drop_virtual_tag(instance);
	tag = VEC_ADD(&instance->tagged_addresses);
	tag->key = xstrdup(VIRTUAL_TAG);
	tag->val.address = xstrdup(found.address);
	tag->val.port = instance->port;
}

void
virtual_count(struct store *s, const struct node_service *instance, bool stored)
{
	struct virtual_table	*table = &s->virtuals;
	size_t			 mesh = store_mesh_name(instance) != NULL;
	size_t			 transparent = service_is_transparent(instance);

	table->instances += stored ? mesh : -mesh;
	table->transparent += stored ? transparent : -transparent;
}

/* ---- the whole table ---- */

/* Stores an instance again, so that it has the current address or none. */
static void
retag(struct store *s, uint64_t index, struct service_row *instance,
    struct changes *ch)
{
	const char		*service = store_mesh_name(&instance->s);
	struct node_service	 copy;

	progress();
	if (service == NULL)
		return;
	if (store_virtual_enabled(s))
		(void)obtain_row(s, index, service);
	schema_copy(&node_service_schema, &copy, &instance->s);
	(void)service_drop_virtual_tag(&copy);
	(void)service_put(s, index, instance->node, &copy, ch);
}

static void
retag_all(struct store *s, uint64_t index, struct changes *ch)
{
	struct node_row		*node;
	struct service_row	*instance;

	RB_FOREACH(node, node_tree, &s->nodes)
		RB_FOREACH(instance, service_tree, &node->services)
			retag(s, index, instance, ch);
	touch(s, index, ch);
}

static void
assign_all(struct store *s, uint64_t index, struct changes *ch)
{
	const struct config_entry *e = NULL;

	retag_all(s, index, ch);
	while ((e = store_config_next(s, KIND_RESOLVER, e)) != NULL)
		if (!str_empty(e->name))
			(void)obtain_row(s, index, e->name);
}

/* The cluster of a backup may have assigned more addresses after saving it. */
static void
skip_gap(struct virtual_table *table)
{
	if (table->counter > 0)
		table->counter = (table->counter + VIRTUAL_GAP) %
		    VIRTUAL_OFFSET_MAX;
}

void
store_entry_virtual(struct wbuf *w)
{
	wb_u8(w, ENTRY_VIRTUAL);
}

bool
apply_virtual(struct store *s, uint64_t index, const uint8_t *body, size_t len,
    struct store_answer *a, struct changes *ch)
{
	(void)body;
	(void)a;
	if (len > 0 || store_virtual_enabled(s))
		return len == 0;
	s->level.virtual_addresses = true;
	skip_gap(&s->virtuals);
	assign_all(s, index, ch);
	return true;
}

void
virtual_disable(struct store *s, uint64_t index, struct changes *ch)
{
	if (!store_virtual_enabled(s))
		return;
	s->level.virtual_addresses = false;
	virtual_clear(s);
	retag_all(s, index, ch);
}

void
store_virtual_carry_over(struct store *restored, const struct store *running)
{
	struct virtual_offsets	 offsets = running->virtuals.offsets;
	struct changes		 ch = { .unwatched = true };
	struct virtual_row	*row;

	if (!store_virtual_enabled(restored))
		return;
	RB_FOREACH(row, virtual_offsets, &offsets)
		(void)virtual_insert(restored, row->service, row->offset,
		    row->create_index);
	/* A higher counter shows that the backup is of another cluster. */
	if (restored->virtuals.counter > running->virtuals.counter)
		skip_gap(&restored->virtuals);
	else
		restored->virtuals.counter = running->virtuals.counter;
	assign_all(restored, restored->applied, &ch);
	changes_clear(&ch);
}
