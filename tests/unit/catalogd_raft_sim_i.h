/*
 * What the parts of the simulation know of each other: servers with their
 * disks (catalogd_raft_sim_node.c), the network and what happens to them
 * (catalogd_raft_sim.c), and tests that move them by hand.
 */
#ifndef TESTS_UNIT_CATALOGD_RAFT_SIM_I_H
#define TESTS_UNIT_CATALOGD_RAFT_SIM_I_H

#include "catalogd/server/raft/raft_core.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_raft_sim.h"

#define NODES_MAX 7
#define ENTRIES_MAX 200000
#define PACKETS_MAX 8192
#define READS_MAX 32
#define TERMS_MAX 20000
#define SKIP_MAX 64
#define ELECTION_MS 150
#define HEARTBEAT_MS 30
#define SETTLE_MS 60000
#define RAFT_CHANGE_TYPE 3

struct dentry {
	uint64_t term, commit;
	uint8_t	 type;
	uint8_t	*p;
	size_t	 len;
};

struct snap {
	uint64_t index, term, conf_index, hash;
	uint8_t	*conf;
	size_t	 conf_len;
};

/* Entries on their way to the disk. */
struct job {
	uint64_t at, first, epoch;
	struct dentry *e;
	size_t	 n;
	struct job *next;
};

struct packet {
	uint64_t at, seq;
	int	 from, to;
	uint64_t link;		/* of the connection it is on */
	bool	 arrived;	/* It waits for a stalled server. */
	uint8_t	*p;
	size_t	 n;
	struct snap *snap;	/* instead */
	uint64_t term;
};

/* A forwarded read on its way. */
struct sim_read {
	uint64_t at;		/* when it arrives; 0: unused */
	unsigned to;
	uint64_t floor;		/* It must see this index. */
	struct witness witness;
};

struct sim;
struct node {
	struct sim *sim;
	int	 i;
	bool	 up;
	bool	 started;	/* It has replayed its log. */
	uint64_t down_until;
	uint64_t paused_until;	/* It has no timers and hears no Raft. */
	struct rcore *c;
	/* on disk */
	uint64_t term, vote;
	struct dentry *log;
	size_t	 nlog, cap;
	uint64_t first;		/* index of log[0] */
	struct snap snap;
	/* in memory */
	struct job *jobs;
	uint64_t next_term, next_vote;
	uint64_t meta_at;	/* they are durable then; 0: none waits */
	uint64_t epoch, queued, disk_busy;
	uint64_t applied, hash, commit;
	struct snap *install;	/* being written until install_at */
	uint64_t install_at;
	uint64_t resume_at;	/* applying is paused until then; 0: not */
	uint64_t stalled_at, pulsed_at;
	uint64_t stalled_until;	/* 0: It applies no long entry. */
	bool	 pulsing;
	uint64_t confirm_number, confirm_floor;
	struct witness witness;	/* the last one that it sent */
	bool	 want_snapshot;
};

struct sim {
	struct sim_conf conf;
	struct sim_result *res;
	struct rng rng;
	uint64_t now, seq;
	struct node node[NODES_MAX];
	struct packet packet[PACKETS_MAX];
	size_t	 npackets;
	struct sim_read read[READS_MAX];
	struct rng read_rng;	/* Reads do not affect the rest of a run. */
	int	 side[NODES_MAX];
	uint64_t link[NODES_MAX][NODES_MAX];	/* raised when one breaks */
	uint64_t last[NODES_MAX][NODES_MAX];
	uint64_t *applied;	/* by index: the hash of that entry */
	uint64_t *chain;	/* by index: of all up to it */
	uint64_t top;		/* highest index applied anywhere */
	uint64_t acked;		/* highest acknowledged */
	uint64_t leader_of[TERMS_MAX];
	uint64_t proposals;
	bool	 quiet;		/* nobody proposes of himself */
	uint64_t mute_term;	/* entries of that term stay behind */
};

/* catalogd_raft_sim.c */
struct sim *sim_new(const struct sim_conf *, struct sim_result *);
void sim_end(struct sim *);
void sim_step(struct sim *);			/* a millisecond */
void sim_broken(struct sim *, const char *why);	/* the first one counts */
bool sim_chance(struct sim *, uint32_t one_in);
uint64_t sim_node_id(int i);
void sim_propose(struct node *);
void sim_confirm(struct node *);
/* NULL: lost, as soon as it is sent. */
struct packet *sim_packet_add(struct sim *, int from, int to);

/* catalogd_raft_sim_reads.c */
void sim_read_begin(struct node *sender, struct sim_read *);
/* Returns true if the receiver responds without asking the voters. */
bool sim_read_end(struct node *receiver, const struct sim_read *);
void sim_reads_run(struct sim *);		/* a millisecond */

/* catalogd_raft_sim_stalls.c */
void sim_stall(struct node *, uint64_t ms);
/* Stalls the server if the entry with that hash is a long one. */
void sim_stall_applied(struct node *, uint64_t hash);
void sim_stall_run(struct node *);		/* a millisecond */
/* These plant the bugs in a message. */
void sim_stall_sent(const struct node *, struct peer_msg *);
void sim_stall_received(const struct node *, struct peer_msg *);

/* catalogd_raft_sim_node.c */
void node_start(struct node *);
/* What was not synced is gone, or part of it. */
void node_crash(struct node *);
void node_clear(struct node *);
void node_snapshot(struct node *);
void node_install_begin(struct node *, const struct packet *);
void node_install_end(struct node *);
void node_disk_store(struct node *, uint64_t index, struct dentry *);
void node_disk_run(struct node *);		/* what is due */

#endif
