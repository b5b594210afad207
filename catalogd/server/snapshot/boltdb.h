/*
 * Reads a BoltDB file, in which Consul keeps its replicated log: buckets of keys
 * and values, as a tree of pages.  Reads alone, and only what a meta page that
 * checks out leads to.
 *
 * A file is a row of pages of one size.  The first two are meta pages: the one
 * with the higher transaction counts, and a crash can tear that one alone.
 * Numbers are little-endian, as on the machines that Consul is built for.
 *
 *	page:	 id u64  flags u16  count u16  further pages u32
 *	meta:	 magic u32  version u32  page size u32  flags u32  root bucket
 *		 free list u64  number of pages u64  transaction u64
 *		 FNV-1a of these u64
 *	branch:	 count times { position u32  key size u32  page u64 }
 *	leaf:	 count times { flags u32  position u32  key size u32  value
 *		 size u32 }; positions count from their element
 *	bucket:	 page u64  sequence u64; page 0: the page follows here
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_BOLTDB_H
#define CATALOGD_SERVER_SNAPSHOT_BOLTDB_H

#include <stddef.h>
#include <stdint.h>

struct bolt {
	const uint8_t	*p;		/* the file, lent */
	size_t		 len;
	size_t		 page;		/* its size */
	uint64_t	 pages, root;
};

/* -1 and why: this is no such file, or it is damaged. */
int bolt_open(struct bolt *, const uint8_t *, size_t, const char **why);

/* 0: go on; else this ends the walk, and bolt_each() returns it. */
typedef int bolt_fn(const uint8_t *key, size_t keylen, const uint8_t *value,
    size_t len, void *arg);
/*
 * Calls fn for each pair of a bucket, in the order of keys.  0, also where there
 * is no such bucket; -1 and why: the file is damaged.
 */
int bolt_each(const struct bolt *, const char *bucket, bolt_fn *, void *arg,
    const char **why);

#endif
