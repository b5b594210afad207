/*
 * Reports of conditions: completing, merging and sorting them.  See
 * condition.h.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/privsep/condition_table.h"

#define FIRST_WORD	"{}"
#define SECOND_WORD	"{2}"
#define HIDDEN		"HIDDEN"
#define NEEDS		"To see the details, use a token that may read all "
#define COMMAND		"discoctl "
#define COMMAND_CHARS	"abcdefghijklmnopqrstuvwxyz- "

static const char *const severity_names[SEVERITIES] = {
	[SEVERITY_CRITICAL] = "critical",
	[SEVERITY_WARNING] = "warning",
	[SEVERITY_NOTICE] = "notice"
};

/* Returns CONDITION_KINDS for a kind that only a later version has. */
static size_t
kind_of(const struct condition *c)
{
	size_t	kind;

	for (kind = 0; kind < CONDITION_KINDS; kind++)
		if (strcmp(condition_rows[kind].name, str_or(c->kind, "")) == 0)
			break;
	return kind;
}

/* Returns a copy that fits on one line.  The caller frees it. */
static char *
one_line(const char *text, size_t max)
{
	char	*copy = xstrndup(str_or(text, ""), max), *p;

	for (p = copy; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || *p == '\177')
			*p = ' ';
	return copy;
}

/* Returns true if at follows one of our commands and its flags. */
static bool
is_operand(const char *text, const char *at)
{
	for (; (text = strstr(text, COMMAND)) != NULL && text < at; text++)
		if (text + strspn(text, COMMAND_CHARS) == at)
			return at[-1] == ' ';
	return false;
}

static bool
skip(const char **at, const char *prefix)
{
	if (strncmp(*at, prefix, strlen(prefix)) != 0)
		return false;
	*at += strlen(prefix);
	return true;
}

char *
condition_text(const char *text, const char *first, const char *second)
{
	struct wbuf	w;

	wb_init(&w, 0);
	for (const char *at = text, *start = at; *at != '\0'; start = at)
		if (skip(&at, SECOND_WORD))
			wb_str(&w, shell_word(second).text);
		else if (!skip(&at, FIRST_WORD))
			wb_u8(&w, (uint8_t)*at++);
		else if (is_operand(text, start))
			wb_str(&w, shell_operands(first,
			    skip(&at, " " SECOND_WORD) ? str_or(second, "") :
			    NULL).text);
		else
			wb_str(&w, shell_word(first).text);
	return wb_detach_str(&w);
}

void
condition_report_add(struct condition_report *r, const struct condition *from,
    const char *node)
{
	const struct condition_row	*row;
	struct condition		*c;
	size_t				 kind = kind_of(from);

	if (kind == CONDITION_KINDS)
		return;
	row = &condition_rows[kind];
	c = VEC_ADD(&r->conditions);
	c->kind = xstrdup(row->name);
	c->severity = xstrdup(severity_names[row->severity]);
	c->node = xstrdup(node);
	c->subject = one_line(from->subject, CONDITION_SUBJECT_MAX);
	c->summary = condition_text(row->summary, c->subject, NULL);
	c->evidence = one_line(from->evidence, CONDITION_EVIDENCE_MAX);
	c->guess = condition_text(row->guess, c->subject, NULL);
	/* A command that was cut could mean something else. */
	if (str_empty(from->fix) || strlen(from->fix) > CONDITION_EVIDENCE_MAX)
		c->fix = condition_text(row->fix, c->subject, NULL);
	else
		c->fix = one_line(from->fix, CONDITION_EVIDENCE_MAX);
	c->page = xstrdup(row->page);
	c->since = from->since;
}

enum names { NAMES_NOTHING, NAMES_NODES, NAMES_ANYTHING };

