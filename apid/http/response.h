/*
 * Responses as libmicrohttpd sends them, and the memory that they use.
 *
 * Handlers use reply.h instead.  This module queues a finished response, lets
 * several requests share one, and disconnects the slowest clients when unread
 * responses take too much memory.
 */
#ifndef APID_HTTP_RESPONSE_H
#define APID_HTTP_RESPONSE_H

#include <microhttpd.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/http/request.h"

struct loop_report;
struct shared;

/* After freeing a body of this many bytes, apid returns memory to the OS. */
#define RESPONSE_LARGE (1u << 20)

/* An immutable, reference-counted response: headers and body. */
struct response {
	struct apid		*apid;
	struct MHD_Response	*resp;		/* NULL in a source */
	uint8_t			*text;		/* the body */
	size_t			 len, cap;
	struct shared		*holder;	/* owns the text of a source */
	unsigned		 refs;		/* increment it to share */
	unsigned		 leaving;	/* of those, for make_room() */
	LIST_ENTRY(response)	 entry;		/* among the sources */
};

/* Returns the state for apid->responses, which the caller owns. */
struct responses *responses_new(void);
void responses_free(struct responses *);

/*
 * Returns true if the request's head, as far as it has arrived, is within the
 * limit.  That leaves room for the head of any response to a write.
 */
bool response_has_room(struct request *);
/* Sends a response without the library.  The caller closes the connection. */
void response_send_last(struct MHD_Connection *, unsigned status,
    const char *body);
/* Refuses a long head without the library, which may have no room for that. */
void response_send_long_head(struct MHD_Connection *, unsigned status);
/* The same for a request, with status 414 or 431.  Returns MHD_NO, to close. */
enum MHD_Result response_refuse_long_head(struct request *);
/* Returns true if the response gets http_config.response_headers. */
bool response_has_configured(const struct request *);
/* Passes the response of an answered request to the library. */
enum MHD_Result response_queue(struct request *);
/* Adds to give_bytes of a response with a source.  It can cut off others. */
void response_grown(struct request *, size_t bytes);
/* The library has sent the response or given up, so it is no longer unread. */
void response_given(struct request *);
/* Returns the bytes in shared responses and in large unread ones. */
size_t response_unread(const struct apid *);
/*
 * Returns the bytes that a caller's large reads wait for.  That is all of them,
 * or with ACLs none if the caller's token has only a small share.
 */
size_t response_unread_for(const struct apid *, const struct asker *);
/* Adds all unread bytes and their limit to the report. */
void response_report(const struct apid *, struct loop_report *);

/*
 * Moves the request's finished response into a struct response and returns it.
 * The request owns the only reference.  Returns NULL if memory is short.
 */
struct response *response_share(struct request *);
/*
 * Returns a reference to the data from which a streamed response is produced.
 * The data is copied, unless holder is a buffer that contains it. Requests with
 * equal data share it. It counts as unread. Store the result in the request's
 * `source`.
 */
struct response *response_source(struct apid *, struct shared *holder,
    const uint8_t *, size_t len);
/* Drops a reference.  NULL is allowed. */
void response_unref(struct apid *, struct response *);
/* Drops the cached response to writes, whose headers a reload may change. */
void response_forget_brief(struct apid *);

#endif
