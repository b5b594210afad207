/*
 * The IDs of a view's instances.  Instances with the same address, target or
 * node share a small number, so a query finds duplicates without comparing
 * them.  Every ID is below the largest number of instances that the table has
 * had at one time.  The table does no I/O.
 */
#ifndef DNSD_VIEW_IDS_H
#define DNSD_VIEW_IDS_H

#include "dnsd/view.h"

struct view_ids;

struct view_ids *view_ids_new(void);
void view_ids_free(struct view_ids *);
/* Sets the IDs of an instance.  The table keeps no pointer to it. */
void view_ids_add(struct view_ids *, struct inst *);
/* The instance must have been added. */
void view_ids_remove(struct view_ids *, const struct inst *);
/* Finds the row_id of an instance.  Returns false if there is none. */
bool view_ids_find(struct view_ids *, const char *node, const char *service_id,
    uint32_t *row_id);
/* Returns the number of different row_ids. */
size_t view_ids_rows(const struct view_ids *);
/* Returns true if the instances that are not critical differ in weight. */
bool view_ids_weighted(const struct view_ids *);

#endif
