/*
 * Protocol buffers, as far as one field of the health protocol needs them.
 */
#include <string.h>

#include "checkd/health.h"
#include "common/schema/schema_protobuf.h"
#include "common/base/util.h"

#define SERVICE_MAX	1024
#define MESSAGE_MAX	1024

void
health_request(const char *service, struct wbuf *out)
{
	struct wbuf	 m;
	size_t		 n = strnlen(service, SERVICE_MAX);

	wb_init(&m, 0);
	if (n > 0) {
		wb_u8(&m, 1 << 3 | PB_BYTES);
		pb_put(&m, n);
		wb_bytes(&m, service, n);
	}
	wb_u8(out, 0);			/* not compressed */
	wb_u32(out, (uint32_t)m.len);
	wb_bytes(out, m.p, m.len);
	wb_free(&m);
}

int
health_answer(const uint8_t *p, size_t n, uint64_t *status)
{
	struct rbuf	 r;
	uint64_t	 tag, found = HEALTH_UNKNOWN;
	uint32_t	 len;

	rb_init(&r, p, n);
	/* Compression was not offered. */
	if (rb_u8(&r) != 0)
		return -1;
	len = rb_u32(&r);
	if (!rb_ok(&r) || len != r.n)
		return -1;
	while (rb_ok(&r) && r.n > 0) {
		tag = pb_get(&r);
		if (tag == (1 << 3 | PB_VARINT))
			found = pb_get(&r);
		else
			pb_skip(&r, tag);
	}
	if (!rb_done(&r))
		return -1;
	*status = found;
	return 0;
}

const char *
health_code(long code)
{
	static const char *const	 names[] = {
		"OK", "Canceled", "Unknown", "InvalidArgument",
		"DeadlineExceeded", "NotFound", "AlreadyExists",
		"PermissionDenied", "ResourceExhausted", "FailedPrecondition",
		"Aborted", "OutOfRange", "Unimplemented", "Internal",
		"Unavailable", "DataLoss", "Unauthenticated"
	};

	if (code < 0 || (size_t)code >= NELEM(names))
		return "Unknown";
	return names[code];
}

char *
health_message(const char *s, size_t n)
{
	char	*out;
	size_t	 i, k = 0;
	int	 c;

	if (n > MESSAGE_MAX)
		n = MESSAGE_MAX;
	out = xmalloc(n + 1);
	for (i = 0; i < n; i++) {
		c = (unsigned char)s[i];
		if (c == '%' && n - i > 2 && hex_value(s[i + 1]) != -1 &&
		    hex_value(s[i + 2]) != -1) {
			c = hex_value(s[i + 1]) << 4 | hex_value(s[i + 2]);
			i += 2;
		}
		out[k++] = c == '\0' ? '?' : (char)c;
	}
	out[k] = '\0';
	return out;
}
