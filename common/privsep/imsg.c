/*
 * What common/privsep/imsg.def says, as a table: names, and the check before dispatch.
 * Schemas are not in it, so that a process has those alone that it uses.
 */
#include "common/privsep/ipc.h"
#include "common/base/util.h"
#include "common/base/version.h"

#define B(p) PROC_BIT(PROC_##p)

struct imsg_rule {
	char		 name[14];
	uint16_t	 from, to;	/* PROC_BIT()s */
	uint32_t	 min, max;
	int		 fd;
};
_Static_assert(PROC_MAX <= 16, "the masks have a bit for each process");

static const struct imsg_rule rules[IMSG_MAX_] = {
#define IMSG(n, value, f, t, lo, hi, has, schema)			\
	[value] = { .name = #n, .from = (f), .to = (t), .min = (lo),	\
	    .max = (hi), .fd = (has) },
#include "common/privsep/imsg.def"
#undef IMSG
};

static const struct imsg_rule *
rule(enum imsg_type type)
{
	if ((unsigned)type >= IMSG_MAX_ || rules[type].to == 0)
		return NULL;
	return &rules[type];
}

const char *
imsg_name(enum imsg_type type)
{
	const struct imsg_rule	*r = rule(type);

	return r == NULL ? "?" : r->name;
}

enum imsg_verdict
imsg_check(enum imsg_type type, enum proc from, enum proc to, size_t len,
    int has_fd, const char **why)
{
	const struct imsg_rule	*r = rule(type);

	*why = NULL;
	if (r == NULL)
		*why = "unknown message type";
	else if ((unsigned)from >= PROC_MAX || (unsigned)to >= PROC_MAX ||
	    (proc_peers(from) & PROC_BIT(to)) == 0)
		*why = "no such link";
	else if ((r->from & PROC_BIT(from)) == 0)
		*why = "the sender may not send this message";
	else if ((r->to & PROC_BIT(to)) == 0)
		*why = "the receiver does not accept this message";
	else if ((has_fd != 0) != r->fd)
		*why = r->fd ? "descriptor missing" : "unexpected descriptor";
	if (*why != NULL)
		return IMSG_CHECK_FORBIDDEN;
	if (len > r->max) {
		*why = "body too long";
		return IMSG_CHECK_TOO_LONG;
	}
	if (len < r->min) {
		*why = "body too short";
		return IMSG_CHECK_TOO_SHORT;
	}
	return IMSG_CHECK_OK;
}

/*
 * The Makefile gives the hash of the files that say what travels between our own
 * processes.  (What the network calls has to be read by other versions anyway.)
 */
uint64_t
imsg_hash(void)
{
	return hash_bytes(DISCO_VERSION, sizeof(DISCO_VERSION), TABLES_HASH);
}
