/*
 * The differences between the configuration that runs and the one that the next
 * start would load, and the settings that another one overrides.  No text has
 * the value of a key, which could be a secret.
 */
#ifndef DISCOD_CONFIG_COMPARE_H
#define DISCOD_CONFIG_COMPARE_H

#include "discod/config/config.h"

enum config_change {
	CHANGE_RELOADS,		/* A reload applies it. */
	CHANGE_RESTARTS,	/* Only a restart applies it. */
	CHANGE_OF_HOST,		/* No setting has changed, but its result has. */
	CHANGE_EMPTIED,		/* The subject is a file that is now empty. */
	CHANGE_OF_ENTRY,	/* Nothing applies it.  The subject is its place. */
	CHANGE_OVERRIDDEN	/* The subject is the place of the setting. */
};

/* The subject is a key, unless the kind says otherwise. */
typedef void config_change_fn(enum config_change, const char *subject,
    const char *sentence, void *arg);

void config_compare(const struct config *running, const struct config *next,
    config_change_fn *, void *arg);

/* Adds each empty file from which the configuration still has a key. */
void config_list_emptied(const struct config *, struct strs *files);

#endif
