/*
 * What a child may do: user, root directory, limits, system calls.  One file
 * per operating system implements it (sandbox_linux.c).
 *
 * Order: sandbox_no_ring() before the loop is made; sandbox_privs() and
 * sandbox_confine() before anything from outside is read and before there are
 * threads; sandbox_syscalls() when everything is set up.
 */
#ifndef COMMON_PRIVSEP_SANDBOX_H
#define COMMON_PRIVSEP_SANDBOX_H

#include <stdbool.h>
#include <stddef.h>

struct sandbox_role {
	const char		*name;
	const char *const	*syscalls;	/* besides the common; NULL-ended */
	bool			 files;		/* may open them, in its chroot */
	bool			 dials;		/* may connect by TCP */
	bool			 forks;		/* a copy of itself, no more */
	bool			 exec;		/* execd alone */
};

struct sandbox_privs {
	const char	*user;		/* NULL: stay who we are */
	const char	*chroot_dir;	/* NULL: none */
	unsigned	 max_files;	/* RLIMIT_NOFILE, 0: as it is */
	bool		 prompt;	/* runs briefly, and soon when woken */
	/*
	 * Starts programs, of which ping is marked to get CAP_NET_RAW.  It does
	 * not, but where the bounding set lacks it the kernel refuses to run it.
	 */
	bool		 ping;
	bool		 groups;	/* gets the user's other groups too */
	/* This becomes the saved group ID, unless it is 0.  An exec drops it. */
	unsigned	 saved_gid;
	bool		 optional;	/* after a failure does the rest */
	bool		 in_chroot;	/* result: chroot_dir is its root */
};

/*
 * A ring of io_uring does what no filter sees, and newer versions of libuv make
 * one with each loop.  Told that the kernel has none, they do without.
 */
void sandbox_no_ring(void);
/* No core file, and no ptrace: 0 or -1 with errno. */
int sandbox_keep_memory(void);
/* 0, or -1 with one line in err.  Also no_new_privs, no core, no ptrace. */
int sandbox_privs(struct sandbox_privs *, char *err, size_t errlen);
/*
 * With Landlock, as far as the kernel has it: no files but beneath dir, which is
 * where a role with files may work ("/" after chroot; NULL: nowhere), no TCP
 * for who does not dial, no signals to others.  Not for a role with exec, whose
 * programs would inherit it.  0, or -1 with one line in err.
 */
int sandbox_confine(const struct sandbox_role *, const char *dir, char *err,
    size_t errlen);
/* Returns true if sandbox_confine() has an effect on this role and kernel. */
bool sandbox_confines(const struct sandbox_role *);
/*
 * Unlisted calls end the process; openat, clone3 and what libraries probe get
 * an error instead.  A role with exec has the opposite, for its filter is
 * inherited by what it runs: all but a list of administrative calls.
 * 0, or -1 with one line in err.
 */
int sandbox_syscalls(const struct sandbox_role *, char *err, size_t errlen);

#endif
