/*
 * The directories and environment variables of Consul's container image.
 * Outside disco's own image, these functions do nothing.
 */
#ifndef DISCOD_CONFIG_IMAGE_MODE_H
#define DISCOD_CONFIG_IMAGE_MODE_H

#include "discod/config/config_int.h"

/* Puts the configuration directory before the other paths. */
void image_paths(struct strs *paths, const char *cwd);

/* Adds CONSUL_LOCAL_CONFIG to the files that were read from these paths. */
void image_local_config(struct sources *, const struct strs *paths,
    struct problems *);

/* Applies the variables that stand for options.  Call it before the options. */
void image_options(struct values *, struct problems *);

/*
 * Supplies a data directory if none is configured, and reports a volume that
 * would go unused.  Call it after the files and options.
 */
void image_data_dir(struct values *, struct strs *warnings, struct problems *);

/* Warns if the image's default command gives a client that joins nothing. */
void image_check_default(const struct flags *, const struct values *,
    struct strs *warnings);

#endif
