/*
 * The system's trust store, collected from the places where Go looks for it.
 */
#ifndef CHECKD_ROOTS_H
#define CHECKD_ROOTS_H

/*
 * Returns a descriptor of a file in memory with the trusted certificates in
 * PEM, or -1 after a log line.  It reads files, so call it before the sandbox
 * closes.
 */
int roots_open(void);

#endif
