/*
 * The features of Consul that disco cannot carry, and how to find them in a
 * snapshot.  A snapshot is complete whatever the agent and the version of
 * Consul, while lists of the API are filtered or missing.
 */
#ifndef DISCOCTL_CMD_ADOPT_FEATURES_H
#define DISCOCTL_CMD_ADOPT_FEATURES_H

#include <stddef.h>
#include <stdint.h>

#define ADOPT_FEATURES 13

struct adopt_feature {
	const char	*name;
	const char	*effect;	/* of a move to disco */
	const char	*signs[9];	/* see adopt_features.c */
	const char	*advice;	/* whole lines, or NULL */
};
extern const struct adopt_feature adopt_features[ADOPT_FEATURES];

/*
 * Counts for each feature the records of a snapshot's state that use it.
 * Returns 0, or -1 if the state is malformed.
 */
int adopt_count_features(const uint8_t *state, size_t len,
    size_t count[ADOPT_FEATURES]);

#endif
