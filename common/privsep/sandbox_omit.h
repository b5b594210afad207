/*
 * The parts of the sandbox that this host does not offer.  A filter of the host
 * may kill a process that tries one, so discod finds them in advance
 * (discod/sandbox_probe.h), and names them in its programs' environment.
 */
#ifndef COMMON_PRIVSEP_SANDBOX_OMIT_H
#define COMMON_PRIVSEP_SANDBOX_OMIT_H

#include <stdbool.h>

#define SANDBOX_OMIT_VARIABLE	"DISCO_SANDBOX_OMIT"

enum sandbox_part {
	SANDBOX_SECCOMP,
	SANDBOX_LANDLOCK,
	SANDBOX_CHROOT,
	SANDBOX_CAPSET,
	SANDBOX_SLICES,		/* short time slices, which protect nothing */
	SANDBOX_PARTS
};

/* Sets the parts to omit, here and in new programs.  Each part is one bit. */
void sandbox_omit(unsigned parts);
bool sandbox_omits(enum sandbox_part);

#endif
