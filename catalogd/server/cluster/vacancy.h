/*
 * Vacancies: the failed servers that autopilot has removed, and that nothing has
 * replaced.  They are rows of the history, so a new leader knows them too.
 */
#ifndef CATALOGD_SERVER_CLUSTER_VACANCY_H
#define CATALOGD_SERVER_CLUSTER_VACANCY_H

#include <stddef.h>

struct replica_server;
struct server;

/* Records the removal of a peer from a configuration of that many servers. */
void vacancy_open(struct server *, const struct replica_server *,
    size_t servers);
/*
 * On the leader, records the end of a vacancy that has been filled, and sets
 * the polled condition for the others.
 */
void vacancy_poll(struct server *);

#endif
