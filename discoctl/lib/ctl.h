/*
 * What the commands of discoctl share: options, requests to an agent, tables.
 */
#ifndef DISCOCTL_LIB_CTL_H
#define DISCOCTL_LIB_CTL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "common/codec/json.h"
#include "common/schema/schema.h"
#include "common/base/buf.h"

/* ---- options ---- */

/*
 * OPT_PAIRS is a list of "key=value", OPT_DUR nanoseconds.  OPT_TRUTH is a flag
 * (0 or 1; what it is before is kept) and OPT_DUR_TIME a duration, and what is
 * wrong with them is said as Consul says it of some.  OPT_SECRET is a text that
 * others shall not see in the list of processes: see hide().
 */
enum opt_kind {
	OPT_FLAG, OPT_STR, OPT_LIST, OPT_PAIRS, OPT_UINT, OPT_DUR, OPT_DUR_TIME,
	OPT_TRUTH, OPT_SECRET
};

struct opt {
	const char	*name;		/* without dashes; NULL ends a list */
	enum opt_kind	 kind;
	void		*value;		/* bool *, const char **, struct strs *,
					   uint64_t *, int64_t *, int * */
	const char	*arg;		/* "<address>", NULL for a flag */
	const char	*help;
	const char	*env;		/* default from there, or NULL */
};

/* Where and as whom to ask: options of every command that talks HTTP. */
struct target {
	const char	*addr;		/* host:port, http://..., unix:///path */
	const char	*token;
	const char	*token_file;
	const char	*datacenter;
	const char	*ns;
	int		 stale;		/* 0 or 1 */
	/* files, for HTTPS */
	const char	*ca_file, *ca_path, *client_cert, *client_key;
	const char	*server_name;
	/* Optional.  A request ends within a second once this returns true. */
	bool		(*abandoned)(void *arg);
	/* Optional, and not for files.  It returns a connected socket, or -1. */
	int		(*dial)(void *arg);
	void		*arg;
};

/* Which requests go to the agent's Unix socket: see socket.h. */
enum socket_use {
	SOCKET_UNKNOWN, SOCKET_UNUSED, SOCKET_FOR_AGENT, SOCKET_FOR_ALL
};

struct command;

/* One run of a command. */
struct ctl {
	const char		*prog;		/* "discoctl" or "consul" */
	const struct command	*cmd;
	struct target		 target;
	/* If set, options() passes the options to it, and ends the command. */
	void			(*complete)(struct ctl *, const struct opt *,
				    size_t);
	const char		*format;	/* of tables: NULL, pretty, json */
	const char		*lookalike;	/* see options_hint() */
	char			**after_dashes;	/* argv after "--", or NULL */
	struct strs		 hidden;	/* see hide() */
	bool			 hinted;	/* a hint was printed */
	bool			 warned;	/* see permission_warn() */
	enum socket_use		 socket_use;
	bool			 has_tickets;	/* see socket.h */
	bool			 port_used;	/* it has sent a response */
	char			 socket_addr[128];	/* replaces the port */
};

enum {
	CMD_HTTP = 1,		/* takes the options of a target */
	CMD_DC = 2,		/* takes -datacenter and -stale */
	CMD_TABLE = 4,		/* takes -format */
	CMD_NS = 8,		/* takes -namespace */
	CMD_EXEC = 16,		/* passes its options to another program */
	CMD_ONCE = 32,		/* only options that are lists can be repeated */
	CMD_OWN = 64		/* Consul lacks it; see socket.h */
};

/* The heading under which the help lists a command. */
enum command_task {
	TASK_DIAGNOSE, TASK_SERVICES, TASK_KEYS, TASK_SECURE, TASK_MESH,
	TASK_MIGRATE, TASK_AGENT, TASK_SERVERS, TASK_ACCESS, TASK_OTHER
};

/*
 * run() receives the words after the command's name and returns the exit
 * status.  It prints its own errors.
 */
struct command {
	const char	*name;		/* "catalog nodes" */
	enum command_task task;
	unsigned	 flags;
	const char	*synopsis;	/* after the name */
	const char	*summary;	/* for the list of commands */
	const char	*text;		/* for -h; wrapped when printed */
	const char	*examples;	/* command lines, each ending in \n */
	int		(*run)(struct ctl *, int argc, char **argv); /* or NULL */
};

