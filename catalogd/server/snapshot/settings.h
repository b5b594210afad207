/*
 * The security settings in a backup, from which discod recreates the keys of a
 * secure cluster before it starts a server with -restore.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_SETTINGS_H
#define CATALOGD_SERVER_SNAPSHOT_SETTINGS_H

struct errand;

/*
 * Reads and validates the archive in fd, and fills in an empty errand.  It sets
 * has_acls, or error if the archive is invalid.  For the backup of a secure
 * cluster it sets state.order, and whatever the backup has of the gossip key,
 * the cluster's names and the CA.
 */
void backup_settings(int fd, struct errand *);

#endif
