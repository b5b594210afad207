/*
 * Keeps versions of disco away from data that they would misread.
 *
 * On disk, the metadata has a marker while the snapshot or the log needs 0.6 or
 * later.  It is written before the entry that raises the minimum.  On the
 * network, the leader greets a server with a hello that older versions refuse,
 * unless it knows that the server is new enough.  So no server below the
 * minimum has that entry, and none can be elected once it is committed.
 */
#include "catalogd/raft/raft_i.h"

#include <raft.h>

#include "common/base/version.h"

/* A server of an unknown version is assumed to run at least 0.4. */
#define ASSUMED_VERSION	4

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
	if (minimum < META_MARKED_MIN)
		minimum = 0;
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
	if (f->meta.by_older)
		r->older_index = f->snapshot.index + f->n;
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
	/* A downgrade to 0.6 or later keeps the marker of that version. */
	return r->marking || r->meta.minimum > r->snap_level.minimum ? 0 :
	    r->snap_level.downgraded;
}

uint64_t
replica_older_index(const struct replica *r)
{
	return r->older_index;
}

/* ---- the network ---- */

static unsigned
version_of(const struct replica *r, uint64_t id)
{
	struct replica_server	s;
	struct rcore_server	cs;

	for (unsigned i = 0; i < rcore_nservers(r->core); i++) {
		rcore_server(r->core, i, &cs);
		if (cs.id != id)
			continue;
		replica_describe(r, &cs, &s);
		return r->ops.peer_version(s.node_id, r->ops.arg);
	}
	return 0;
}

uint8_t
replica_hello_version(uint64_t server, uint8_t current, void *arg)
{
	const struct replica	*r = arg;
	unsigned		 minimum = 0, version;

	if (r->ops.peer_version == NULL)
		return PEER_VERSION_ANY;
	/* Only a leader sends data. */
	if (rcore_state(r->core) == RCORE_LEADER)
		minimum = with_entries(r, replica_level(r).minimum,
		    rcore_applied(r->core));
	if (current != 0 && current >= minimum)
		return current;
	version = version_of(r, server);
	if (minimum >= PEER_VERSION_MIN)
		return (uint8_t)minimum;
	if ((version != 0 ? version : ASSUMED_VERSION) < minimum)
		return PEER_VERSION_MIN;
	if (current != 0)
		return current;
	/* Gossip can be out of date.  If so, the server refuses this hello. */
	return version >= PEER_VERSION_MIN ? PEER_VERSION_MIN : PEER_VERSION_ANY;
}
