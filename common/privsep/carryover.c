/*
 * The carry-over file; see carryover.h.
 *
 * The file begins with the extent of its contents.  A change writes beside
 * them, and then updates the extent, which is too small to be torn.
 */
#include <sys/mman.h>

#include <errno.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/privsep/carryover.h"

struct extent {
	uint32_t	offset, len;
};

#define FIRST_OFFSET	((uint32_t)sizeof(struct extent))

int
carryover_create(void)
{
	return memfd_create("carryover", MFD_CLOEXEC);
}

static struct extent
read_extent(int fd)
{
	struct extent	e;

	if (pread(fd, &e, sizeof(e), 0) != sizeof(e) || e.len > CARRYOVER_MAX ||
	    e.offset < FIRST_OFFSET ||
	    e.offset > FIRST_OFFSET + 2 * CARRYOVER_MAX)
		return (struct extent){ FIRST_OFFSET, 0 };
	return e;
}

void
carryover_read(int fd, struct wbuf *w)
{
	const struct extent	 e = read_extent(fd);
	uint8_t			*to;

	if (e.len > 0 && (to = wb_reserve(w, e.len)) != NULL &&
	    pread(fd, to, e.len, e.offset) != (ssize_t)e.len)
		w->len -= e.len;
}

/* Keeps those bytes, and writes the buffer after them. */
static bool
write_after(int fd, struct extent kept, const struct wbuf *w)
{
	const struct extent next = { kept.offset, kept.len + (uint32_t)w->len };

	errno = EFBIG;
	if (!w->err && w->len <= CARRYOVER_MAX - kept.len &&
	    pwrite(fd, w->p, w->len, kept.offset + kept.len) ==
	    (ssize_t)w->len &&
	    pwrite(fd, &next, sizeof(next), 0) == sizeof(next))
		return true;
	log_warn("a restart of this daemon would undo a change, because it "
	    "cannot be saved in memory");
	return false;
}

void
carryover_replace(int fd, const struct wbuf *w)
{
	struct extent	old = read_extent(fd), next = { FIRST_OFFSET, 0 };

	if (fd == -1)
		return;
	if (w->len > old.offset - FIRST_OFFSET)
		next.offset = old.offset + old.len;
	if (write_after(fd, next, w) &&
	    ftruncate(fd, (off_t)(next.offset + w->len)) == -1)
		log_warn("cannot release the memory of earlier changes");
}

void
carryover_append(int fd, const struct wbuf *w)
{
	if (fd != -1)
		(void)write_after(fd, read_extent(fd), w);
}
