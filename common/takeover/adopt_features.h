/*
 * The features that a move between Consul and disco cannot carry, and how to
 * find them in a snapshot.  A snapshot is complete whatever the agent and the
 * version of Consul, while lists of the API are filtered or missing.
 */
#ifndef COMMON_TAKEOVER_ADOPT_FEATURES_H
#define COMMON_TAKEOVER_ADOPT_FEATURES_H

#include <stddef.h>
#include <stdint.h>

#define ADOPT_FEATURES 33

struct adopt_feature {
	const char	*name;
	const char	*effect;	/* of the move */
	const char	*signs[9];	/* see adopt_features.c */
	const char	*advice;	/* whole lines, or NULL */
	/*
	 * NULL if disco lacks the feature.  Otherwise it is the first version
	 * of Consul that has it, or "" if none does.
	 */
	const char	*consul_since;
	/* Its name in accept_feature_loss, if disco lacks the feature. */
	const char	*kind;
};
extern const struct adopt_feature adopt_features[ADOPT_FEATURES];

/*
 * Counts the records of a snapshot's state that use each feature which the
 * target lacks.  The target is that version of Consul, or disco if it is NULL.
 * Returns 0, or -1 if the state is malformed.
 */
int adopt_count_features(const uint8_t *state, size_t len, const char *consul,
    size_t count[ADOPT_FEATURES]);
/*
 * Returns the oldest version of Consul that can restore a state, or NULL if
 * version 1.8 can.
 */
const char *adopt_oldest_restoring(const uint8_t *state, size_t len);

#endif
