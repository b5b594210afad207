/*
 * scale_clients: the load generator of bench/scale.  It simulates client agents
 * that call the servers with the RPC protocol, from the addresses 10.64.0.1 and
 * up, which must be local.  It starts as many processes as the descriptor limit
 * requires, and they share their counts in memory.
 *
 * It reads commands from standard input, and responds to each with the counts
 * as one line of JSON:
 *	connect		open the connections for calls; optional, but wait for
 *			its end before the next command
 *	register	register the nodes and instances, and create sessions
 *	watch		start the watches
 *	deploy RATE	make RATE changes a second: each instance in turn
 *			becomes critical, and then passing
 *	reset		set the counts to zero
 *	mark		count only later renewals as a recovery
 *	report		do nothing
 */
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <bsd/stdlib.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "bench/scale_agents.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define TICK_MS		5
#define SPARE_FDS	64

/* The parent changes the orders only while no worker is reading them. */
struct orders {
	bool		 connecting, registering, watching;
	unsigned	 rate;
	uint32_t	 rate_ms, mark_ms;	/* the times of the commands */
	uint64_t	 rate_step;		/* the step at rate_ms */
};

struct shared {
	struct orders	 orders;
	atomic_uint	 serial, acks;
	struct census	 census;
	struct counts	 counts;
	atomic_uint	 stamps[];
};

struct worker {
	const struct workload	*load;
	struct shared		*shared;
	struct agents		*agents;
	struct ev_timer		*timer;
	struct orders		 orders;
	unsigned		 serial;
	uint64_t		 step;
};

/* Returns how many changes are due by now. */
static uint64_t
steps_due(const struct orders *o, uint32_t now_ms)
{
	return o->rate_step + (uint64_t)(now_ms - o->rate_ms) * o->rate / 1000;
}

static void
on_tick(void *arg)
{
	struct worker	*w = arg;
	struct shared	*s = w->shared;
	unsigned	 instances = w->load->agents * w->load->instances;
	bool		 ordered = w->serial != s->serial;
	uint64_t	 due;

	if (ordered)
		w->orders = s->orders;
	if (w->orders.connecting)
		agents_connect_more(w->agents);
	if (w->orders.registering)
		agents_register_more(w->agents);
	if (w->orders.watching)
		agents_watch_more(w->agents);
	due = steps_due(&w->orders, workload_now_ms(w->load));
	for (; w->step < due; w->step++)
		agents_change(w->agents, w->step / 2 % instances, w->step % 2);
	if (ordered) {
		agents_count(w->agents, w->orders.mark_ms, &s->census);
		w->serial++;
		s->acks++;
	}
	ev_timer_set(w->timer, TICK_MS);
}

static void
run_worker(const struct workload *load, struct shared *s, unsigned first,
    unsigned n)
{
	struct ev	*ev = ev_new();
	struct worker	 w = { .load = load, .shared = s };

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1)
		fatal("prctl");
	w.agents = agents_new(ev, load, first, n, &s->counts, s->stamps);
	w.timer = ev_timer_new(ev, on_tick, &w);
	on_tick(&w);
	ev_run(ev);
	exit(0);
}

/* Returns the number of workers. */
static unsigned
start_workers(const struct workload *load, struct shared *s)
{
	struct rlimit	 limit;
	uint64_t	 each;
	unsigned	 first, left, n = 0;
	pid_t		 pid;

	if (getrlimit(RLIMIT_NOFILE, &limit) == -1)
		fatal("getrlimit");
	limit.rlim_cur = limit.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &limit) == -1 ||
	    limit.rlim_max < 2 * SPARE_FDS)
		fatalx("cannot raise the descriptor limit");
	each = (limit.rlim_max - SPARE_FDS) / (load->streams ? 2 : 1) *
	    load->share;
	for (first = 0; first < load->agents; first += left, n++) {
		left = load->agents - first;
		left = left < each ? left : each;
		if ((pid = fork()) == -1)
			fatal("fork");
		if (pid == 0)
			run_worker(load, s, first, left);
	}
	return n;
}

/* Returns the delay that this share of the n delays does not exceed. */
static unsigned
percentile(const struct outcomes *o, unsigned long n, unsigned percent)
{
	unsigned long	 sum = 0;
	unsigned	 ms;

	for (ms = 0; ms < DELAY_MAX_MS; ms++)
		if ((sum += o->delays[ms]) * 100 >= n * percent)
			break;
	return ms;
}

static void
print_outcomes(const char *name, const struct outcomes *o)
{
	unsigned long	 n = 0, late = 0;
	unsigned	 ms;

	for (ms = 0; ms <= DELAY_MAX_MS; ms++) {
		n += o->delays[ms];
		late += ms > HOLD_MS ? o->delays[ms] : 0;
	}
	printf("\"%s\":{\"ok\":%lu,\"refused\":%lu,\"failed\":%lu,\"lost\":%lu,"
	    "\"delays\":%lu,\"late\":%lu,\"p50\":%u,\"p99\":%u,\"max\":%u},",
	    name, atomic_load(&o->ok), atomic_load(&o->refused),
	    atomic_load(&o->failed), atomic_load(&o->lost), n, late,
	    percentile(o, n, 50), percentile(o, n, 99), percentile(o, n, 100));
}

