/*
 * The host's listening sockets; see listeners.h.  A row of /proc/net/tcp is
 * "N: ADDRESS:PORT ADDRESS:PORT STATE ..." in hexadecimal, and each 32 bits of
 * an address are in the host's byte order.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "discoctl/doctor/listeners.h"

#define LISTENING	":0000 0A "
#define ROW_BYTES	256
#define ROWS_MAX	16384

/* The kernel lists the listeners first, after a heading. */
static void
add_rows(struct wbuf *rows, const char *path)
{
	FILE	*file = fopen(path, "re");
	char	 row[ROW_BYTES];

	if (file == NULL)
		return;
	for (int n = 0; n < ROWS_MAX && fgets(row, sizeof(row), file) != NULL &&
	    (n == 0 || strstr(row, LISTENING) != NULL); n++)
		wb_str(rows, row);
	(void)fclose(file);
}

char *
listeners_read(void)
{
	struct wbuf rows;

	wb_init(&rows, 0);
	add_rows(&rows, "/proc/net/tcp");
	add_rows(&rows, "/proc/net/tcp6");
	return wb_detach_str(&rows);
}

/* Counts the rows with the port whose address ends in that text. */
static size_t
count_rows(const char *rows, const char *end, unsigned port)
{
	char	wanted[64];
	size_t	n = 0;

	(void)snprintf(wanted, sizeof(wanted), "%s:%04X 00000000", end, port);
	for (; (rows = strstr(rows, wanted)) != NULL; rows++)
		n++;
	return n;
}

bool
listeners_only_loopback(const char *rows, unsigned port)
{
	char	v4[16], v6[40];
	size_t	all = count_rows(rows, "", port);

	(void)snprintf(v4, sizeof(v4), "%08X", htonl(INADDR_LOOPBACK));
	(void)snprintf(v6, sizeof(v6), "%024X%08X", 0u, htonl(1));
	return all > 0 &&
	    all == count_rows(rows, v4, port) + count_rows(rows, v6, port);
}
