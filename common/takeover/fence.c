/*
 * The file that keeps Consul from starting.  See fence.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/takeover/fence.h"

#define FENCE_MAX	4096

/*
 * Version 0.7 rejects the fields of a follower, and so cannot vote with Consul's
 * outdated log.
 */
#define FENCE(F, T)							\
	F(T, STR, , note, "Note", 0, NULL)				\
	F(T, STR, , successor, "Successor", 0, NULL)			\
	F(T, BOOL, , spent, "Spent", 0, NULL)				\
	F(T, BOOL, , following, "Following", S_OMIT, NULL)		\
	F(T, BOOL, , retired, "Retired", S_OMIT, NULL)
SCHEMA_DECLARE(fence, FENCE)
SCHEMA_DEFINE(fence, FENCE)

char *
fence_path(const char *data_dir)
{
	char	*path;

	xasprintf(&path, "%s/mdb", data_dir);
	return path;
}

char *
fence_text(const struct takeover_vote *vote)
{
	char		 taken[] = "disco has taken over from Consul, and this "
			    "file keeps Consul from starting on its outdated "
			    "log. Do not remove it, or writes can be lost. To "
			    "return to Consul, follow the migration guide.";
	char		 follows[] = "disco votes in Consul's place, and this "
			    "file keeps Consul from starting on its outdated "
			    "log. Do not remove it, or writes can be lost. To "
			    "put Consul back, start disco and stop it cleanly.";
	bool		 following = vote->follower && !vote->spent;
	struct fence	 f = {
		following && !vote->fenced ? follows : taken, vote->successor,
		vote->spent, following, following && vote->fenced
	};
	struct jw	*jw = jw_new(true);
	size_t		 len;
	char		*text;

	schema_json_encode(&fence_schema, &f, jw);
	text = xstrdup(jw_text(jw, &len));
	jw_free(jw);
	return text;
}

int
fence_read(const char *path, struct takeover_vote *vote, char *err,
    size_t errlen)
{
	const struct json	*at;
	struct json		*tree;
	struct fence		 f = { 0 };
	size_t			 len;
	char			*text = file_read(path, FENCE_MAX, &len);
	int			 rc = -1;

	if (text == NULL && errno == ENOENT)
		return 0;
	if (text == NULL) {
		(void)snprintf(err, errlen, "%s", strerror(errno));
		return -1;
	}
	if ((tree = json_parse(text, len, err, errlen)) != NULL) {
		rc = schema_json_decode(&fence_schema, tree, SJ_STRICT, &f, err,
		    errlen, &at);
		json_free(tree);
	}
	if (rc == 0) {
		vote->follower = f.following;
		vote->fenced = !f.following || f.retired;
		str_set(&vote->successor, f.successor);
		vote->spent = f.spent;
		schema_clear(&fence_schema, &f);
	}
	free(text);
	return rc;
}
