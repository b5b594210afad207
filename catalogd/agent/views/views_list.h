/*
 * The view of a service, read from a list (catalogd/agent/mirror/list.h).  Workers
 * get the whole view once, and after that only the instances that change.
 */
#ifndef CATALOGD_VIEWS_LIST_H
#define CATALOGD_VIEWS_LIST_H

#include <stdint.h>

struct health_list;
struct instances;
struct view;
struct views;

struct instances *instances_new(struct views *, struct view *);
/* NULL is fine. */
void instances_free(struct instances *);
/* A worker lacks the view.  It gets the view or the error in views_run(). */
void instances_resend(struct instances *);
/* Reads the list again with the current token, and sends nothing until then. */
void instances_restart(struct instances *);
/* Fills in all but acl.  each_row is NULL unless the rows are those of index. */
void instances_lend(const struct instances *, struct health_list *);
/* Sends the views that are due.  Returns when the next is, or UINT64_MAX. */
uint64_t instances_run(struct views *, uint64_t now_ms);

#endif
