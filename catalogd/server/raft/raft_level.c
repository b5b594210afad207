/*
 * Keeps versions of disco away from data that they would misread.
 *
 * On disk, the metadata has the minimum of the snapshot and the log.  It is
 * written before the entry that raises the minimum.  On the network, the
 * leader's hello names the minimum, and older versions refuse it.  So no server
 * below the minimum has that entry, and none can be elected once it is
 * committed.
 */
#include "catalogd/server/raft/raft_i.h"

#include <sys/param.h>

#include <raft.h>

#include "common/base/version.h"

struct replica_level
replica_level(const struct replica *r)
{
	return r->ops.level != NULL ? r->ops.level(r->ops.arg) :
	    (struct replica_level){ 0 };
}

/* ---- the data directory ---- */

static void
mark(struct replica *r, unsigned minimum)
{
	if (minimum == r->meta.minimum || disk_in_memory(r->disk))
		return;
	r->meta.minimum = minimum;
	r->marking = true;
	disk_meta_write(r->disk, &r->meta);
}

/* Returns the higher of a minimum and that of the entries after an index. */
static unsigned
with_entries(const struct replica *r, unsigned minimum, uint64_t index)
{
	return r->noted_index > index && r->noted > minimum ? r->noted :
	    minimum;
}

static void
note_entries(struct replica *r, const struct log_entry *e, size_t n)
{
	for (size_t i = 0; r->ops.entry_minimum != NULL && i < n; i++) {
		unsigned	minimum = e[i].type != RAFT_COMMAND ? 0 :
				    r->ops.entry_minimum(e[i].p, e[i].len);

		if (minimum == 0 || minimum < with_entries(r, 0, r->snap_index))
			continue;
		r->noted = minimum;
		r->noted_index = e[i].index;
	}
}

void
replica_level_start(struct replica *r, const struct disk_found *f)
{
	note_entries(r, f->entry, f->n);
	r->snap_level = replica_level(r);
	mark(r, with_entries(r, r->snap_level.minimum, r->snap_index));
}

void
replica_level_append(struct replica *r, const struct log_entry *e, size_t n)
{
	note_entries(r, e, n);
	mark(r, with_entries(r, r->meta.minimum, r->snap_index));
}

/* What the snapshot needs is known only once it has been loaded. */
void
replica_level_install(struct replica *r)
{
	r->noted_index = 0;
	mark(r, DISCO_LEVEL);
}

void
replica_level_snapshot(struct replica *r, struct replica_level level)
{
	/* A server that joins later must not get the entries from before. */
	if (level.downgraded != r->snap_level.downgraded)
		rcore_forget(r->core, r->snap_index);
	r->snap_level = level;
	mark(r, with_entries(r, level.minimum, r->snap_index));
}

uint64_t
replica_downgraded(const struct replica *r)
{
	return r->marking || r->meta.minimum > r->snap_level.minimum ? 0 :
	    r->snap_level.downgraded;
}

/* ---- the network ---- */

uint8_t
replica_hello_version(uint8_t current, void *arg)
{
	const struct replica	*r = arg;
	unsigned		 minimum = 0;

	/* Only a leader sends data. */
	if (rcore_state(r->core) == RCORE_LEADER)
		minimum = with_entries(r, replica_level(r).minimum,
		    rcore_applied(r->core));
	return (uint8_t)MAX(MAX(minimum, current), LEVEL_BASE);
}
