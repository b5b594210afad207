/*
 * The agent's conditions, as doctor, status and why fetch and print them.
 */
#ifndef DISCOCTL_LIB_CONDITIONS_H
#define DISCOCTL_LIB_CONDITIONS_H

#include "common/privsep/condition.h"
#include "discoctl/lib/ctl.h"

#define CONDITIONS_NODE_PATH "/v1/disco/conditions"
#define CONDITIONS_PATH	CONDITIONS_NODE_PATH "?cluster"
#define CONDITIONS_HEADING "Current problems (see \"discoctl doctor\"):"

/* Decodes a response.  On failure it returns -1 and the report is empty. */
int conditions_decode(const struct answer *, struct condition_report *);
/*
 * Adds one line for each critical condition and warning of this node and the
 * servers.  It adds nothing if the agent does not provide them to this caller.
 */
void conditions_brief(struct ctl *, struct strs *lines);
/* The same for this node's definitions and edits that have no effect. */
void conditions_not_in_effect(struct ctl *, struct strs *lines);
/* Returns true if this node reports that its agent token does not exist. */
bool conditions_agent_token_is_invalid(struct ctl *);
bool conditions_have(const struct condition_report *, enum condition_kind);
/* Returns true if a request to the servers could wait for a long time. */
bool conditions_show_outage(const struct condition_report *);
/* Appends a finding of this command, with its evidence.  It has no node. */
void conditions_add(struct condition_report *, enum condition_kind,
    const char *subject, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Replaces the fix of the finding that was added last; see condition_text(). */
void conditions_advise(struct condition_report *, const char *text,
    const char *first, const char *second);
/* Sets the time of that finding, which is otherwise unknown; see since.h. */
void conditions_date(struct condition_report *, int64_t since);
/* Warns on standard error if this node has signs of a second cluster. */
void conditions_warn_of_split(struct ctl *);

#endif
