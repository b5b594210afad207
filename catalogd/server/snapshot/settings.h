/*
 * The security settings in a backup.  From them, discod recreates the keys of a
 * secure cluster for -restore, and a running cluster decides whether it is too
 * open for the backup.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_SETTINGS_H
#define CATALOGD_SERVER_SNAPSHOT_SETTINGS_H

struct errand;
struct server;
struct store;

/* Returns why the server would expose the backup's data, or NULL. */
const char *backup_exposure(const struct server *, const struct store *backup);

/*
 * Reads and validates the archive in fd, and fills in an empty errand.  It sets
 * has_acls, or error if the archive is invalid.  For the backup of a secure
 * cluster it sets state.order, and whatever the backup has of the gossip key,
 * the cluster's names and the CA.
 */
void backup_settings(int fd, struct errand *);

#endif
