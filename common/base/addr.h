/*
 * Literal IP addresses: conversion between text, bytes and struct
 * sockaddr_storage.  Nothing here resolves a name, so all of it works in a
 * sandbox.  Ports are in host byte order.
 */
#ifndef COMMON_BASE_ADDR_H
#define COMMON_BASE_ADDR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* A buffer of this size holds any result of addr_ip() or addr_text(). */
#define ADDR_TEXT_MAX 64

/*
 * Parses "10.0.0.1:80", "[::1]:80", "10.0.0.1" or "::1".  An address without a
 * port gets defport.  Returns 0, or -1 if the text is not a literal address.
 * An address with a zone ("fe80::1%eth0") is rejected, because a sandboxed
 * process cannot look up the index of an interface.
 */
int addr_parse(const char *, uint16_t defport, struct sockaddr_storage *);

/* Returns true for an IPv4 or IPv6 address without a port or brackets. */
bool addr_is_ip(const char *);
/* Returns true for "localhost", and for a loopback or unspecified address. */
bool addr_names_loopback(const char *);

/*
 * Returns true for a host name, which may end in a dot.  Its last label must
 * begin with a letter, so that a mistyped IP address is not a name.
 */
bool addr_is_host_name(const char *);

/*
 * Splits "host:port", where the host may be a name, and removes the brackets
 * around an IPv6 address.  *port is -1 if the text has no port.  Returns 0, or
 * -1 if the text is malformed or the host does not fit in len bytes.
 */
int hostport_split(const char *, char *host, size_t len, int *port);

/*
 * Makes an address from 4 or 16 bytes in network order.  An IPv4-mapped IPv6
 * address becomes AF_INET.  Returns 0, or -1 for any other length.
 */
int addr_from_bytes(const uint8_t *, size_t, uint16_t port,
    struct sockaddr_storage *);

/* Returns the number of bytes written: 4, 16, or 0 for another family. */
size_t addr_to_bytes(const struct sockaddr_storage *, uint8_t out[16]);

/* Returns the length to pass to bind(2), connect(2) or sendto(2). */
socklen_t addr_len(const struct sockaddr_storage *);
uint16_t addr_port(const struct sockaddr_storage *);
void addr_set_port(struct sockaddr_storage *, uint16_t);

/*
 * Format an address in the caller's buffer and return that buffer.  addr_ip()
 * omits the port ("::1") and addr_text() includes it ("[::1]:80").  An address
 * of another family is shown as "?".
 */
const char *addr_ip(const struct sockaddr_storage *, char *, size_t);
const char *addr_text(const struct sockaddr_storage *, char *, size_t);

/* Compares two IP addresses and ignores their ports. */
bool addr_equal_ip(const struct sockaddr_storage *,
    const struct sockaddr_storage *);

/*
 * Returns true for a loopback address other than 127.0.0.1 and ::1.  Any local
 * process can connect from millions of them.
 */
bool addr_is_loopback_alias(const struct sockaddr_storage *);

#endif
