/*
 * The journal: the rows that the current log entry touches, and a bounded
 * history of the rows that have left a list.  Every server keeps one, with or
 * without subscribers, so that a stream can resume anywhere.  Changed rows need
 * no history, because the store has their indexes.
 */
#ifndef CATALOGD_SERVER_STREAM_JOURNAL_H
#define CATALOGD_SERVER_STREAM_JOURNAL_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/server/stream/kind.h"

#define JOURNAL_MARKS 16384

/* A row of one list, with the names that it had. */
struct journal_row {
	RB_ENTRY(journal_row)	 entry;
	TAILQ_ENTRY(journal_row) age_entry;
	uint64_t		 index;		/* at which it left */
	const char		*list;		/* for keys, always "" */
	struct row_names	 names;
	size_t			 size;		/* of this allocation */
	enum stream_kind	 kind;
	bool			 tree;		/* all keys with that prefix */
	char			 text[];
};
RB_HEAD(journal_tree, journal_row);

struct journal {
	const struct store	*store;		/* that applies the entry */
	struct journal_tree	 touched, departed;
	TAILQ_HEAD(, journal_row) by_age;	/* of the departed */
	size_t			 bytes;		/* in the departed */
	uint64_t		 forgotten;	/* newest dropped instance */
	/* Hashes of lists of instances with their recent indexes. */
	uint64_t		 marks[JOURNAL_MARKS];
};

typedef void journal_row_fn(const struct journal_row *, void *arg);

void journal_init(struct journal *);
/* Forgets everything.  The journal remains usable. */
void journal_clear(struct journal *);
/* Has the store report the rows of the entry that it applies next. */
void journal_watch(struct journal *, const struct store *, struct changes *);
/*
 * Calls the function for each row that the entry at index has touched, and
 * remembers those that have left.  The history is then cut to max_bytes.
 */
void journal_commit(struct journal *, uint64_t index, size_t max_bytes,
    journal_row_fn *, void *arg);

/*
 * Visits the rows that have left a list after the index, and are not back.
 * Returns false, before any call, if a recursive delete has removed keys whose
 * names are unknown.  Adds the rows that it read to *visited.
 */
bool journal_each_departed(struct journal *, const struct store *,
    enum stream_kind, const char *list, uint64_t index, journal_row_fn *,
    void *arg, size_t *visited);

/* These record and test that a list had an index.  A record can be lost. */
void journal_mark(struct journal *, enum stream_kind, const char *list,
    uint64_t index);
bool journal_has_mark(const struct journal *, enum stream_kind,
    const char *list, uint64_t index);

#endif
