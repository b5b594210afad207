/*
 * The version of disco.  mk/deb reads DISCO_VERSION from this file with sed,
 * so keep its definition on one line.
 */
#ifndef COMMON_BASE_VERSION_H
#define COMMON_BASE_VERSION_H

#define DISCO_VERSION "0.11.0"
/* The feature level of this version: the x of its number 0.x. */
#define DISCO_LEVEL 11

/* The build that nodes advertise: the matching Consul version, then ours. */
#define DISCO_BUILD "1.8.7:disco" DISCO_VERSION

#endif
