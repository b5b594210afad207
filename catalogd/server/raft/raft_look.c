/*
 * Reads the log of a server that is stopped.  All that is there counts, as when
 * that server goes on alone: no other can say what was committed.
 */
#include <bsd/string.h>
#include <raft.h>

#include <stdio.h>
#include <string.h>

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/raft/raft_core.h"
#include "catalogd/server/raft/raft_disk.h"
#include "catalogd/server/raft/raft_look.h"
#include "catalogd/server/raft/raft_recover.h"
#include "catalogd/server/raft/raft_salvage.h"

static uint64_t
carry_out(const struct disk_found *f, const struct replica_ops *ops,
    uint64_t before, uint64_t *term, const char **why)
{
	const struct log_entry *e;
	uint64_t index = 0;
	/* A failed recovery must not make this log look more recent. */
	size_t i, n = f->n - (recover_last_entry(f) != NULL);

	if (f->has_snapshot && before != 0 && before <= f->snapshot.index) {
		*why = "the entry of -before is already part of a snapshot; "
		    "use another server's data, or an earlier backup";
		return 0;
	}
	if (f->has_snapshot) {
		if (ops->restore(f->snapshot.index, f->snapshot.data,
		    f->snapshot.data_len, why, ops->arg) == -1)
			return 0;
		index = f->snapshot.index;
		*term = f->snapshot.term;
	}
	for (i = 0; i < n && f->entry[i].index != before; i++) {
		e = &f->entry[i];
		ops->apply(e->index, e->p, e->type == RAFT_COMMAND ? e->len :
		    0, NULL, ops->arg);
		index = e->index;
		*term = e->term;
	}
	return index;
}

/* Appends to the text what a backup that ends at the index leaves out. */
static void
describe_rest(const struct disk_found *f, uint64_t index, char *text, size_t max)
{
	size_t len = strlen(text);
	uint64_t last = f->n > 0 ? f->entry[f->n - 1].index : index;

	(void)snprintf(text + len, max - len, "%sthe backup ends with Raft log "
	    "entry %llu; later entries left out by -before: %llu",
	    len > 0 ? "; " : "", (unsigned long long)index,
	    (unsigned long long)(last - index));
}

uint64_t
replica_look(const char *dir, const char *shown, bool salvage, uint64_t before,
    const struct replica_ops *ops, uint64_t *term, char *err, size_t errlen)
{
	const char *why = "the directory contains no Raft log";
	struct disk_found found;
	uint64_t index;
	struct disk *d;
	size_t len;

	err[0] = '\0';
	if ((d = disk_look(dir, shown, &found, err, errlen)) == NULL) {
		if (!found.damaged)
			return 0;
		(void)strlcat(err, salvage ? "; the backup " : "; to save what "
		    "precedes the damage, add -salvage", errlen);
		if (!salvage)
			return 0;
		len = strlen(err);
		salvage_read(dir, &found, err + len, errlen - len);
		why = "nothing precedes the damage; use an earlier backup";
	}
	if ((index = carry_out(&found, ops, before, term, &why)) == 0)
		snprintf(err, errlen, "%s: %s", shown, why);
	else if (before != 0)
		describe_rest(&found, index, err, errlen);
	disk_found_clear(&found);
	disk_close(d);
	return index;
}

int
replica_outline(const char *dir, struct log_outline *outline)
{
	struct disk_found f;
	struct disk *d;
	const uint8_t *conf = NULL;
	size_t len = 0;
	char err[256];

	if ((d = disk_look(dir, dir, &f, err, sizeof(err))) == NULL)
		return -1;
	outline->conf_index = 0;
	if (f.has_snapshot) {
		outline->conf_index = f.snapshot.conf_index;
		conf = f.snapshot.conf;
		len = f.snapshot.conf_len;
	}
	for (size_t i = 0; i < f.n; i++)
		if (f.entry[i].type == RAFT_CHANGE) {
			conf = f.entry[i].p;
			len = f.entry[i].len;
		}
	outline->votes_alone = conf != NULL &&
	    rcore_votes_alone(conf, len, f.meta.id);
	disk_found_clear(&f);
	disk_close(d);
	return 0;
}
