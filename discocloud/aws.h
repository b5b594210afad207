/*
 * What the files of provider=aws share.  The search owns all strings.
 */
#ifndef DISCOCLOUD_AWS_H
#define DISCOCLOUD_AWS_H

#include "discocloud/search.h"

struct aws {
	struct search	*s;
	const char	*region;
	const char	*form;		/* the form for the first page */
	const char	*id, *secret, *session;
	const char	*metadata_header;
	bool		 metadata_opened;
	const char	*profile;	/* the name of the selected profile */
	/* The source of the keys is a profile or a web identity. */
	bool		 shared_identity;
	/* These are the texts of the two files. */
	const char	*config, *credentials;
};

/* aws_settings.c */

/* Selects the profile, and reads the files.  A file that fails is skipped. */
void aws_read_files(struct aws *);
/* Returns the value of a key in a profile, or NULL if it has none. */
const char *aws_profile_value(struct aws *, const char *profile,
    const char *key);
/* Returns a request for the API of a service, such as "ec2". */
struct request aws_request(struct aws *, const char *what, enum endpoint,
    const char *service);
/* Makes a request for the metadata service.  Returns -1 if it is disabled. */
int aws_metadata_request(struct aws *, const char *what, const char *path,
    struct request *);

/* aws_access.c */

/* Sets id, secret and session.  Returns 0 or -1. */
int aws_find_credentials(struct aws *);
/* The same, but with the role of the container, or else of the instance. */
int aws_host_credentials(struct aws *);
/* Makes the request carry a signature with those credentials. */
void aws_sign(struct aws *, struct request *, const char *service);

#endif
