/* Makes the views that DNS answers from out of the servers' answers.  Pure. */
#ifndef CATALOGD_VIEWS_BUILD_H
#define CATALOGD_VIEWS_BUILD_H

#include "common/types/msg.h"
#include "common/types/rpc.h"
#include "common/types/kv_session.h"

/*
 * The parts of two responses that views use.  Decoding skips the rest, whose
 * size depends on the registered services.
 */
#define NODE_PART(F, T)							\
	F(T, PTR, node, node, "Node", 0, NULL)
SCHEMA_DECLARE(node_part, NODE_PART)
#define VIEW_NODE_RESPONSE(F, T)					\
	F(T, STRUCT, node_part, part, "NodeServices", 0, NULL)
SCHEMA_DECLARE(view_node_response, VIEW_NODE_RESPONSE)

#define REVERSE_ROW(F, T)						\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , service_id, "ServiceID", 0, NULL)			\
	F(T, STR, , service_name, "ServiceName", 0, NULL)		\
	F(T, STR, , service_address, "ServiceAddress", 0, NULL)
SCHEMA_DECLARE(reverse_row, REVERSE_ROW)
#define REVERSE_RESPONSE(F, T)						\
	F(T, LIST, reverse_row, rows, "ServiceNodes", 0, NULL)
SCHEMA_DECLARE(reverse_response, REVERSE_RESPONSE)

/* Worst of the checks: 0 passing, 1 warning, 2 critical (or unknown). */
unsigned view_health(const struct health_check_vec *);
/* An instance, as its service and its checks are. */
void view_instance(const struct node_service *, const struct health_check_vec *,
    struct view_entry *);
/* An instance with its node, as a view of that kind has it. */
void view_row(const struct check_service_node *, enum view_kind, bool with_meta,
    struct view_entry *);
/* Sorts the entries by node and service. */
void view_sort(struct msg_view *);
/* That order, of two struct view_entry: by node, then by ID. */
int view_entry_cmp(const void *, const void *);
/* The entry of a sorted view that has this one's node and ID, or NULL. */
const struct view_entry *view_find(const struct msg_view *,
    const struct view_entry *);
/* The health of an instance if its node had not failed. */
unsigned view_own_health(const struct view_entry *);
/* Are they the same, as far as their agent decides?  NULL: there is none. */
bool view_same_instance(const struct view_entry *, const struct view_entry *);
/*
 * These fill in entries and exists; kind, name, index and with_meta are the
 * caller's.
 */
void view_service(const struct indexed_check_service_nodes *,
    struct msg_view *);
void view_node(const struct node *, struct msg_view *);
void view_reverse(const struct indexed_nodes *, const char *ip,
    struct msg_view *);
/* For an address that no node has, but services. */
void view_reverse_service(const struct reverse_response *, struct msg_view *);
void view_coords(const struct indexed_nodes *,
    const struct indexed_coordinates *, struct msg_view *);
/* With m->ordered the order of the answer is kept. */
void view_query(const struct query_execute_response *, struct msg_view *);
/*
 * A hash of the content, which ignores the index and the order of maps.  Unless
 * the view is `ordered`, each entry adds its own hash to it.
 */
uint64_t view_hash(const struct msg_view *);
uint64_t view_entry_hash(const struct view_entry *);

#endif
