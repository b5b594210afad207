/*
 * What agents say of their own services while the servers have not taken it.
 * Pure.  overlay.h says what follows from it.
 *
 * The key of a note is the service's ID; docs/internals/protocol/gossip.md has the values.
 */
#ifndef CATALOGD_SAID_H
#define CATALOGD_SAID_H

#include <bsd/sys/tree.h>

#include "common/types/msg.h"
#include "common/base/buf.h"

enum said_kind {
	SAID_WHOLE,		/* the instance as a view has it */
	SAID_HEALTH,		/* health and weight: the rest did not fit */
	SAID_ENDED
};

struct said_note {
	RB_ENTRY(said_note)	 by_node, by_service;
	enum said_kind		 kind;
	struct view_entry	 e;	/* has node, service_id and service; the
					   last may be "" where it has ended */
	uint64_t		 hash;		/* of the value */
	bool			 heard;		/* in the list that arrives */
	bool			 overtaken;	/* servers have spoken since */
};

typedef void said_name_fn(const char *service, void *arg);

struct said;
struct said *said_new(void);
void said_free(struct said *);

/* These write the value of a note.  service may be NULL. */
void said_write(const struct view_entry *, struct wbuf *);
void said_write_end(const char *service, struct wbuf *);

/*
 * Replaces all that the node has said, and tells fn, unless that is NULL, the
 * service of each note that is new.  False: it said the same before.
 */
bool said_set(struct said *, const struct msg_notes *, said_name_fn *fn,
    void *arg);
/* Between these all but self are heard anew; who is not has said nothing. */
void said_begin(struct said *, const char *self);
void said_end(struct said *);

/* What a node says of an instance, or NULL. */
const struct said_note *said_find(struct said *, const char *node,
    const char *service_id);
/* The notes about a service, one after the other; begin with NULL. */
struct said_note *said_next(struct said *, const char *service,
    struct said_note *);
/* Tells fn, once, each service of which somebody says a whole instance. */
void said_names(struct said *, said_name_fn *fn, void *arg);

#endif
