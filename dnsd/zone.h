/*
 * The zone as secondaries transfer it.  Each record knows the serials at which
 * it was added and deleted, so a secondary gets either the whole zone, or the
 * difference since its serial if that is not too old.  Pure.
 */
#ifndef DNSD_ZONE_H
#define DNSD_ZONE_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dnsd/answer.h"
#include "dnsd/service_name.h"

#define ZONE_GONE_MAX 65536	/* records that are gone and remembered */

/* A record: owner, type, class, TTL, length, data; nothing is compressed. */
struct zone_rr {
	TAILQ_ENTRY(zone_rr)	 entry;
	struct zone_rr		*next;		/* in its bucket */
	TAILQ_ENTRY(zone_rr)	 touched;
	uint64_t		 hash;
	uint64_t		 born, died;	/* serials: added, deleted */
	uint32_t		 refs;		/* parts that have it */
	bool			 there;		/* in the last serial */
	bool			 is_touched;	/* since then */
	uint16_t		 len;
	uint8_t			 wire[];
};
/* The records that come from one view. */
struct zone_part { struct zone_rr **rr; size_t n, cap; };

struct zone;
struct zone *zone_new(uint64_t seed);
void zone_free(struct zone *);
/* The next serial is above that one. */
void zone_start(struct zone *, uint64_t serial);
/* Adds a record to the part, unless it is too long or would be a wildcard. */
void zone_add(struct zone *, struct zone_part *, const uint8_t *owner,
    size_t owner_len, uint16_t type, uint32_t ttl, const uint8_t *data,
    size_t len);
/* Removes all records of the part. */
void zone_drop(struct zone *, struct zone_part *);
/* Returns true if the part has a record of that type. */
bool zone_part_has(const struct zone_part *, uint16_t type);
/*
 * Puts all changes since the last call under a new serial, which is at least
 * `serial`. False: nothing is different.
 */
bool zone_commit(struct zone *, uint64_t serial);
uint64_t zone_serial(const struct zone *);	/* 0: none yet */
size_t zone_count(const struct zone *);

/*
 * Records of the last serial, which stay until zone_unpin(): all of them; or
 * what is gone and what is new since a client's serial.  -1: that is too long
 * ago.  The arrays are the caller's to free.
 */
struct zone_diff {
	struct zone_rr	**gone, **added;
	size_t		  ngone, nadded;
	uint64_t	  from, to;
};
void zone_whole(struct zone *, struct zone_diff *);
int zone_since(struct zone *, uint32_t serial, struct zone_diff *);
void zone_unpin(struct zone *, struct zone_diff *);

/* zone_view.c */
/*
 * The weight of an instance grows with its records.  A service whose instances
 * weigh more than this gets no names for tags, and only the instances that then
 * fit.  That also keeps a name below the 65,535 records that name servers allow.
 */
#define ZONE_WEIGHT_MAX 131000
size_t zone_weight(const struct answer_conf *, const struct inst *);
bool zone_fits(const struct answer_conf *, const struct view *);
/*
 * Adds the records of a view under its (folded) name to the part.  The function
 * tells which other services there are, for a name that has dots.
 */
void zone_add_view(struct zone *, struct zone_part *,
    const struct answer_conf *, const struct view *, const char *name,
    presence_fn *, void *arg);
/*
 * The same for one instance of a service.  If the service fits, has equal
 * weights and has no host names, its records are those of its instances.
 */
void zone_add_instance(struct zone *, struct zone_part *,
    const struct answer_conf *, const struct view *, const struct inst *,
    const char *name, presence_fn *, void *arg);
/* The records that do not come from a view. */
void zone_add_apex(struct zone *, struct zone_part *,
    const struct answer_conf *);
/* The zone's SOA with that serial: owner to data; its length. */
#define ZONE_SOA_MAX (3 * DNS_NAME_MAX + 64)
size_t zone_soa(const struct answer_conf *, uint32_t serial,
    uint8_t out[ZONE_SOA_MAX]);

#endif
