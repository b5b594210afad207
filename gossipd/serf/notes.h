/*
 * Notes: what agents of disco's say of themselves to all others, for as long as
 * no server takes it.  To gossip a note is a key and a value of some bytes.
 *
 * Only a node's own word about its notes counts, and the last one.  Each has a
 * number, which its author counts up, and belongs to one of its author's lives;
 * a later life makes those of an earlier one void.  An author who hears what it
 * said in an earlier life says what holds now.
 *
 * Pure: messages are written and read here, notes_bcast.c sends them.
 */
#ifndef GOSSIPD_SERF_NOTES_H
#define GOSSIPD_SERF_NOTES_H

#include "common/types/msg.h"
#include "gossipd/swim/codec.h"

#define NOTES_MAX	1024		/* of one author */
#define NOTES_BYTES_MAX	(4u << 20)	/* of all */

/* A message: notes of one author.  What is no later than floor is void. */
#define SF_NOTES_(F, T)							\
	F(T, STR, author, "A", true)					\
	F(T, U64, floor, "F", false)					\
	F(T, U64, life, "L", false)					\
	F(T, ANY, notes, "N", true)		/* sf_note ... */
BODY_DECLARE(sf_notes, SF_NOTES_)
#define SF_NOTE_(F, T)							\
	F(T, STR, key, "K", false)					\
	F(T, U64, number, "S", false)					\
	F(T, STR, value, "V", true)		/* empty: withdrawn */
BODY_DECLARE(sf_note, SF_NOTE_)

struct note { struct span key, value; };
typedef void note_fn(const struct note *, void *arg);

struct notes;
struct notes *notes_new(void);
void notes_free(struct notes *);

/* Who we are.  life: greater than that of every life before. */
void notes_self(struct notes *, struct span name, uint64_t life);
/*
 * Replaces our notes.  Those that are too long, or too many, are left out; how
 * many is returned.
 */
size_t notes_set(struct notes *, const struct note *, size_t n);
/* Is there something that we have not said yet? */
bool notes_news(const struct notes *);
/* Writes what is new of ours, as much as fits, and takes it as said. */
void notes_say(struct notes *, struct wbuf *, size_t max);

/* Takes what an author says.  True: its notes are others now. */
bool notes_heard(struct notes *, struct span author, struct span message);

/* All that is known, for a push/pull; nothing if there is nothing. */
void notes_write(const struct notes *, struct wbuf *);
/*
 * Takes those whose authors are accepted, and tells whose notes are others now.
 */
void notes_read(struct notes *, struct span, bool (*accept)(struct span author,
    void *arg), void (*changed)(struct span author, void *arg), void *arg);

void notes_of(const struct notes *, struct span author, note_fn *, void *arg);
void notes_authors(const struct notes *, void (*)(struct span author,
    void *arg), void *arg);
/* Drops an author.  Returns true if it had notes. */
bool notes_forget(struct notes *, struct span author);

#endif
