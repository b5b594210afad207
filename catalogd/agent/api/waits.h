/*
 * The index of the calls that wait in the agent, by deadline and by topic.
 *
 * agent_api_run() examines a wait only after it has been woken.  Whatever
 * changes the result of a wait's over() must therefore wake the wait's topic.
 */
#ifndef CATALOGD_AGENT_API_WAITS_H
#define CATALOGD_AGENT_API_WAITS_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <stdint.h>

struct agent_wait;

/* What can end a wait before its deadline. */
enum wait_topic : uint8_t {
	WAIT_NOTHING,
	WAIT_SERVICE,		/* a change of the service whose ID is the key */
	WAIT_EXPOSED,		/* the same, or a change of any port */
	WAIT_LEAF,		/* a certificate of the service that is the key */
	WAIT_EVENTS,		/* a new user event */
	WAIT_CHECK_RUNS,	/* a response of checkd */
	WAIT_VERDICT,		/* a response of dnsd */
	WAIT_CUT_OFF,		/* this server's loss of the leader */
	/* These two are brief and have many inputs, so every run wakes them. */
	WAIT_SYNC,		/* the servers' acceptance of a write */
	WAIT_TOKEN		/* the resolution of the caller's token */
};

/* A wait's place in the index.  Only waits.c changes it. */
struct wait_entry {
	RB_ENTRY(agent_wait)	 by_topic, by_due;
	TAILQ_ENTRY(agent_wait)	 queue;
	const char		*key;
	uint64_t		 number;	/* the order of arrival */
	uint64_t		 due_ms;
	enum wait_topic		 topic;
	bool			 asking;	/* WAIT_TOKEN replaces the topic */
	bool			 woken;		/* It is in the queue. */
};

struct waits {
	RB_HEAD(wait_topics, agent_wait)	by_topic;
	RB_HEAD(wait_deadlines, agent_wait)	by_due;
	TAILQ_HEAD(, agent_wait)		woken;
	uint64_t				arrivals;
};

void waits_init(struct waits *);
/* A new wait has its deadline, and the topic WAIT_NOTHING. */
void waits_add(struct agent_wait *);
void waits_remove(struct agent_wait *);

/* The key is borrowed until the wait ends.  It is "" if the topic has none. */
void wait_set_topic(struct agent_wait *, enum wait_topic, const char *key);
void wait_set_deadline(struct agent_wait *, uint64_t until);
/* Sets whether the wait is over, but its caller's token is unresolved. */
void wait_set_asking(struct agent_wait *, bool asking, uint64_t now);

/* Returns the topic's next wait, or NULL after the last.  Begin with NULL. */
struct agent_wait *waits_next(struct waits *, enum wait_topic,
    struct agent_wait *);
/* Wakes the topic's waits that have this key, or all of them for NULL. */
void waits_wake(struct waits *, enum wait_topic, const char *key);
void waits_wake_due(struct waits *, uint64_t now);
/* Returns the wait that was woken first, which is woken no more, or NULL. */
struct agent_wait *waits_take_woken(struct waits *);
/* Returns the wait that is due first, or NULL if there are no waits. */
struct agent_wait *waits_first_due(struct waits *);

#endif
