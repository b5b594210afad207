/*
 * The line that a set-up command prints if it had nothing to do.  Scripts and
 * playbooks match on it.
 */
#ifndef DISCOCTL_LIB_UNCHANGED_H
#define DISCOCTL_LIB_UNCHANGED_H

#define NOTHING_CHANGED	"Nothing changed."

#endif
