/*
 * The writes that this agent has refused recently. Many programs ignore an
 * error, and the list is then its only trace. There is one entry for each route
 * and name. It is removed when such a write succeeds, after an hour, or when
 * the list is full and its sender has the most entries.
 */
#ifndef APID_V1_REFUSED_H
#define APID_V1_REFUSED_H

#include "apid/http/request.h"

/* Returns the state for apid->refused. */
struct refused *refused_new(void);
/* Updates the list. Call it for every request once its status is final. */
void refused_note(const struct request *);

#endif
