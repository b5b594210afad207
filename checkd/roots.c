/*
 * A copy of the system's trust store that stays readable inside the sandbox.
 * Decoding is left to the first check that needs it.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/system_ca.h"
#include "checkd/roots.h"

int
roots_open(void)
{
	char	*pem = system_ca_read(true);
	int	 fd = memfd_create("roots", MFD_CLOEXEC);

	if (fd == -1 || fd_write_all(fd, pem, strlen(pem)) == -1) {
		log_warn("cannot store the system's CA certificates");
		if (fd != -1)
			close(fd);
		fd = -1;
	}
	free(pem);
	return fd;
}
