/*
 * The authors of changes in the history.  A stored row has its author only as
 * text, and servers of all versions must derive the same row.  Other code
 * branches on the kind of author, and leaves that text to this parser.
 */
#ifndef COMMON_MODEL_HISTORY_AUTHOR_H
#define COMMON_MODEL_HISTORY_AUTHOR_H

enum author {
	AUTHOR_KIND_OTHER,
	AUTHOR_KIND_CRITICAL,	/* DeregisterCriticalServiceAfter */
	AUTHOR_KIND_CHECKER	/* an agent that runs shared or external checks */
};

/* Takes the field By of a row, with or without the token that ACLs add. */
enum author history_author_kind(const char *by);

#endif
