/*
 * Moves the files of a host's earlier membership out of the way, when the host
 * enrolls again.  Nothing is deleted.
 */
#ifndef DISCOD_PROVISION_SET_ASIDE_H
#define DISCOD_PROVISION_SET_ASIDE_H

#include <stdbool.h>

/*
 * Moves them to a new directory previous.XXXXXX in the data directory, with the
 * same layout.  The host's services and checks stay.  If it returns to the same
 * cluster, so do its backups, and stored tokens that include no agent token.
 *
 * Returns NULL or an error message, and sets *moved_to to the new directory, or
 * to NULL if there was nothing to move.  The caller frees both.  After an
 * error, another call moves the rest.  No agent may use the data directory.
 */
char *set_aside(const char *data_dir, bool same_cluster, char **moved_to);

#endif
