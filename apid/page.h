/*
 * The web UI: the files of apid/page/, which are embedded in the program.
 */
#ifndef APID_PAGE_H
#define APID_PAGE_H

#include <stdbool.h>

#include "apid/http/request.h"

/* Replies to "/" and to paths below ui_content_path.  False: another path. */
bool page_reply(struct request *);

#endif
