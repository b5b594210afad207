/*
 * A TCP probe is a handshake that is never completed: SYN, SYN-ACK, RST.  The
 * other kernel answers it, and the program that listens there sees nothing.
 *
 * Linux delays the last ACK for only 200 ms.  If a probe is ended later than
 * that after its answer, the program accepts a connection that is then reset.
 */
#ifndef COMMON_NET_TCP_PROBE_H
#define COMMON_NET_TCP_PROBE_H

#include <sys/socket.h>

enum tcp_probe_result {
	TCP_PROBE_OPEN,
	TCP_PROBE_REFUSED,	/* by a reset, or ICMP's "port unreachable" */
	TCP_PROBE_SILENT,	/* Nothing has arrived yet. */
	TCP_PROBE_UNREACHABLE,	/* This host or a router has no way there. */
	TCP_PROBE_NOT_SENT	/* This host lacks a resource or a permission. */
};

/*
 * Sends the SYN to an IPv4 or IPv6 address, and never blocks.  Returns a socket
 * that becomes writable with the answer, and that tcp_probe_end() must close.
 * If the probe has already failed, it returns -1 and sets *failure.
 */
int tcp_probe_begin(const struct sockaddr_storage *,
    enum tcp_probe_result *failure);
/* Closes the socket, and returns what has arrived so far.  It never blocks. */
enum tcp_probe_result tcp_probe_end(int fd);

/*
 * Begins a probe and ends it at once.  As a rule, only this host's own network
 * namespaces answer that soon, because the kernel does so within connect(2).
 */
enum tcp_probe_result tcp_probe_now(const struct sockaddr_storage *);

#endif
