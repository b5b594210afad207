/*
 * Virtual addresses as the records of Consul's snapshots.  An address is stored
 * as its offset from 240.0.0.0, in the form of an IP address.
 */
#include <arpa/inet.h>
#include <string.h>

#include "catalogd/server/store/store_snapshot.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

#define VIRTUAL_NAME(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , ns, "Namespace", S_OPT, NULL)			\
	F(T, STR, , partition, "Partition", S_OPT, NULL)
SCHEMA_DECLARE(virtual_name, VIRTUAL_NAME)
SCHEMA_DEFINE(virtual_name, VIRTUAL_NAME)

/* Consul 1.11 and 1.12 read the name itself, and later ones ServiceName. */
#define VIRTUAL_OWNER(F, T)						\
	VIRTUAL_NAME(F, T)						\
	F(T, STRUCT, virtual_name, nested, "ServiceName", 0, NULL)	\
	F(T, STR, , peer, "Peer", 0, NULL)
SCHEMA_DECLARE(virtual_owner, VIRTUAL_OWNER)
SCHEMA_DEFINE(virtual_owner, VIRTUAL_OWNER)

#define VIRTUAL_RECORD(F, T)						\
	F(T, STRUCT, virtual_owner, owner, "Service", 0, NULL)		\
	F(T, BYTES, , ip, "IP", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(virtual_record, VIRTUAL_RECORD)
SCHEMA_DEFINE(virtual_record, VIRTUAL_RECORD)

/* This has either the last offset that was assigned, or one for reuse. */
#define VIRTUAL_FREE(F, T)						\
	F(T, BYTES, , ip, "IP", 0, NULL)				\
	F(T, BOOL, , is_counter, "IsCounter", 0, NULL)
SCHEMA_DECLARE(virtual_free, VIRTUAL_FREE)
SCHEMA_DEFINE(virtual_free, VIRTUAL_FREE)

/* ---- writing ---- */

/* Consul writes the IPv4-mapped form.  The result points to the buffer. */
static struct bytes
encode_offset(uint32_t offset, struct in6_addr *buffer)
{
	uint32_t offset_be = htonl(offset);

	*buffer = (struct in6_addr){ .s6_addr = { [10] = 0xff, [11] = 0xff } };
	memcpy(buffer->s6_addr + 12, &offset_be, sizeof(offset_be));
	return (struct bytes){ buffer->s6_addr, sizeof(*buffer), true };
}

void
virtual_dump(const struct store *s, struct wbuf *w)
{
	struct virtual_names	 names = s->virtuals.names;
	struct virtual_free	 counter = { .is_counter = true };
	struct virtual_row	*row;
	struct in6_addr		 ip;

	RB_FOREACH(row, virtual_names, &names) {
		const struct virtual_record record = {
			.owner.name = row->service,
			.owner.nested.name = row->service,
			.ip = encode_offset(row->offset, &ip),
			.create_index = row->create_index,
			.modify_index = row->modify_index,
			.unknown = row->unknown
		};

		wb_u8(w, REC_VIRTUAL);
		schema_encode(&virtual_record_schema, &record, w);
	}
	if (s->virtuals.counter == 0)
		return;
	counter.ip = encode_offset(s->virtuals.counter, &ip);
	wb_u8(w, REC_VIRTUAL_FREE);
	schema_encode(&virtual_free_schema, &counter, w);
}

/* ---- reading ---- */

/* Returns 0 if the bytes are no valid offset. */
static uint32_t
decode_offset(const struct bytes *ip)
{
	struct sockaddr_storage	address;
	uint32_t		offset;

	if (addr_from_bytes(ip->p, ip->n, 0, &address) == -1 ||
	    address.ss_family != AF_INET)
		return 0;
	offset = ntohl(((struct sockaddr_in *)&address)->sin_addr.s_addr);
	return offset <= VIRTUAL_OFFSET_MAX ? offset : 0;
}

static bool
is_default(const char *tenant)
{
	return strcmp(str_or(tenant, "default"), "default") == 0;
}

/* The address of a peer's service is left out, like its instances. */
static bool
restore_row(struct store *s, const struct virtual_record *record)
{
	const struct virtual_owner	*owner = &record->owner;
	const char			*service;
	uint32_t			 offset = decode_offset(&record->ip);
	struct virtual_row		*row;

	service = str_or(owner->nested.name, owner->name);
	if (offset == 0 || str_empty(service) ||
	    !is_default(str_or(owner->nested.ns, owner->ns)) ||
	    !is_default(str_or(owner->nested.partition, owner->partition)))
		return false;
	if (!str_empty(owner->peer) || (row = virtual_insert(s, service, offset,
	    record->create_index)) == NULL)
		return true;
	row->modify_index = record->modify_index;
	if (record->unknown.n > 0)
		bytes_set(&row->unknown, record->unknown.p, record->unknown.n);
	return true;
}

/* An address that Consul would reuse is left out, and so is never reused. */
static bool
restore_free(struct store *s, const struct virtual_free *record)
{
	uint32_t offset = decode_offset(&record->ip);

	if (offset != 0 && record->is_counter)
		s->virtuals.counter = offset;
	return offset != 0;
}

bool
virtual_restore(struct store *s, uint8_t type, struct rbuf *from)
{
	struct virtual_record	record;
	struct virtual_free	spare;
	struct rbuf		r = *from;
	bool			used = false;

	if (type == REC_VIRTUAL &&
	    schema_decode(&virtual_record_schema, &r, &record) == 0) {
		used = restore_row(s, &record);
		schema_clear(&virtual_record_schema, &record);
	} else if (type == REC_VIRTUAL_FREE &&
	    schema_decode(&virtual_free_schema, &r, &spare) == 0) {
		used = restore_free(s, &spare);
		schema_clear(&virtual_free_schema, &spare);
	}
	if (used)
		*from = r;
	return used;
}
