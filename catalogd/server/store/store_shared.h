/*
 * Shared instances in the store.  Like a lease, such an instance is a set of
 * ordinary rows on its service's lease node (store_lease.h).  This table adds
 * two things: an index of their IDs, which are unique across these nodes, and
 * the definitions of their checks.
 *
 * The definitions are not in the checks' rows, so no reader can get them.
 */
#ifndef CATALOGD_STORE_SHARED_H
#define CATALOGD_STORE_SHARED_H

#include "catalogd/server/store/store.h"
#include "common/types/shared.h"

#define SHARED_RECORD	"disco-shared.1."

/*
 * The body of ENTRY_SHARED.  Its result is a shared_response.
 *
 * With Register, it stores the instance ID, or only adds checks to it if there
 * is no service.  The checks get Secret.  Replace removes the instance's other
 * checks, except its maintenance.  With only ID, it removes that instance.
 * Otherwise it applies Results, which the leader has received at the time At.
 *
 * Owners has the services for which the caller was authorized, and is empty if
 * it needs no permission.  The entry fails if it would change another service,
 * which an earlier entry can cause.
 */
#define SHARED_CHANGE(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, PTR, register_request, registration, "Register", 0, NULL)	\
	F(T, STR, , secret, "Secret", S_SECRET, NULL)			\
	F(T, BOOL, , replace, "Replace", 0, NULL)			\
	F(T, LIST, shared_result, results, "Results", 0, NULL)		\
	F(T, INT, , at_ns, "At", 0, NULL)				\
	F(T, STRS, , owners, "Owners", 0, NULL)				\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(shared_change, SHARED_CHANGE)

struct shared_check {
	const struct health_check	*row;
	/* A maintenance check has a TTL if it ends automatically. */
	struct check_definition		 definition;
	/*
	 * It is random, and new with each registration.  Only servers know it,
	 * so it authorizes their results in place of a token.
	 */
	char				*secret;
	/* The last result's At.  Snapshots lack it, and it affects no entry. */
	int64_t				 result_ns;
};

void store_entry_shared(struct wbuf *, const struct shared_change *);
/* Adds the present services of the rows that the entry names to a set. */
void store_shared_owners(const struct store *, const struct shared_change *,
    struct strs *);

/* These ignore the case of the ID, and return NULL if it is not shared. */
const struct node_service *store_shared_service(const struct store *,
    const char *id);
const struct shared_check *store_shared_check(const struct store *,
    const char *id);

/*
 * Returns the next TTL check that was registered with this ID, and has a second
 * ID (common/model/check_id.h).  Begin with NULL.
 */
const struct shared_check *store_shared_next_namesake(const struct store *,
    const char *id, const struct shared_check *);

/* These walk in the order of the IDs. */
typedef bool store_shared_check_fn(const struct shared_check *, void *arg);
void store_each_shared_service(const struct store *, store_service_fn *,
    void *arg);
void store_each_shared_check(const struct store *, store_shared_check_fn *,
    void *arg);

/* Returns true for a network check, which a server has to run. */
bool shared_check_is_probed(const struct shared_check *);
bool shared_check_is_maintenance(const struct shared_check *);

#endif
