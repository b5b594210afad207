/*
 * The author in ACL entries, and the log lines that name it.  See audit.h.
 *
 * An entry is its type and a MessagePack map.  The author is the map's first
 * field.
 */
#include <string.h>

#include "catalogd/server/core/audit.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/log.h"
#include "common/base/progress.h"
#include "common/codec/msgpack.h"

#define AUTHOR_FIELD	"DiscoAuthor"

const char *
audit_author(const struct reply *r)
{
	if (r->author != NULL)
		return r->author;
	if (r->acl == NULL)
		return "a caller without a token";
	return str_or(acl_accessor(r->acl), acl_is_manager(r->acl) ?
	    "a local administrator" : "nobody");
}

void
audit_stamp(struct wbuf *entry, const char *author)
{
	struct wbuf stamped;
	struct rbuf r;

	if (entry->len == 0 || !store_is_acl_entry(entry->p[0]))
		return;
	rb_init(&r, entry->p, entry->len);
	wb_init(&stamped, 0);
	wb_u8(&stamped, rb_u8(&r));
	mp_map(&stamped, mp_get_map(&r) + 1);
	mp_str(&stamped, AUTHOR_FIELD);
	mp_str(&stamped, author);
	wb_bytes(&stamped, r.p, r.n);
	wb_free(entry);
	*entry = stamped;
}

/* Returns the author's bytes within the entry, or NULL if it has none. */
static const uint8_t *
find_author(const uint8_t *entry, size_t len, size_t *n)
{
	const uint8_t *p;
	struct rbuf r;

	rb_init(&r, entry + 1, len - 1);
	(void)mp_get_map(&r);
	p = mp_get_raw(&r, n);
	if (!rb_ok(&r) || *n != strlen(AUTHOR_FIELD) ||
	    memcmp(p, AUTHOR_FIELD, *n) != 0)
		return NULL;
	p = mp_get_raw(&r, n);
	return rb_ok(&r) ? p : NULL;
}

void
audit_applied(const struct server *srv, uint64_t index, const uint8_t *entry,
    size_t len, const struct changes *ch)
{
	const uint8_t *author;
	bool replayed;
	size_t n;

	/* A leader before 0.5 adds no author, and logs the change itself. */
	if (ch->acl.n == 0 || (author = find_author(entry, len, &n)) == NULL)
		return;
	replayed = srv->replica == NULL || !replica_current(srv->replica);
	for (size_t i = 0; i < ch->acl.n; i++) {
		progress();
		log_audit("acl: %s by %.*s (index %llu%s)", ch->acl.item[i],
		    (int)n, (const char *)author, (unsigned long long)index,
		    replayed ? ", replayed" : "");
	}
}