/*
 * Parses options (one or two dashes, = or a space), those of the command and,
 * as its flags say, of a target.  They can come before, between and after the
 * arguments, up to "--".  Moves the arguments to the end of argv and returns
 * the index of the first, or -1 with *status set: help was asked for, or an
 * option is wrong (said on standard error).
 */
int options(struct ctl *, const struct opt *, int argc, char **argv,
    int *status);
/*
 * Variants for commands in which a word after the first argument can start with
 * a dash and still be an argument.  Scripts depend on that.
 *
 * options_first() stops at the first argument.  It is for commands that run
 * the remaining words as a program, or that succeed whatever those words are.
 * options_data() stops there unless more than max_args words remain.
 * options_names() stops there unless a remaining word is one of the options.
 */
int options_first(struct ctl *, const struct opt *, int argc, char **argv,
    int *status);
int options_data(struct ctl *, const struct opt *, int max_args, int argc,
    char **argv, int *status);
int options_names(struct ctl *, const struct opt *, int argc, char **argv,
    int *status);
/* After a failure, prints a hint if an argument looked like an option. */
void options_hint(struct ctl *);
/* The same for a command without arguments: false, with *status set. */
bool options_only(struct ctl *, const struct opt *, int argc, char **argv,
    int *status);
/*
 * Fills out, which has room for OPTIONS_MAX entries, with the command's own
 * options followed by those that its flags select.  Returns the count.
 */
#define OPTIONS_MAX 48
size_t all_options(struct ctl *, const struct opt *own, struct opt *out);
/* Prints the help of the current command, whose own options are given. */
void usage(const struct ctl *, const struct opt *, FILE *);
/* Describes the common options, which usage() only names. */
void usage_common(FILE *);
/* 0, 1, or -1: the words of Go's strconv.ParseBool. */
int truth_of_word(const char *);
/*
 * Overwrites an argument, so that ps(1) no longer shows it.  Returns a copy that
 * lives as long as the command runs.
 */
const char *hide(struct ctl *, char *arg);
/* 0 arguments are left, or the error is printed and false returned. */
bool no_args(int argc, int first);

/* ---- requests ---- */

/* Whether the agent or its servers have ACLs.  Consul 1.8 reports nothing. */
enum answer_acls { ACLS_UNKNOWN, ACLS_OFF, ACLS_ON };

struct answer {
	long		 status;
	char		*body;
	size_t		 len;
	struct json	*json;		/* of a 200 with a JSON body, else NULL */
	unsigned long long index;	/* X-Consul-Index, or 0 */
	char		*warning;	/* X-Disco-Warning, or NULL */
	char		*not_applied;	/* X-Disco-Not-Applied, or NULL */
	char		*version;	/* X-Disco-Version, or NULL */
	bool		 known_leader;	/* X-Consul-KnownLeader */
	bool		 from_agents;	/* X-Disco-Source: degraded mode */
	enum answer_acls acls;
};

/*
 * Sends METHOD path (path and query, values escaped by the caller) and reads
 * the whole answer.  On anything but a 200 it prints "Error WHAT: ..." as
 * Consul does and returns -1; then answer is empty.  A WHAT with a capital,
 * and "error", stand there as they are; "": the reason is all; NULL: nothing is
 * printed.  A line "Hint: ..." may follow the error: see hint.h.
 */
int request(struct ctl *, const char *method, const char *path,
    const char *body, const char *what, struct answer *);
/* The same with the target's query behind the path. */
int request_target(struct ctl *, const char *method, const char *path,
    const char *body, const char *what, struct answer *);
/* As request(), where every status is an answer, with its text in body: -1 is only an
 * agent that is not reached, or says nothing that can be read. */
int request_any(struct ctl *, const char *method, const char *path,
    const char *body, const char *what, struct answer *);
