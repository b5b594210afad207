/*
 * What a question asks for: its name taken apart below the domain.  Pure.
 */
#ifndef DNSD_QUESTION_H
#define DNSD_QUESTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/codec/dns_packet.h"

/* The names we answer for. */
struct dns_zone {
	uint8_t	domain[DNS_NAME_MAX];	/* wire form, as configured */
	size_t	domain_len;
	uint8_t	alt[DNS_NAME_MAX];
	size_t	alt_len;		/* 0: none */
	uint8_t	dc[DNS_LABEL_MAX + 1];	/* one label with its length */
};
/* 0, or -1: one of them is no name.  alt may be NULL or "". */
int dns_zone_set(struct dns_zone *, const char *domain, const char *alt,
    const char *dc);

enum question_kind {
	Q_FOREIGN,	/* not ours */
	Q_NOTHING,	/* below the domain, but no name we could have */
	Q_ABOVE,	/* it is there, for names below it ("service.consul") or
			   records of other types; if there is such a service
			   as name says, or without one */
	Q_SERVICE,	/* name, perhaps tag */
	Q_CONNECT,	/* name: the service whose proxies are wanted */
	Q_INGRESS,	/* name: the service whose gateways are wanted */
	Q_VIRTUAL,	/* name: the service whose virtual address is wanted */
	Q_NODE,		/* name */
	Q_QUERY,	/* name: a prepared query's, its id, or for a template */
	Q_ADDR,		/* addr; addr_len 0: a name without a record */
	Q_REVERSE	/* name is the address as text; "": only part of one */
};
enum service_form {
	FORM_PLAIN,	/* TAG.NAME; labels of the tag may belong to the name */
	FORM_SRV,	/* _NAME._TAG */
	FORM_SRV_DOTTED	/* read as FORM_PLAIN, but may be _NA.ME._TAG */
};
struct question {
	enum question_kind kind;
	bool	 apex;		/* Q_ABOVE: the domain itself */
	/* folded, labels with dots; of another datacenter a space and its
	 * label behind it, for no name that DNS asks for has a space */
	char	 name[DNS_NAME_MAX + 1];
	size_t	 name_len;
	bool	 other_dc;
	bool	 alt;		/* The name is under alt_domain. */
	enum service_form form;		/* Q_SERVICE and Q_QUERY */
	char	 tag[DNS_NAME_MAX + 1];		/* folded; "": any */
	size_t	 tag_len;
	/* Q_SERVICE: the label of a port, in the query's name; NULL: none */
	const uint8_t *port;
	/* Q_QUERY: the label _PROTOCOL after _NAME, likewise */
	const uint8_t *protocol;
	uint8_t	 addr[16];
	size_t	 addr_len;
	size_t	 part_off;	/* where "service.consul" and the like starts,
				   or the domain */
};
void question_read(struct question *, const struct dns_zone *,
    const uint8_t *qname, size_t len, uint16_t qtype);
/*
 * Changes a Q_SERVICE to the next service that its name can stand for: from
 * "c" with the tag "a.b" to "b.c" with the tag "a".  False: there is none.
 */
bool question_widen(struct question *);
/* Changes a Q_QUERY with a protocol from "NAME" to "_NAME._PROTOCOL". */
bool question_take_literally(struct question *);

#endif
