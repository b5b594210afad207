/*
 * The precedence of service names and tags: see service_name.h.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "dnsd/service_name.h"

/* ---- the service ---- */

static int
length_without_dc(const struct question *q)
{
	return (int)strcspn(q->name, " ");
}

static enum presence
stop_at_hidden(const struct question *q, char **problem)
{
	if (problem != NULL)
		xasprintf(problem, "the name with dots could belong to a "
		    "service \"%.*s\", so the token of DNS needs service:read "
		    "on \"%.*s\"", length_without_dc(q), q->name,
		    length_without_dc(q), q->name);
	return SERVICE_HIDDEN;
}

static enum presence
stop_at_second(const struct question *first, const struct question *second,
    char **problem)
{
	if (problem != NULL)
		xasprintf(problem, "the name with dots is ambiguous between "
		    "the services \"%.*s\" and \"%.*s\"",
		    length_without_dc(first), first->name,
		    length_without_dc(second), second->name);
	return SERVICE_AMBIGUOUS;
}

/* Tries the names with dots, once the last label is known to be no service. */
static enum presence
choose_dotted(struct question *q, presence_fn *presence, void *arg,
    char **problem)
{
	struct question	next = *q;
	enum presence	found, result = SERVICE_ABSENT;
	size_t		n;

	for (n = 2; n <= SERVICE_LABELS_MAX && question_widen(&next); n++) {
		found = presence(&next, arg);
		if (found == SERVICE_ABSENT || result == SERVICE_PENDING)
			continue;
		if (found == SERVICE_UNKNOWN)
			return found;
		if (found == SERVICE_HIDDEN)
			return stop_at_hidden(&next, problem);
		if (found == SERVICE_PRESENT && result == SERVICE_PRESENT)
			return stop_at_second(q, &next, problem);
		if (found == SERVICE_PRESENT)
			*q = next;
		result = found;
	}
	return result;
}

enum presence
service_choose(struct question *q, presence_fn *presence, void *arg,
    char **problem)
{
	enum presence	found = presence(q, arg);

	if (found == SERVICE_PRESENT || q->tag_len == 0)
		return found;
	if (found == SERVICE_HIDDEN)
		return stop_at_hidden(q, problem);
	return found == SERVICE_ABSENT ?
	    choose_dotted(q, presence, arg, problem) : found;
}

struct target {
	const char	*name;
	presence_fn	*presence;
	void		*arg;
};

static enum presence
presence_with_target(const struct question *q, void *arg)
{
	const struct target	*t = arg;

	return strcasecmp(q->name, t->name) == 0 ? SERVICE_PRESENT :
	    t->presence(q, t->arg);
}

enum presence
service_reach(struct question *q, const char *name, presence_fn *presence,
    void *arg, char **problem)
{
	struct target	t = { name, presence, arg };

	return service_choose(q, presence_with_target, &t, problem);
}

/* ---- names that cannot be served ---- */

size_t
service_or_node_name(const struct dns_zone *z, enum question_kind kind,
    const char *name, uint8_t out[DNS_NAME_MAX])
{
	const char	*word = kind == Q_NODE ? "node" : "service";
	size_t		 n = dns_name_from_text(name, out), w = strlen(word);

	if (n < 2 || name[strlen(name) - 1] == '.' ||
	    n + w + z->domain_len > DNS_NAME_MAX)
		return 0;
	out[n - 1] = (uint8_t)w;
	memcpy(out + n, word, w + 1);
	memcpy(out + n + w, z->domain, z->domain_len);
	return n + w + z->domain_len;
}

static char *
service_problem(struct question *q, const char *name, presence_fn *presence,
    void *arg)
{
	char		*text = NULL;
	enum presence	 found = service_reach(q, name, presence, arg, &text);

	if (text != NULL || found == SERVICE_PENDING ||
	    found == SERVICE_UNKNOWN ||
	    (found == SERVICE_PRESENT && strcasecmp(q->name, name) == 0))
		return text;
	if (q->form != FORM_PLAIN)
		return xstrdup("its name has the form _SERVICE._TAG, which is "
		    "reserved for SRV queries");
	if (found == SERVICE_PRESENT)
		xasprintf(&text, "its name has a dot, and stands for the "
		    "service \"%s\" with the tag \"%s\"", q->name, q->tag);
	else
		xasprintf(&text, "its name has more than %d labels between "
		    "dots", SERVICE_LABELS_MAX);
	return text;
}

char *
name_problem(const struct dns_zone *z, enum question_kind kind,
    const char *name, presence_fn *presence, void *arg)
{
	struct question	q;
	uint8_t		wire[DNS_NAME_MAX];
	size_t		len = service_or_node_name(z, kind, name, wire);

	if (len == 0)
		return xstrdup("a DNS name can have 1 to 63 characters between "
		    "dots and 253 in all, which its name does not allow");
	question_read(&q, z, wire, len, DNS_T_A);
	if (q.kind != kind)
		return xstrdup("its name contains a space or a control "
		    "character");
	return kind == Q_NODE ? NULL : service_problem(&q, name, presence, arg);
}

/* ---- tags ---- */

/* Returns the length of the first tag in a text that has a dot at `dot`. */
static size_t
first_tag(const struct view *v, const char *text, size_t len, size_t dot)
{
	size_t	i, n, best = dot;

	for (i = 0; v != NULL && i < v->n && best < len; i++)
		if ((n = inst_longest_tag(&v->inst[i], text, len)) > best)
			best = n;
	return best;
}

void
tag_list_split(struct tag_list *l, const struct question *q,
    const struct view *v)
{
	const char	*text, *dot;
	size_t		 off, len;

	l->n = 0;
	for (off = 0; off < q->tag_len; off += len + 1) {
		text = q->tag + off;
		len = q->tag_len - off;
		/* The last tag gets all that is left. */
		if (l->n < SERVICE_TAGS_MAX - 1 &&
		    (dot = memchr(text, '.', len)) != NULL)
			len = first_tag(v, text, len, (size_t)(dot - text));
		l->tag[l->n].text = text;
		l->tag[l->n++].len = len;
	}
}
