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

/*
 * Moves the files of a failed attempt aside.  With keep_credentials, secure/
 * stays.  Returns NULL or an error message that the caller frees.
 */
char *set_aside_abandon(const char *data_dir, bool keep_credentials);

/*
 * Moves the present files aside, and those in moved_to back, unless that is
 * NULL.  Returns NULL or an error message that the caller frees.
 */
char *set_aside_undo(const char *data_dir, const char *moved_to);

/*
 * Takes the lock that a running agent holds.  Returns NULL or an error message
 * that the caller frees.  The caller also closes *fd if it was set.
 */
char *data_dir_lock(const char *data_dir, int *fd);

#endif