/* Returns what the texts of a kind can name, besides this host. */
static enum names
names_of(size_t kind)
{
	switch (kind) {
	case CONDITION_DATA_DIR_LOST:
	case CONDITION_DISK_FULL:
	case CONDITION_DISK_NEARLY_FULL:
	case CONDITION_DISK_SLOW:
	case CONDITION_DISK_STALLED:
	case CONDITION_RAFT_UNWRITABLE:
	case CONDITION_RAFT_DAMAGED:
	case CONDITION_WRITES_LOST:
	case CONDITION_DAEMON_DOWN:
	case CONDITION_DAEMON_RESTARTED:
	case CONDITION_DAEMON_UNRESPONSIVE:
	case CONDITION_WORKER_STUCK:
	case CONDITION_ADDRESS_LOST:
	case CONDITION_CERTIFICATE_EXPIRED:
	case CONDITION_CERTIFICATE_EXPIRING:
	case CONDITION_TOKEN_INVALID:
	case CONDITION_TOKEN_EXPIRING:
	case CONDITION_PUBLIC_WITHOUT_SECURITY:
	case CONDITION_RESTART_NEEDED:
	case CONDITION_START_WOULD_DIFFER:
	case CONDITION_UNIT_DISABLED:
	case CONDITION_DNS_DENIES_ALL:
	case CONDITION_DNS_NOT_ALLOWED:
	case CONDITION_SAVE_FAILING:
	case CONDITION_LOG_FAILING:
	case CONDITION_LOG_DROPPED:
	case CONDITION_COLLECTOR_UNREACHABLE:
	case CONDITION_LIMIT_NEAR:
	case CONDITION_BACKUP_FAILED:
	case CONDITION_BACKUP_OLD:
	case CONDITION_DATA_IN_CONTAINER:
	case CONDITION_BOOTSTRAP_LEFT_ON:
		return NAMES_NOTHING;
	case CONDITION_NODE_IN_MAINTENANCE:
	case CONDITION_NODE_NOT_IN_DNS:
	case CONDITION_SERVER_NOT_CHECKED:
		return NAMES_NODES;
	default:
		/* These are the network and the servers in condition.def. */
		return kind >= CONDITION_NAME_CONFLICT &&
		    kind <= CONDITION_TWO_VOTERS ? NAMES_NODES : NAMES_ANYTHING;
	}
}

/* Before CONDITION_OUTPUT, the evidence of these names no node or service. */
static bool
is_about_watch(const struct condition *c)
{
	size_t	kind = kind_of(c);

	return kind >= CONDITION_WATCH_FAILING &&
	    kind <= CONDITION_HANDLER_SLOW;
}

void
condition_report_hide_output(struct condition_report *r)
{
	struct condition	*c;
	char			*output;

	for (size_t i = 0; i < r->conditions.n; i++) {
		c = &r->conditions.item[i];
		if (is_about_watch(c) && c->evidence != NULL &&
		    (output = strstr(c->evidence, CONDITION_OUTPUT)) != NULL)
			*output = '\0';
	}
}

void
condition_report_hide(struct condition_report *r, bool nodes, bool services)
{
	struct condition_report	 shown = { .conditions.set = true };
	struct condition	*c, bare;
	char			 subject[] = HIDDEN;
	char			 needs_nodes[] = NEEDS "nodes.";
	char			 needs_all[] = NEEDS "nodes and services.";
	char			 repeat[] = "Check again with such a token.";
	enum names		 names;

	for (size_t i = 0; i < r->conditions.n; i++) {
		c = &r->conditions.item[i];
		names = names_of(kind_of(c));
		if (names == NAMES_NOTHING ||
		    (nodes && (services || names == NAMES_NODES))) {
			*(struct condition *)VEC_ADD(&shown.conditions) = *c;
			continue;
		}
		bare = (struct condition){ .kind = c->kind, .since = c->since,
		    .subject = str_empty(c->subject) ? NULL : subject,
		    .evidence = names == NAMES_NODES ? needs_nodes :
		    needs_all };
		if (is_about_watch(c))
			bare.evidence = c->evidence;
		if (kind_of(c) != CONDITION_KINDS &&
		    strstr(condition_rows[kind_of(c)].fix, FIRST_WORD) != NULL)
			bare.fix = repeat;
		condition_report_add(&shown, &bare, str_or(c->node, ""));
		schema_clear(&condition_schema, c);
	}
	free(r->conditions.item);
	r->conditions = shown.conditions;
}

void
condition_report_skip(struct condition_report *r, const char *check,
    const char *fmt, ...)
{
	struct skipped_check	*s = VEC_ADD(&r->skipped);
	va_list			 ap;

	s->check = xstrdup(check);
	va_start(ap, fmt);
	xvasprintf(&s->reason, fmt, ap);
	va_end(ap);
}

