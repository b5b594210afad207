/*
 * The token of a request (caller.h): pure.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/caller.h"
#include "common/base/util.h"
#include "common/model/owner.h"

#define SCHEME	"Bearer "
#define SPACES	" \t\r\n\v\f"

/* The first word behind "Bearer ", for the caller to free; NULL: none. */
static char *
bearer(const char *authorization)
{
	const char	*p;
	size_t		 n;

	if (authorization == NULL ||
	    strncasecmp(authorization, SCHEME, strlen(SCHEME)) != 0)
		return NULL;
	p = authorization + strlen(SCHEME);
	p += strspn(p, SPACES);
	n = strcspn(p, " ");
	while (n > 0 && strchr(SPACES, p[n - 1]) != NULL)
		n--;
	return n == 0 ? NULL : xstrndup(p, n);
}

void
asker_read(struct asker *a, const char *query, const char *header,
    const char *authorization)
{
	asker_clear(a);
	a->token = !str_empty(query) ? xstrdup(query) :
	    !str_empty(header) ? xstrdup(header) : bearer(authorization);
}

void
asker_copy(struct asker *to, const struct asker *from)
{
	to->token = xstrdup(from->token);
	to->admin = from->admin;
	to->other_host = from->other_host;
	to->vetted = from->vetted;
	to->user = xstrdup(from->user);
	to->received_ms = from->received_ms;
	to->abandoned = from->abandoned;
	memcpy(to->address, from->address, sizeof(to->address));
}

void
asker_clear(struct asker *a)
{
	if (a->token != NULL)
		explicit_bzero(a->token, strlen(a->token));
	free(a->token);
	free(a->user);
	a->token = a->user = NULL;
	a->admin = a->other_host = a->vetted = false;
}

bool
asker_same(const struct asker *a, const struct asker *b)
{
	return a->admin == b->admin && a->other_host == b->other_host &&
	    a->vetted == b->vetted &&
	    strcmp(str_or(a->token, ""), str_or(b->token, "")) == 0;
}

const char *
asker_member(const struct asker *a, char buf[ASKER_NAME_MAX])
{
	const char	*token = str_or(a->token, "");

	(void)snprintf(buf, ASKER_NAME_MAX, "%llx", (unsigned long long)
	    owner_hash_token(token, strlen(token), a->admin));
	return buf;
}

uint64_t
asker_hash(const struct asker *a, uint64_t question)
{
	const char	*token = str_or(a->token, "");

	return hash_bytes(token, strlen(token),
	    question + a->admin + (a->other_host ? 2 : 0));
}
