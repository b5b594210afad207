/*
 * Removal of the temporary run directories that killed agents left behind.
 */
#ifndef DISCOD_RUNDIR_GC_H
#define DISCOD_RUNDIR_GC_H

/* Examines the siblings of run_dir, and ignores failures. */
void leftover_remove(const char *run_dir);

#endif
