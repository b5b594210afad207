/*
 * A preloaded counter of a process's live allocations.  The counts are in the
 * mapped file $MACHINE.PID, as 64-bit numbers.  The one at position N counts
 * the chunks of N * STEP bytes, and the last one also counts all larger chunks.
 * No chunk is empty, so position 0 has the sum of their bytes instead.
 */
#define _GNU_SOURCE
#include <sys/mman.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STEP	16
#define SIZES	256

/* These are glibc's allocator, which dlsym(3) cannot find without using it. */
void *libc_malloc(size_t) __asm__("__libc_malloc");
void *libc_calloc(size_t, size_t) __asm__("__libc_calloc");
void *libc_realloc(void *, size_t) __asm__("__libc_realloc");
void *libc_memalign(size_t, size_t) __asm__("__libc_memalign");
void libc_free(void *) __asm__("__libc_free");

static int64_t unshared[SIZES], *counts = unshared;

/*
 * Gives this process a file of its own, if no sandbox prevents that.  So the
 * detached discod is counted, and the fork that writes a snapshot is not.
 */
static void
share_counts(void)
{
	const char	*machine = getenv("MACHINE");
	char		 path[PATH_MAX];
	void		*p = MAP_FAILED;
	int		 fd;

	counts = memmove(unshared, counts, sizeof(unshared));
	if (machine == NULL)
		return;
	(void)snprintf(path, sizeof(path), "%s.%d", machine, (int)getpid());
	if ((fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644)) == -1)
		return;
	if (ftruncate(fd, sizeof(unshared)) == 0)
		p = mmap(NULL, sizeof(unshared), PROT_READ | PROT_WRITE,
		    MAP_SHARED, fd, 0);
	close(fd);
	if (p != MAP_FAILED)
		counts = memcpy(p, unshared, sizeof(unshared));
}

__attribute__((constructor)) static void
begin_counting(void)
{
	share_counts();
	pthread_atfork(NULL, NULL, share_counts);
}

/* Returns p, which may be NULL. */
static void *
count(void *p, int change)
{
	size_t	bytes, i;

	if (p == NULL)
		return NULL;
	bytes = malloc_usable_size(p) + sizeof(size_t);
	i = bytes / STEP;
	__atomic_fetch_add(&counts[0], change * (int64_t)bytes,
	    __ATOMIC_RELAXED);
	__atomic_fetch_add(&counts[i < SIZES ? i : SIZES - 1], change,
	    __ATOMIC_RELAXED);
	return p;
}

void *
malloc(size_t size)
{
	return count(libc_malloc(size), 1);
}

void *
calloc(size_t n, size_t size)
{
	return count(libc_calloc(n, size), 1);
}

void *
realloc(void *old, size_t size)
{
	void	*p = libc_realloc(count(old, -1), size);

	count(p == NULL && size > 0 ? old : p, 1);
	return p;
}

void *
aligned_alloc(size_t alignment, size_t size)
{
	return count(libc_memalign(alignment, size), 1);
}

int
posix_memalign(void **p, size_t alignment, size_t size)
{
	*p = aligned_alloc(alignment, size);
	return *p == NULL ? ENOMEM : 0;
}

void
free(void *p)
{
	libc_free(count(p, -1));
}
