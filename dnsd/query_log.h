/*
 * The log of queries, switched on at run time.  Pure: returns lines as text.
 */
#ifndef DNSD_QUERY_LOG_H
#define DNSD_QUERY_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/codec/dns_packet.h"

#define QUERY_LOG_RATE 100	/* lines a second, whatever is asked for */
#define QUERY_LOG_NAME (4 * DNS_NAME_MAX + 2)
#define QUERY_LOG_LINE (4 * DNS_NAME_MAX + 160)

struct query_log {
	uint32_t	every;		/* one of so many; 0: off */
	uint32_t	count;		/* since the last one */
	uint64_t	second;		/* of the lines counted here */
	uint32_t	lines;
	uint64_t	left_out;	/* by the rate, since it was said */
};
/*
 * Counts an answer; true: log it.  *left_out: how many the limit left out
 * since.
 */
bool query_log_take(struct query_log *, uint64_t ms, uint64_t *left_out);
/*
 * Writes a name as text with its final dot, and returns the length.  The room
 * must be at least QUERY_LOG_NAME.
 */
size_t query_log_name(char *out, size_t room, const uint8_t *name, size_t len);
/* "10.0.0.7 udp web.service.consul. A: NOERROR, 3 answers, 99 bytes" */
void query_log_line(char out[QUERY_LOG_LINE], const char *client, bool udp,
    const uint8_t *answer, size_t n);

#endif
