/*
 * A batch of changes to several files that belong together.
 *
 * All new contents are written and synced before the first file is replaced or
 * removed, so a full disk changes nothing.  The changes then become durable in
 * the order in which they were added.  A crash or an I/O error can leave only
 * the first ones made.
 *
 * Batches that have no file in common can be committed together.  They share
 * the syncs of the directories, and each keeps its own order and result.
 */
#ifndef COMMON_BASE_FILE_BATCH_H
#define COMMON_BASE_FILE_BATCH_H

#include <stdbool.h>
#include <stddef.h>

struct file_batch {
	struct batched_file	*item;
	size_t			 n;
	size_t			 bytes;		/* of all new contents */
	bool			 began;		/* a file may have changed */
	int			 error;		/* 0 or an errno value */
	size_t			 done, synced;	/* files, during a commit */
	bool			 changes;	/* Some file differs. */
};

/* Adds a private file.  text is copied; if it is NULL, the file is removed. */
void file_batch_add(struct file_batch *, const char *path, const char *text);
/* Makes the changes, and returns 0 or an errno value.  It blocks. */
int file_batch_commit(struct file_batch *);
/* The same for several batches.  It sets the error of each. */
void file_batch_commit_all(struct file_batch *const *, size_t n);
/* Wipes the contents and empties the batch.  A zeroed batch is empty. */
void file_batch_clear(struct file_batch *);

#endif