/* Returns true if c concerns the whole cluster, and the report has it. */
static bool
is_repeated(const struct condition_report *r, const struct condition *c)
{
	size_t	i, kind = kind_of(c);

	if (kind == CONDITION_KINDS ||
	    condition_rows[kind].scope != SCOPE_OF_CLUSTER)
		return false;
	for (i = 0; i < r->conditions.n; i++)
		if (str_equal(r->conditions.item[i].kind, c->kind) &&
		    str_equal(r->conditions.item[i].subject, c->subject))
			return true;
	return false;
}

static bool
has_skipped(const struct condition_report *r, const struct skipped_check *s)
{
	size_t	i;

	for (i = 0; i < r->skipped.n; i++)
		if (schema_equal(&skipped_check_schema, &r->skipped.item[i], s))
			return true;
	return false;
}

void
condition_report_merge(struct condition_report *r,
    const struct condition_report *other)
{
	size_t	i;

	for (i = 0; i < other->conditions.n; i++)
		if (!is_repeated(r, &other->conditions.item[i]))
			schema_copy(&condition_schema, VEC_ADD(&r->conditions),
			    &other->conditions.item[i]);
	for (i = 0; i < other->skipped.n; i++)
		if (!has_skipped(r, &other->skipped.item[i]))
			schema_copy(&skipped_check_schema, VEC_ADD(&r->skipped),
			    &other->skipped.item[i]);
}

static bool
has_kind(const struct condition_report *r, size_t kind)
{
	for (size_t i = 0; i < r->conditions.n; i++)
		if (kind_of(&r->conditions.item[i]) == kind)
			return true;
	return false;
}

/* Replaces the advice about a firewall in leader-unreachable. */
static void
blame_lost_writes(struct condition *c)
{
	str_set(&c->guess, "A server does not follow a leader that lacks "
	    "acknowledged writes.");
	str_set(&c->fix, "The quorum is intact and needs no recovery. Correct "
	    "the finding about lost writes first, and then check again.");
	str_set(&c->page, condition_rows[CONDITION_WRITES_LOST].page);
}

void
condition_report_has_leader(struct condition_report *r)
{
	struct condition_report	 kept = { .conditions.set = true };
	struct condition	*c, local;
	char			 evidence[] = "It has known no leader for "
				    "several seconds, but a server has just "
				    "confirmed that there is one.";
	bool			 lost = has_kind(r, CONDITION_WRITES_LOST);

	/* If there is a second cluster, the leader could belong to it. */
	if (has_kind(r, CONDITION_SECOND_CLUSTER) ||
	    has_kind(r, CONDITION_RECOVERY_MISMATCH))
		return;
	for (size_t i = 0; i < r->conditions.n; i++) {
		c = &r->conditions.item[i];
		if (kind_of(c) == CONDITION_NO_LEADER) {
			local = (struct condition){ .subject = c->node,
			    .evidence = evidence, .since = c->since };
			local.kind = xstrdup(
			    condition_name(CONDITION_LEADER_UNREACHABLE));
			condition_report_add(&kept, &local, c->node);
			free(local.kind);
			if (lost)
				blame_lost_writes(kept.conditions.item +
				    kept.conditions.n - 1);
		} else if (kind_of(c) != CONDITION_SERVERS_SILENT &&
		    kind_of(c) != CONDITION_SERVERS_EMPTY) {
			*(struct condition *)VEC_ADD(&kept.conditions) = *c;
			continue;
		}
		schema_clear(&condition_schema, c);
	}
	free(r->conditions.item);
	r->conditions = kept.conditions;
}

/* Lower is worse: first by severity, and then by the order of the table. */
static size_t
rank_of(const struct condition *c)
{
	size_t	severity = 0;

	while (severity < SEVERITIES &&
	    !str_equal(severity_names[severity], c->severity))
		severity++;
	return severity * (CONDITION_KINDS + 1) + kind_of(c);
}

static int
worse_first(const void *x, const void *y)
{
	const struct condition	*a = x, *b = y;
	size_t			 rank_a = rank_of(a), rank_b = rank_of(b);
	int			 order;

	if (rank_a != rank_b)
		return rank_a < rank_b ? -1 : 1;
	order = strcmp(str_or(a->node, ""), str_or(b->node, ""));
	return order != 0 ? order :
	    strcmp(str_or(a->subject, ""), str_or(b->subject, ""));
}

void
condition_report_sort(struct condition_report *r)
{
	if (r->conditions.n > 1)
		qsort(r->conditions.item, r->conditions.n,
		    sizeof(*r->conditions.item), worse_first);
}
