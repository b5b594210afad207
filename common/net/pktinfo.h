/*
 * The destination address of a datagram, on a socket that is bound to every
 * address of the host.
 */
#ifndef COMMON_NET_PKTINFO_H
#define COMMON_NET_PKTINFO_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

/* The buffer for msg_control. */
union pktinfo_buffer {
	struct cmsghdr	align;
	char		bytes[CMSG_SPACE(sizeof(struct in6_pktinfo))];
};

struct pktinfo {
	uint8_t		ip[16];
	uint8_t		len;		/* 4 or 16, or 0 if it is unknown */
	uint32_t	ifindex;
};

/* Makes the kernel report the destination of each datagram on this socket. */
void pktinfo_enable(int fd);
/* Reads it from the header that recvmsg(2) has filled in. */
void pktinfo_read(struct pktinfo *, struct msghdr *);

#endif
