/*
 * What the table of check kinds is asked.  See check_kind.h.
 */
#include <string.h>

#include "common/model/check_kind.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define NO	0xc2	/* false, as msgpack has it; true is one more */
#define EXPIRED	"TTL expired"

enum where { NOWHERE, CATALOGD, CHECKD, EXECD, DOCKD };

#define COLUMN_YES	true
#define COLUMN_NO	false
#define ROW(id, name, where, timeout, shareable, fast, ...)		\
	[CHECK_##id] = { #name, where, (timeout) * NS_PER_S,		\
	    COLUMN_##shareable, COLUMN_##fast },
static const struct {
	const char	*name;
	enum where	 where;
	int64_t		 timeout;
	bool		 shareable, fast;
} kinds[CHECK_KIND_MAX] = {
	[CHECK_NONE] = { .name = "", .where = NOWHERE },
	CHECK_KINDS(ROW)
};

/* What a definition says of one kind: columns of its row. */
struct said { bool given, tls; const char *target; };

static struct said
said_of(const struct check_def *d, enum check_kind kind)
{
	struct said	 none = { false, false, NULL };

	switch (kind) {
#define TEXT(field) !str_empty(d->field)
#define SAID(id, name, where, timeout, shareable, fast, given, target, tls) \
	case CHECK_##id: return (struct said){ given, tls, target };
	CHECK_KINDS(SAID)
	case CHECK_NONE:
	case CHECK_KIND_MAX:
		break;
	}
	return none;
}

bool
check_kind_probed(enum check_kind kind)
{
	return kinds[kind].where != NOWHERE && kinds[kind].where != CATALOGD;
}

bool
check_kind_fast(enum check_kind kind)
{
	return kind < CHECK_KIND_MAX && kinds[kind].fast;
}

bool
check_def_shareable(const struct check_def *d)
{
	for (enum check_kind k = CHECK_NONE; k < CHECK_KIND_MAX; k++)
		if (!kinds[k].shareable && said_of(d, k).given)
			return false;
	return check_def_kind(d) != CHECK_NONE;
}

const char *
check_def_target(const struct check_def *d, enum check_kind kind)
{
	struct said	 said = said_of(d, kind);

	return said.given ? said.target : NULL;
}

const char *
check_def_ignored_type(const struct check_def *d)
{
	const enum check_kind	runs = check_def_kind(d);

	for (enum check_kind k = CHECK_NONE; k < CHECK_KIND_MAX; k++)
		if (k != runs && check_kind_probed(k) && said_of(d, k).given &&
		    (k != CHECK_SCRIPT || runs != CHECK_DOCKER))
			return kinds[k].name;
	return NULL;
}

bool
check_def_timed(const struct check_def *d)
{
	enum check_kind	 k;

	for (k = CHECK_NONE; k < CHECK_KIND_MAX; k++)
		if (check_kind_probed(k) && said_of(d, k).given)
			return true;
	return false;
}

/*
 * A registration in the catalog may lack the interval of what it names, which
 * is then no check of that kind; only scripts count without one.
 */
enum check_kind
check_def_kind(const struct check_def *d)
{
	enum check_kind	 k;

	for (k = CHECK_NONE; k < CHECK_KIND_MAX; k++)
		if (said_of(d, k).given && (d->interval > 0 ||
		    kinds[k].where == CATALOGD || k == CHECK_SCRIPT))
			return k;
	return CHECK_NONE;
}

const char *
check_def_type(const struct check_def *d)
{
	/* Consul shows this one first, and runs http or tcp before it. */
	if (said_of(d, CHECK_GRPC).given && d->interval > 0)
		return kinds[CHECK_GRPC].name;
	return kinds[check_def_kind(d)].name;
}

static void
strsmap_copy(struct strsmap *dst, const struct strsmap *src)
{
	struct strs_pair	*p;
	size_t			 i;

	for (i = 0; i < src->n; i++) {
		p = VEC_ADD(dst);
		p->key = xstrdup(src->item[i].key);
		strs_copy(&p->val, &src->item[i].val);
	}
}

int
check_reason_len(const char *output)
{
	size_t	 n = strcspn(output, "\r\n");

	return n < CHECK_REASON_MAX ? (int)n : CHECK_REASON_MAX;
}

char *
check_ttl_output(const char *output, uint64_t agent_max, uint64_t check_max)
{
	size_t	 len = strlen(str_or(output, ""));
	size_t	 max = agent_max > 0 ? agent_max : CHECK_OUTPUT_MAX;
	char	*text;

	if (check_max > 0 && check_max < max)
		max = check_max;
	if (len <= max)
		return xstrdup(str_or(output, ""));
	xasprintf(&text, "%.*s ... (captured %zu of %zu bytes)", (int)max,
	    output, max, len);
	return text;
}

char *
check_expired_output(const char *last)
{
	char	*text;

	if (str_empty(last))
		return xstrdup(EXPIRED);
	/* A check that was registered again may already have this output. */
	if (strncmp(last, EXPIRED, strlen(EXPIRED)) == 0)
		return xstrdup(last);
	xasprintf(&text, EXPIRED " (last output before timeout follows): %s",
	    last);
	return text;
}

bool
check_def_follow_valid(const struct check_def *d)
{
	const struct bytes	*b = &d->follow_redirects;

	return b->n == 0 || (b->n == 1 && (*b->p == NO || *b->p == NO + 1));
}

void
check_def_msg(const struct check_def *d, const char *id, const char *status,
    uint64_t output_max, struct msg_check *m)
{
	enum check_kind	 kind = check_def_kind(d);
	struct said	 said = said_of(d, kind);

	memset(m, 0, sizeof(*m));
	str_set(&m->id, id);
	str_set(&m->status, status);
	m->kind = kind;
	str_set(&m->target, said.target);
	m->tls = said.tls;
	m->tls_skip_verify = d->tls_skip_verify;
	str_set(&m->tls_server_name, d->tls_server_name);
	str_set(&m->method, d->method);
	strsmap_copy(&m->header, &d->header);
	str_set(&m->body, d->body);
	m->follow_redirects = !d->disable_redirects &&
	    !(d->follow_redirects.n == 1 && *d->follow_redirects.p == NO);
	strs_copy(&m->args, &d->args);
	m->interval = d->interval;
	m->timeout = d->timeout > 0 ? d->timeout : kinds[kind].timeout;
	m->output_max = output_max > 0 ? output_max : CHECK_OUTPUT_MAX;
	if (d->output_max_size > 0 &&
	    (uint64_t)d->output_max_size < m->output_max)
		m->output_max = d->output_max_size;
	m->success_before_passing = d->success_before_passing;
	m->failures_before_warning = d->failures_before_warning;
	m->failures_before_critical = d->failures_before_critical;
}
