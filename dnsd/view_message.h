/*
 * The messages that dnsd keeps with a view, for the saved cache and for
 * LAST_VIEW.  They are one whole VIEW, followed by the partial ones that have
 * changed it.  These functions do no I/O.
 */
#ifndef DNSD_VIEW_MESSAGE_H
#define DNSD_VIEW_MESSAGE_H

#include "dnsd/view.h"

/*
 * Decodes the messages into one whole view, which the caller clears.  Returns
 * -1 if they are malformed, and then there is nothing to clear.
 */
int view_message_decode(const uint8_t *, size_t, struct msg_view *);
/*
 * Adds a partial message to those of a view, which must have some.  They are
 * merged into one whenever they have doubled in size, and then it returns true.
 */
bool view_message_append(struct view *, const uint8_t *, size_t);
/* Do two views with messages have the same content?  The index is ignored. */
bool view_message_equal(const struct view *, const struct view *);

#endif
