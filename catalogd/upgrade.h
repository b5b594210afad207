/*
 * catalogd as the program behind "discod -prepare-upgrade".
 *
 * This program loads the registrations while an agent before version 0.6 still
 * runs, and reports those that the new version would treat differently.  It
 * changes nothing, and the upgrade does not depend on it.
 */
#ifndef CATALOGD_UPGRADE_H
#define CATALOGD_UPGRADE_H

/*
 * It starts as any child of discod does.  The process exits with 0, with one
 * of the PREPARE_UPGRADE statuses, or with 1 after an error.
 */
int upgrade_main(int argc, char **argv);

#endif
