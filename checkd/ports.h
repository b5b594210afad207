/*
 * Port numbers by service name, as in "localhost:ssh".
 */
#ifndef CHECKD_PORTS_H
#define CHECKD_PORTS_H

#include <stdint.h>

/* Copies the services(5) database.  Call it before the sandbox closes. */
void ports_load(void);
/* Returns the port for protocol "tcp" or "udp", or 0 for an unknown name. */
uint16_t ports_lookup(const char *name, const char *protocol);

#endif
