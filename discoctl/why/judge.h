/*
 * The parts of why_judge().  All are pure: they read the facts, and add to the
 * result.
 */
#ifndef DISCOCTL_WHY_JUDGE_H
#define DISCOCTL_WHY_JUDGE_H

#include "discoctl/why/diagnose.h"

#define LISTED_MAX	8	/* tags, datacenters, servers in a sentence */

/* ---- verdict.c ---- */

/* Replaces the first line and the exit status. */
void why_verdict(struct why *, int status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void why_hint(struct why *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* ---- facts.c ---- */

size_t why_count(const struct json *list);
/* Returns "a, b, c" from strings or keys, for the caller to free. */
char *why_listed(const struct json *list);
bool why_result_is(const struct why_facts *, const char *result);

/* ---- access.c ---- */

void why_hint_enable_dns(struct why *);
void why_report_bad_default_token(const struct why_facts *, struct why *,
    int status);
/* The token sees nothing that resolves, but that proves nothing. */
void why_report_hidden(const struct why_facts *, struct why *,
    const char *what);
/* For a name that the response lacks, or that the token may not see. */
void why_judge_unknown(const struct why_facts *, struct why *,
    const char *what);

/* ---- servers.c ---- */

/* If the main response is an error, sets the verdict and returns true. */
bool why_judge_answer(const struct why_facts *, struct why *,
    const char *right);

/* ---- unsynced.c ---- */

/* For a service that this agent has, and the servers do not. */
void why_judge_unsynced(const struct why_facts *, struct why *);
/* Lists the changes that the servers rejected, and returns true if any. */
bool why_hint_unsynced(const struct why_facts *, struct why *);

/* ---- resorts.c ---- */

/* Call it after the instances of the rows have been added to the result. */
void why_hint_resorts(const struct why_facts *, struct why *,
    const struct json *rows);

/* ---- service.c ---- */

void why_judge_service(const struct why_facts *, struct why *);

/* ---- node.c ---- */

void why_judge_node(const struct why_facts *, struct why *);

/* ---- key.c ---- */

void why_judge_key(const struct why_facts *, struct why *);

/* ---- dns.c ---- */

void why_judge_dns(const struct why_facts *, struct why *);
/* The catalog provides the reasons, but DNS has the last word. */
void why_confirm_with_dns(const struct why_facts *, struct why *);
void why_judge_outside(const struct why_facts *, struct why *);

#endif
