/*
 * catalogd as the program behind "discod -prepare-upgrade".
 *
 * Versions before 0.6 have no record of who owns a port, so the first start
 * has to close a port that two stored registrations claim.  This program loads
 * the registrations while the old agent still runs.  It reports the conflicts,
 * and writes the record, against which a later registration cannot win.
 */
#ifndef CATALOGD_UPGRADE_H
#define CATALOGD_UPGRADE_H

/*
 * It starts as any child of discod does.  The process exits with 0, with one
 * of the PREPARE_UPGRADE statuses, or with 1 after an error.
 */
int upgrade_main(int argc, char **argv);

#endif
