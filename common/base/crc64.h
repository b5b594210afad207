/*
 * CRC-64 with the polynomial of ECMA-182, reflected, as Consul sums its
 * snapshots.
 */
#ifndef COMMON_BASE_CRC64_H
#define COMMON_BASE_CRC64_H

#include <stddef.h>
#include <stdint.h>

uint64_t crc64_ecma(const uint8_t *, size_t);

#endif
