/*
 * An operation of the CA that may have to wait for HTTP responses.
 *
 * The operation is ordinary sequential code.  A step that needs a response
 * sends its request and returns false, and so does every caller.  When the
 * response arrives, the whole operation runs again, and the steps that are done
 * return their recorded results.  Anything that must not differ between the
 * runs, such as a new key, is recorded in the same way.
 */
#ifndef CATALOGD_SERVER_CA_TASK_H
#define CATALOGD_SERVER_CA_TASK_H

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stdint.h>

#include "catalogd/server/core/http_client.h"

struct ca_tables;
struct ev_timer;
struct reply;

/* A recorded result.  The task owns it. */
struct ca_step {
	SLIST_ENTRY(ca_step)	 entry;
	char			*name;
	char			*text;		/* a value, or the body */
	char			*error;		/* there was no response */
	unsigned		 status;
	struct json		*json;		/* the parsed body, or NULL */
	bool			 kept;		/* see ca_task_retry() */
};

LIST_HEAD(ca_waiters, ca_task);

struct ca_task {
	LIST_ENTRY(ca_task)	 waiter;
	bool			 listed;	/* in a struct ca_waiters */
	struct server		*srv;
	SLIST_HEAD(, ca_step)	 steps;
	char			*pending;	/* the next result's name */
	struct http_call	*call;		/* that will produce it */
	struct ev_timer		*timer;		/* runs the operation again */
	uint64_t		 roots_index, config_index;
	/* Why the last step returned false. */
	bool			 waits;
	char			 error[512];
};

/* The event loop calls run whenever the operation can continue. */
struct ca_task *ca_task_new(struct server *, void (*run)(void *), void *arg);
/* Returns the task of a call in write() or done().  The call owns it. */
struct ca_task *ca_task_of_call(struct reply *);
void ca_task_free(struct ca_task *);		/* NULL is fine */

/* Begins a run.  If the CA has changed, the operation starts over. */
void ca_task_begin(struct ca_task *, const struct ca_tables *);
/* Drops all results. */
void ca_task_reset(struct ca_task *);
/* Drops the results that are not marked as kept, after a failure. */
void ca_task_retry(struct ca_task *);
/* Makes the reply wait or fail, after a step has returned false. */
void ca_task_reply(const struct ca_task *, const char *prefix, struct reply *);

/* These return false. */
bool ca_task_fail(struct ca_task *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
bool ca_task_sleep(struct ca_task *, uint64_t ms);
bool ca_task_wait(struct ca_task *, struct ca_waiters *);
/* Lets the tasks in the list run again, and empties it. */
void ca_waiters_wake(struct ca_waiters *);

/* Returns the result of that name, or NULL. */
struct ca_step *ca_task_find(const struct ca_task *, const char *name);
/* Records a copy of the text. */
struct ca_step *ca_task_record(struct ca_task *, const char *name,
    const char *text);
/* Sends a request whose result will have that name.  The task then waits. */
void ca_task_send(struct ca_task *, const char *name, enum http_user,
    const struct msg_fetch *);

/* Returns a result that belongs to no task, for ca_step_free(). */
struct ca_step *ca_step_of_response(const struct msg_fetched *);
void ca_step_free(struct ca_step *);		/* NULL is fine */

#endif
