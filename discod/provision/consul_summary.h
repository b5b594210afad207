/*
 * The summary of the Raft data that a Consul server has left in the data
 * directory.  A catalogd process reads the files, so that root parses none.
 */
#ifndef DISCOD_PROVISION_CONSUL_SUMMARY_H
#define DISCOD_PROVISION_CONSUL_SUMMARY_H

#include "common/takeover/vote.h"
#include "discod/provision/provision.h"

/* Fills in the summary, or its error.  The caller clears it either way. */
void consul_summarize(const struct provision *, struct consul_summary *);

#endif
