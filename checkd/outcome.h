/*
 * From what a probe saw to a check's status and output, in the words that
 * Consul uses.  Pure.
 */
#ifndef CHECKD_OUTCOME_H
#define CHECKD_OUTCOME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/model/check_kind.h"
#include "common/types/msg.h"
#include "common/base/tailbuf.h"

#define OUTPUT_DEFAULT	4096
#define OUTPUT_MAX	CHECK_OUTPUT_LIMIT

extern const char	passing[], warning[], critical[];

/*
 * How many results in a row change a status: at success_before_passing good
 * ones, at failures_before_critical bad ones (0 and 1: at once), which warn
 * from failures_before_warning on (0: they do not).  The first result of all
 * counts at once, for nothing is known before it.
 */
struct threshold {
	uint64_t	 need_good, need_warn, need_bad;
	uint64_t	 good, bad;
	bool		 begun;
};
/* Starts from a status that is known, as when a check has moved here. */
void threshold_resume(struct threshold *, const char *status);
/* Counts a result: the status to be reported, or NULL. */
const char *threshold_count(struct threshold *, const char *status);

/* An HTTP answer: 2xx passes, 429 warns.  The text is the caller's. */
const char *http_status(long code);
/* The usual reason phrase, or "" if there is none.  HTTP/2 does not send it. */
const char *http_reason(long code);
char *http_output(const char *method, const char *url, const char *status,
    const struct tail *body);
/* A request that got no answer: Get "http://...": reason. */
char *http_failure(const char *method, const char *url, const char *reason);

/* The end of a script. */
const char *script_status(const struct msg_exited *);
char *script_output(const struct msg_exited *, int64_t timeout_ns);

/* Text out of bytes: a NUL would end it. */
char *output_text(const uint8_t *, size_t);
/* "connection refused", as Go has it: strerror() in lower case. */
const char *error_text(int error, char *buf, size_t len);

#endif
