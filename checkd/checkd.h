/*
 * checkd as a whole: what its files share.
 */
#ifndef CHECKD_CHECKD_H
#define CHECKD_CHECKD_H

#include "common/privsep/child.h"
#include "checkd/checks.h"
#include "checkd/fetch.h"

struct checkd {
	struct child		*child;
	struct hosts		*hosts;
	struct conf_checkd	 conf;
	struct prober		 prober;
	struct checks		*checks;
	/* The same for the checks of external services. */
	struct prober		 external;
	struct checks		*external_checks;
	struct trust		*system;	/* until start */
	struct fetches		*fetches;
};

void checkd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *arg);
void checkd_link(struct child *, enum proc, struct ipc *, void *arg);
/* A result, to catalogd. */
void checkd_result(const struct msg_result *, void *arg);
checks_result_fn checkd_external_result;
fetch_fn checkd_fetched;

#endif
