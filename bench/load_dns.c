/*
 * Load generator for DNS, which queries the agent on this host over UDP.
 *
 *	load_dns [-l FILE] CALLERS FIRST COUNT [SECONDS]
 *
 * It asks for the addresses of COUNT services, from webFIRST on, with CALLERS
 * queries in flight.  It asks for each once, or repeatedly for SECONDS.  It
 * prints the number of answers and their mean latency in microseconds, and
 * fails if a query is lost or its answer has no address.  With -l, it also
 * writes each latency to FILE, one on a line.
 */
#include <sys/socket.h>
#include <sys/time.h>

#include <arpa/inet.h>

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/load.h"

#define HEADER		12
#define PATIENCE_S	30

static int
connect_agent(void)
{
	struct sockaddr_in	 sin = { .sin_family = AF_INET,
				    .sin_port = htons(8600),
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct timeval		 tv = { .tv_sec = PATIENCE_S };
	int			 fd = socket(AF_INET, SOCK_DGRAM, 0);

	if (fd == -1 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &tv, sizeof(tv)) == -1 ||
	    connect(fd, (struct sockaddr *)&sin, sizeof(sin)) == -1)
		err(1, "cannot connect to port 8600");
	return fd;
}

static void
send_query(int fd, uint16_t id, size_t service)
{
	/* The string's own NUL is not sent. */
	static const char	 rest[] = "\7service\6consul\0\0\1\0\1";
	uint8_t			 q[128] = { id >> 8, id & 255, 0, 0, 0, 1 };
	size_t			 len;

	len = (size_t)snprintf((char *)q + HEADER + 1, 32, "web%zu", service);
	q[HEADER] = (uint8_t)len;
	len += HEADER + 1;
	memcpy(q + len, rest, sizeof(rest) - 1);
	if (send(fd, q, len + sizeof(rest) - 1, 0) == -1)
		err(1, "cannot send a query");
}

/* Returns the ID of the next answer. */
static uint16_t
receive_answer(int fd)
{
	uint8_t	a[512];

	if (recv(fd, a, sizeof(a), 0) < HEADER)
		err(1, "cannot receive an answer");
	if ((a[3] & 15) != 0 || a[7] == 0)
		errx(1, "an answer has code %d and %d records", a[3] & 15,
		    a[7]);
	return (uint16_t)(a[0] << 8 | a[1]);
}

int
main(int argc, char **argv)
{
	static uint64_t	 sent_us[UINT16_MAX + 1];
	uint64_t	 end_us = 0, waited_us = 0, us;
	size_t		 callers, first, count, sent = 0, done = 0, id;
	FILE		*latencies = NULL;
	int		 fd;

	if (argc > 2 && strcmp(argv[1], "-l") == 0) {
		if ((latencies = fopen(argv[2], "w")) == NULL)
			err(1, "cannot open %s", argv[2]);
		argc -= 2;
		argv += 2;
	}
	if (argc < 4 || argc > 5 ||
	    (callers = strtoul(argv[1], NULL, 10)) == 0 ||
	    (count = strtoul(argv[3], NULL, 10)) == 0)
		errx(1, "usage: load_dns [-l FILE] CALLERS FIRST COUNT "
		    "[SECONDS]");
	first = strtoul(argv[2], NULL, 10);
	if (argc == 5)
		end_us = now_us() + (uint64_t)(strtod(argv[4], NULL) * 1e6);
	fd = connect_agent();
	for (;; done++) {
		while (sent - done < callers &&
		    (sent < count || now_us() < end_us)) {
			sent_us[(uint16_t)sent] = now_us();
			send_query(fd, (uint16_t)sent, first + sent % count);
			sent++;
		}
		if (done == sent)
			break;
		if ((id = receive_answer(fd)) >= sent || id > UINT16_MAX)
			errx(1, "an answer has the unknown ID %zu", id);
		us = now_us() - sent_us[id];
		waited_us += us;
		if (latencies != NULL)
			fprintf(latencies, "%llu\n", (unsigned long long)us);
	}
	if (latencies != NULL && fclose(latencies) == EOF)
		err(1, "cannot write the latencies");
	printf("%zu %.0f\n", done, (double)waited_us / (double)done);
	return 0;
}
