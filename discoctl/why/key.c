/*
 * Diagnosis of a key and its lock.
 */
#include <string.h>

#include "common/base/duration.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/msg.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/judge.h"

static void
judge_lock(const struct why_facts *f, struct why *w, const char *session)
{
	const char		*node = text_of(f->session, "Node");
	const char		*ttl = text_of(f->session, "TTL");
	const struct json	*m = why_row(f->members, "Name", node);
	char			 age[32];

	if (f->session == NULL)
		why_verdict(w, WHY_ANSWERED, "%s exists and is locked by "
		    "session %s, whose details cannot be read", f->asked,
		    session);
	else
		why_verdict(w, WHY_ANSWERED,
		    "%s exists and is locked by %s with session \"%s\" (%s)",
		    f->asked, node, text_of(f->session, "Name"), session);
	if (f->lock_age_s > 0 && f->lock_age_s < INT64_MAX / NS_PER_S)
		why_hint(w, "The lock has been held for at least %s.",
		    dur_format(f->lock_age_s * NS_PER_S, age, sizeof(age)));
	if (m != NULL && number_of(m, "Status") == MEMBER_FAILED)
		why_hint(w, "%s has failed. The lock is released when the "
		    "session ends.", node);
	else if (*ttl != '\0' && strcmp(ttl, "0s") != 0)
		why_hint(w, "The session has a TTL of %s, and ends if its "
		    "holder stops renewing it.", ttl);
	else if (f->session != NULL)
		why_hint(w, "The session has no TTL, so it outlives a holder "
		    "that has crashed.");
	why_hint(w, "To release all locks of the session, stop its holder and "
	    "send PUT /v1/session/destroy/%s%s%s", session,
	    f->name->datacenter != NULL ? "?dc=" : "",
	    str_or(f->name->datacenter, ""));
}

void
why_judge_key(const struct why_facts *f, struct why *w)
{
	const struct json	*row = first(f->main.json);
	const char		*session = text_of(row, "Session");

	if (why_judge_answer(f, w, "key"))
		return;
	if (row == NULL) {
		if (f->acls && f->may_read == PERMISSION_DENIED)
			why_judge_unknown(f, w, "key");
		else
			why_verdict(w, WHY_NOT_ANSWERED,
			    "%s: the key does not exist", f->asked);
		if (f->restorable)
			why_hint(w, "It was deleted, and its history has a "
			    "previous value. To restore that, run: discoctl "
			    "kv rollback %s",
			    shell_operands(f->name->name, NULL).text);
		return;
	}
	if (*session == '\0') {
		why_verdict(w, WHY_ANSWERED, number_of(row, "LockIndex") > 0 ?
		    "%s exists and is not locked" :
		    "%s exists and has never been locked", f->asked);
		return;
	}
	judge_lock(f, w, session);
}
