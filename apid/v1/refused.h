/*
 * The writes that this agent has refused lately.  Many programs ignore an error,
 * and the list is then the only trace of it.
 *
 * An entry stands for one route and one name.  It ends when such a write
 * succeeds, after an hour, or when the list is full and its sender has the most.
 */
#ifndef APID_V1_REFUSED_H
#define APID_V1_REFUSED_H

#include "apid/http/request.h"

/* Returns the state for apid->refused. */
struct refused *refused_new(void);
/* Takes every request that has its final status. */
void refused_note(const struct request *);

#endif