static void
print_report(const struct shared *s)
{
	printf("{");
	print_outcomes("writes", &s->counts.tasks[TASK_WRITE]);
	print_outcomes("renewals", &s->counts.tasks[TASK_RENEWAL]);
	print_outcomes("watches", &s->counts.tasks[TASK_WATCH]);
	printf("\"resumed\":%lu,\"snapshots\":%lu,\"catch_up_bytes\":%lu,",
	    atomic_load(&s->counts.resumed), atomic_load(&s->counts.snapshots),
	    atomic_load(&s->counts.catch_up_bytes));
	printf("\"handshakes\":%lu,\"failed_dials\":%lu,\"connections\":%lu,"
	    "\"connected\":%lu,\"moved\":%lu,",
	    atomic_load(&s->counts.dials.handshakes),
	    atomic_load(&s->counts.dials.failures),
	    atomic_load(&s->census.connections),
	    atomic_load(&s->census.connected), atomic_load(&s->census.moved));
	printf("\"changes\":%lu,\"bytes\":%lu,\"expired\":%lu,"
	    "\"registered\":%lu,\"watching\":%lu,\"current\":%lu,"
	    "\"recovered\":%lu}\n", atomic_load(&s->counts.changes),
	    atomic_load(&s->counts.watch_bytes),
	    atomic_load(&s->counts.expired_sessions),
	    atomic_load(&s->census.registered),
	    atomic_load(&s->census.watching), atomic_load(&s->census.current),
	    atomic_load(&s->census.recovered));
	(void)fflush(stdout);
}

static unsigned
parse_number(const char *text, unsigned min, unsigned max)
{
	const char	*error;
	unsigned	 n = strtonum(text, min, max, &error);

	if (error != NULL)
		fatalx("%s is not a number from %u to %u", text, min, max);
	return n;
}

static void
run_command(struct shared *s, const char *line, uint32_t now_ms,
    unsigned nworkers)
{
	struct orders	*o = &s->orders;

	if (strcmp(line, "connect") == 0)
		o->connecting = true;
	else if (strcmp(line, "register") == 0)
		o->registering = true;
	else if (strcmp(line, "watch") == 0)
		o->watching = true;
	else if (strncmp(line, "deploy ", 7) == 0) {
		o->rate_step = steps_due(o, now_ms);
		o->rate_ms = now_ms;
		o->rate = parse_number(line + 7, 0, 100000);
	} else if (strcmp(line, "reset") == 0)
		memset(&s->counts, 0, sizeof(s->counts));
	else if (strcmp(line, "mark") == 0)
		o->mark_ms = now_ms;
	else if (strcmp(line, "report") != 0)
		fatalx("unknown command: %s", line);
	memset(&s->census, 0, sizeof(s->census));
	s->acks = 0;
	s->serial++;
	while (s->acks < nworkers) {
		if (waitpid(-1, NULL, WNOHANG) != 0)
			fatalx("a worker has exited");
		(void)usleep(TICK_MS * 1000);
	}
	print_report(s);
}

static void
parse_options(struct workload *load, int argc, char **argv)
{
	int	 ch;

	while ((ch = getopt(argc, argv, "ac:i:k:n:st:W:w:z:")) != -1)
		switch (ch) {
		case 'a':
			load->tokens = true;
			break;
		case 'c':
			load->share = parse_number(optarg, 1, 1000);
			break;
		case 'i':
			load->instances = parse_number(optarg, 1,
			    INSTANCES_MAX);
			break;
		case 'k':
			load->servers.tls = scale_tls_new(optarg);
			break;
		case 'n':
			load->agents = parse_number(optarg, 1, AGENTS_MAX);
			break;
		case 's':
			load->streams = true;
			break;
		case 't':
			load->ttl_s = parse_number(optarg, 0, 86400);
			break;
		case 'W':
			load->watchers = parse_number(optarg, 0, AGENTS_MAX);
			break;
		case 'w':
			load->watches = parse_number(optarg, 1, 100);
			break;
		case 'z':
			load->service_size = parse_number(optarg, 1, 999999);
			break;
		default:
			exit(1);
		}
	if (optind == argc || argc - optind > SERVERS_MAX)
		fatalx("usage: scale_clients [-as] [-c agents-per-connection] "
		    "[-i instances] [-k certificate-and-key] [-n agents] "
		    "[-t session-ttl] [-W watchers] [-w watches] "
		    "[-z service-size] server ...");
	for (; optind < argc; optind++)
		if (addr_parse(argv[optind], 8300,
		    &load->servers.addr[load->servers.n++]) == -1)
			fatalx("%s is not an IP address", argv[optind]);
}

int
main(int argc, char **argv)
{
	struct workload	 load = { .agents = 1000, .instances = 2,
	    .service_size = 20, .watchers = AGENTS_MAX, .watches = 10,
	    .share = 1, .ttl_s = 30, .start_ns = ev_hrtime() };
	struct shared	*s;
	char		 line[64];
	unsigned	 i, instances, nworkers;

	log_init("scale_clients");
	parse_options(&load, argc, argv);
	(void)signal(SIGPIPE, SIG_IGN);
	instances = load.agents * load.instances;
	s = mmap(NULL, sizeof(*s) +
	    (instances + load.service_size) * sizeof(s->stamps[0]),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (s == MAP_FAILED)
		fatal("mmap");
	for (i = 0; i < instances; i++)
		s->stamps[i] = 1;
	nworkers = start_workers(&load, s);
	while (fgets(line, sizeof(line), stdin) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		run_command(s, line, workload_now_ms(&load), nworkers);
	}
	return 0;
}
