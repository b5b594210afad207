/*
 * The real I/O of a search: libcurl, the resolver, files and the clock.
 */
#ifndef DISCOCLOUD_SYSTEM_H
#define DISCOCLOUD_SYSTEM_H

#include "discocloud/search.h"

/* Starts the time that all requests together may take.  Exits on failure. */
const struct search_io *system_open(unsigned seconds);
void system_close(void);

#endif
