/*
 * What a recursor said, made into the answer to a client's query: its id,
 * flags and spelling, its size.  Pure.
 */
#include <string.h>

#include "common/base/util.h"
#include "dnsd/resolve.h"

#define OPT_LEN 11

static size_t
client_limit(const struct dns_query *q, bool udp)
{
	size_t	limit = DNS_UDP_PLAIN;

	if (!udp)
		return DNS_TCP_MAX;
	if (q->edns && q->edns_size > limit)
		limit = q->edns_size;
	return limit > DNS_UDP_FAR ? DNS_UDP_FAR : limit;
}

/* The types whose data may have compressed names (RFC 3597, section 4). */
static const struct {
	uint16_t	type;
	uint8_t		offset, names;
} compressed[] = {
	{ DNS_T_NS, 0, 1 }, { DNS_T_MD, 0, 1 }, { DNS_T_MF, 0, 1 },
	{ DNS_T_CNAME, 0, 1 }, { DNS_T_SOA, 0, 2 }, { DNS_T_MB, 0, 1 },
	{ DNS_T_MG, 0, 1 }, { DNS_T_MR, 0, 1 }, { DNS_T_PTR, 0, 1 },
	{ DNS_T_MINFO, 0, 2 }, { DNS_T_MX, 2, 1 }
};

/* Copies a record's data and compresses its names again.  -1: it is invalid. */
static int
copy_data(struct dns_writer *w, const struct dns_walk *from,
    const struct dns_rr *rr)
{
	uint8_t	name[DNS_NAME_MAX];
	size_t	at = rr->data_off, end = at + rr->len, len, i, k;

	for (i = 0; i < NELEM(compressed); i++) {
		if (compressed[i].type != rr->type)
			continue;
		if (rr->len < compressed[i].offset)
			return -1;
		dw_bytes(w, rr->data, compressed[i].offset);
		at += compressed[i].offset;
		for (k = 0; k < compressed[i].names; k++) {
			at = dns_name_read(from->p, end, at, name, &len);
			if (at == 0)
				return -1;
			dw_name(w, name, len);
		}
	}
	dw_bytes(w, from->p + at, end - at);
	return 0;
}

static int
copy_record(struct dns_writer *w, const struct dns_walk *from,
    const struct dns_rr *rr)
{
	size_t	at;

	dw_name(w, rr->name, rr->name_len);
	dw_fixed(w, rr->type, rr->ttl, 0);
	at = w->len;
	if (copy_data(w, from, rr) == -1)
		return -1;
	if (!w->full) {
		dns_put16(w->p + at - 8, rr->class);
		dns_put16(w->p + at - 2, (uint16_t)(w->len - at));
	}
	return 0;
}

/*
 * An OPT record is for one hop.  DNSSEC records are for clients that set DO or
 * query their type (RFC 4035, section 3.2.1).
 */
static bool
is_for_client(const struct dns_query *q, const struct dns_rr *rr)
{
	if (rr->type == DNS_T_OPT)
		return false;
	if (q->dnssec_ok || (rr->section == 0 && rr->type == q->qtype))
		return true;
	return rr->type != DNS_T_RRSIG && rr->type != DNS_T_NSEC &&
	    rr->type != DNS_T_NSEC3 &&
	    (rr->type != DNS_T_DS || rr->section == 0);
}

/* Copies the records and counts them in the header.  -1: one is invalid. */
static int
copy_records(struct dns_writer *w, const struct dns_query *q, const uint8_t *p,
    size_t n)
{
	struct dns_walk	 from;
	struct dns_rr	 rr;
	uint8_t		*count;

	if (dns_walk_start(&from, p, n) == -1)
		return -1;
	while (dns_walk_next(&from, &rr)) {
		if (!is_for_client(q, &rr))
			continue;
		if (dns_name_equal(rr.name, rr.name_len, q->qname,
		    q->qname_len))
			memcpy(rr.name, q->qname, q->qname_len);
		if (copy_record(w, &from, &rr) == -1)
			return -1;
		count = w->p + 6 + 2 * (size_t)rr.section;
		dns_put16(count, (uint16_t)(dns_get16(count) + 1));
	}
	return from.bad ? -1 : 0;
}

static size_t
put_opt(uint8_t *out, size_t n, const struct dns_query *q)
{
	memset(out + n, 0, OPT_LEN);
	dns_put16(out + n + 1, DNS_T_OPT);
	dns_put16(out + n + 3, q->edns_size);
	dns_put16(out + n + 7, q->dnssec_ok ? DNS_DO : 0);
	dns_put16(out + 10, (uint16_t)(dns_get16(out + 10) + 1));
	return n + OPT_LEN;
}

size_t
forward_answer(const uint8_t *qp, size_t qlen, bool udp, bool proved,
    const uint8_t *p, size_t n, uint8_t *out)
{
	struct dns_query	q;
	struct dns_writer	w;
	uint8_t			name[DNS_NAME_MAX];
	size_t			name_len, end;
	uint16_t		flags;

	if (dns_query_parse(&q, qp, qlen) != DNS_PARSED ||
	    n < DNS_HEADER || n > DNS_TCP_MAX)
		return 0;
	/* the same question, or it is not our answer */
	end = dns_name_read(p, n, DNS_HEADER, name, &name_len);
	if (end == 0 || end != DNS_HEADER + q.qname_len || n - end < 4 ||
	    !dns_name_equal(name, name_len, q.qname, q.qname_len))
		return 0;
	dw_init(&w, out, client_limit(&q, udp) - (q.edns ? OPT_LEN : 0), true);
	dw_bytes(&w, qp, q.question_end);
	dw_remember(&w, DNS_HEADER);
	memset(out + 6, 0, 6);
	if (copy_records(&w, &q, p, n) == -1)
		return 0;
	flags = DNS_QR | DNS_RA | (q.flags & (DNS_RD | DNS_CD)) |
	    (dns_get16(p + 2) & (DNS_RCODE | DNS_TC));
	/* RFC 6840, 5.8: for those who understand it */
	if (proved && ((q.flags & DNS_AD) || q.dnssec_ok))
		flags |= DNS_AD;
	if (w.full) {
		w.len = q.question_end;
		memset(out + 6, 0, 6);
		flags |= DNS_TC;
	}
	dns_put16(out + 2, flags);
	return q.edns ? put_opt(out, w.len, &q) : w.len;
}