void answer_free(struct answer *);
/* Returns true if the request was refused, so that a retry would fail too. */
bool answer_is_refusal(const struct answer *);
/* Returns true if the URL names this host, for which no proxy is used. */
bool url_is_loopback(const char *url);
/* Did the user give a token or a token file? */
bool token_given(const struct target *);
/* Returns a file's first word, which the caller frees; NULL after an error. */
char *token_of_file(const char *path);
/* Prints a hint if the token file is empty, or the token is in quotes. */
void token_hint(struct ctl *);
/* A script that runs the program as "consul" gets no hints or warnings. */
bool advice_wanted(const struct ctl *);
/* Prints "Hint: ..." if advice is wanted, but only the first hint of a run. */
void print_hint(struct ctl *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* "Error WHAT: ", as request() has it, for a reason that follows. */
void say_what(const char *what);
/* The same with a body of any bytes.  1: 404, which is an answer like others
 * and nothing is said of it. */
int request_bytes(struct ctl *, const char *method, const char *path,
    const void *body, size_t len, const char *what, struct answer *);
/* The same with a file of that size as the body (NULL: none), and what a 200
 * brings into another one (NULL: into the answer). */
int request_files(struct ctl *, const char *method, const char *path,
    FILE *from, long long size, FILE *to, const char *what, struct answer *);
/* A value for a path or a query; the caller frees it. */
char *escape(const char *);
/* Adds "?key=value" or "&key=value" to a path; the value is escaped here. */
void add_param(char **path, const char *key, const char *value);
/* "/v1/kv/KEY?..." with the target's query and these parameters, which are
 * escaped; the caller frees it. */
char *key_path(const struct ctl *, const char *key, const char *params);
/* The value of an answer's entry, with a NUL behind it; the caller frees it.
 * *len is 0 when it is no base 64. */
char *key_value(const struct json *entry, size_t *len);
/*
 * Asked first by commands that go on for a while, as Consul's are: 0, or -1,
 * the agent is away, and that was said.
 */
int agent_there(struct ctl *);
/* "?ns=..&dc=..&stale" of the target as far as given, and the first alone for
 * who has no use for the rest; the caller frees them. */
char *query_of(const struct ctl *);
char *namespace_of(const struct ctl *);

/* Text of a member; "" when it is not there. */
const char *text_of(const struct json *, const char *key);
long long number_of(const struct json *, const char *key);
/* Returns the first element or member, or NULL.  The argument may be NULL. */
const struct json *first_of(const struct json *);

/* ---- input.c ---- */

/* What follows @, all of standard input for -, else the text itself; the
 * caller frees it.  NULL: said why not, behind WHAT ("Error!"). */
char *data_of(const char *arg, size_t *len, const char *what);
/* The same for text, which may have a byte order mark or be in UTF-16. */
char *text_of_argument(const char *arg, size_t *len, const char *what);
/* Like data_of(), but a JSON list of objects may exceed one request's size. */
char *list_of_argument(const char *arg, size_t *len, const char *what);
/*
 * Returns the limit in bytes for such a list and for a response: a quarter of
 * the physical memory, but at least 256 MiB.
 */
size_t data_max(void);

/* ---- terminal.c ---- */

/* From now on stdout and stderr show control characters, not send them. */
void terminal_guard(void);
/* Appends the text as it is shown; newlines and tabs stay.  Pure. */
void terminal_text(struct wbuf *, const void *, size_t);
/* Like terminal_text(), but also escapes newlines, so it stays one line. */
void terminal_line(struct wbuf *, const char *);
/* Is standard error a terminal on which a line can be redrawn? */
bool terminal_has_status(void);
/* Draws that line, or erases it if text is NULL.  See progress.h. */
void terminal_status(const char *text);
/* Bytes that the user asked for: files and pipes get them unchanged. */
void print_bytes(const void *, size_t);
/* A sequence of our own: a colour, say. */
void print_control(const char *);

/* ---- tables ---- */

/* Cells are copied; columns are a gap apart, nothing after the last. */
#define TABLE_GAP 2
struct table;
struct table *table_new(int gap);
/* One row: cells separated by '\t'. */
void table_row(struct table *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* By the first cell; a heading stays on top. */
void table_sort(struct table *, bool heading);
void table_print(struct table *, FILE *);
/* As -format says: JSON has the cells under their headings, those of the first
 * row, or where there is none these.  On a terminal states are in colour. */
void table_show(struct table *, const struct ctl *, const char *headings);
/* Returns true if -format=json was given. */
bool json_wanted(const struct ctl *);
/* Prints a response as indented JSON.  NULL prints "null". */
void print_json(const struct json *);
/* The same for a list, which is "[]" if it is NULL or null. */
void print_json_list(const struct json *);
/* The cell in the colour of the state that it names, or as it is. */
const char *colour_of(const char *cell, size_t len);
#define COLOUR_END "\033[0m"
bool colours_wanted(void);
void table_free(struct table *);
/* Sorts them: "a,b,c" for a cell; the caller frees it. */
char *sorted_text(struct strs *);

#endif
