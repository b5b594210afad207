/*
 * Summaries of Consul's and disco's Raft data in the data directory.  A
 * catalogd process reads the files, so that root parses none.
 */
#ifndef DISCOD_PROVISION_CONSUL_SUMMARY_H
#define DISCOD_PROVISION_CONSUL_SUMMARY_H

#include "common/snapshot/log_outline.h"
#include "common/takeover/vote.h"
#include "discod/provision/provision.h"

/* Fills in the summary, or its error.  The caller clears it either way. */
void consul_summarize(const struct provision *, struct consul_summary *);
/* Reads disco's log, as that user if this is root.  Returns 0 or -1. */
int log_outline_read(const struct provision *, const char *user,
    struct log_outline *);

#endif
