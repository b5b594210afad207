/*
 * Conditions: the problems that a node has at this moment.
 *
 * A daemon sets a condition where it observes the problem, and clears it when
 * the problem ends.  child.c sends the process's list to discod, which keeps the
 * list of the node.  A daemon that restarts begins with an empty list.
 *
 * A condition is identified by its kind, which is a row of condition.def, and
 * its subject, such as an address or the name of a file.  The subject is "" for
 * a kind that can occur only once.
 */
#ifndef COMMON_PRIVSEP_CONDITION_H
#define COMMON_PRIVSEP_CONDITION_H

#include "common/types/condition.h"

enum condition_kind {
#define CONDITION(id, ...) CONDITION_##id,
#include "common/privsep/condition.def"
#undef CONDITION
	CONDITION_KINDS
};

/* Longer texts are cut. */
#define CONDITION_SUBJECT_MAX	256
#define CONDITION_EVIDENCE_MAX	1024
/* A process keeps this many subjects per kind, and ignores further ones. */
#define CONDITION_KEPT_MAX	256
/* It reports the oldest of them, and counts the rest. */
#define CONDITION_SHOWN_MAX	10
/* In the evidence about a watch, only administrators see what follows this. */
#define CONDITION_OUTPUT	" Its last output was: "

/*
 * Sets a condition, or replaces its evidence.  The evidence is one or more
 * complete sentences that state only what was observed.  These functions are
 * cheap enough for every failed attempt, but only for the loop's thread.
 */
void condition_set(enum condition_kind, const char *subject, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/*
 * Records a failed attempt of background work, and counts it in the evidence.
 * Call condition_clear() after a success.  The condition is shown from the
 * third failure in a row, or once no success has followed for its kind's delay.
 */
void condition_fail(enum condition_kind, const char *subject, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
/*
 * Replaces the fix of a condition that has just been set, for advice that names
 * more than the subject.  The arguments are those of condition_text().
 */
void condition_advise(enum condition_kind, const char *subject,
    const char *text, const char *first, const char *second);
/*
 * Returns the text with the first word in place of each {} and the second in
 * place of each {2}, quoted for the shell.  The caller frees it.
 */
char *condition_text(const char *text, const char *first, const char *second);
/* Clears a condition if it is set.  A NULL subject stands for all subjects. */
void condition_clear(enum condition_kind, const char *subject);

/* ---- for child.c and discod ---- */

/* Has fn(arg) called whenever a condition begins or is cleared. */
void conditions_notify(void (*fn)(void *), void *arg);
/*
 * Clears the conditions that have lapsed, and the polled ones that were not set
 * since the previous call.  Call it after each poll.
 */
void conditions_sweep(uint64_t now_ms);
/*
 * Appends this process's conditions that have lasted long enough to be shown.
 * They have only the kind, subject, evidence, time, and a fix of their own.
 */
void conditions_list(struct condition_report *, uint64_t now_ms);

/* ---- reports ---- */

/*
 * Appends a condition of the node with the texts of its kind.  Only the kind,
 * subject, evidence, time and fix of the argument are used.  It is ignored if
 * the kind is unknown.
 */
void condition_report_add(struct condition_report *, const struct condition *,
    const char *node);
/* Notes a check that could not run. */
void condition_report_skip(struct condition_report *, const char *check,
    const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/*
 * Appends a copy of another node's report, without the conditions of the whole
 * cluster and the skipped checks that the first report already has.
 */
void condition_report_merge(struct condition_report *,
    const struct condition_report *);
/*
 * Removes the subject and the evidence of each condition that can name what a
 * caller may not read.  The flags say whether it may read all of those.
 */
void condition_report_hide(struct condition_report *, bool nodes,
    bool services);
/* Removes the output of watches, for a caller that is no administrator. */
void condition_report_hide_output(struct condition_report *);
/*
 * Corrects a report after a server has confirmed that there is a leader.  The
 * findings that say otherwise are then about one node, or out of date.
 */
void condition_report_has_leader(struct condition_report *);
/* Sorts the conditions, worst first. */
void condition_report_sort(struct condition_report *);
/* Returns the name of a kind, such as "disk-full". */
const char *condition_name(enum condition_kind);

#endif
