/*
 * Selects the diagnosis for each kind of name.  Pure: see diagnose.h.
 */
#include <string.h>

#include "discoctl/why/judge.h"

void
why_judge(const struct why_facts *f, struct why *w)
{
	memset(w, 0, sizeof(*w));
	switch (f->name->kind) {
	case WHY_NODE:
		why_judge_node(f, w);
		why_confirm_with_dns(f, w);
		break;
	case WHY_KEY:
		why_judge_key(f, w);
		break;
	case WHY_OUTSIDE:
		why_judge_outside(f, w);
		break;
	case WHY_DNS:
		why_judge_dns(f, w);
		break;
	case WHY_ANY:
	case WHY_SERVICE:
		why_judge_service(f, w);
		why_confirm_with_dns(f, w);
		break;
	}
}
