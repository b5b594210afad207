/*
 * The conditions of the tokens that this agent stores: its own, and those of
 * its services and checks. A token is otherwise used only when something
 * changes, so its expiry would go unnoticed until that change is rejected.
 */
#ifndef CATALOGD_CREDENTIALS_H
#define CATALOGD_CREDENTIALS_H

struct catalogd;

/* Sets the polled conditions, and starts the lookups that are due. */
void credentials_check(struct catalogd *);

#endif
