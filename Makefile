# disco: one Makefile for the whole tree.
#
#	make			build everything into build/
#	make quickstart		install what is missing, build, run one node, show it
#	make check		install what tests need, build, run the tests
#	make check-long		what takes half an hour more
#	make lint		warnings as errors (gcc, clang), includes, man pages
#	make fuzz		libFuzzer programs in build/fuzz (clang)
#	make install DESTDIR= PREFIX=/usr/local
#	make uninstall
#	make deb		packages for Debian; make repo: a source for apt
#	make image		a container image
#
# VARIANT=asan builds with ASan and UBSan into build/asan; VARIANT=fuzz with
# libFuzzer.  WERROR=1 makes warnings errors.  A test's or fuzzer's name starts
# with the folder it tests: tests/unit/gossipd_swim_test.c.

PREFIX	?= /usr/local
SBINDIR	?= $(PREFIX)/sbin
BINDIR	?= $(PREFIX)/bin
LIBEXECDIR ?= $(PREFIX)/libexec/disco
MANDIR	?= $(PREFIX)/share/man
SYSCONFDIR ?= /etc
# Below /usr/lib, for /lib may be a link, which an unpacked archive would replace.
UNITDIR	?= /usr/lib/systemd/system
SYSUSERSDIR ?= /usr/lib/sysusers.d
TMPFILESDIR ?= /usr/lib/tmpfiles.d
SYSCTLDIR ?= /usr/lib/sysctl.d
SHAREDIR ?= $(PREFIX)/share/disco

DAEMONS	 = gossipd rpcd catalogd checkd dnsd apid execd
PROGRAMS = discod $(DAEMONS) discoctl
# Of these there is a second form for clients, which lacks most of LIBS_NAME:
# NAME/plain.c has what is called of them (common/child.h).
PLAIN	 = checkd rpcd
FOLDERS	 = common $(PROGRAMS)

VARIANT	?=
BUILD	?= build$(if $(VARIANT),/$(VARIANT))

CC	?= cc
STRIP	?= -s
OPT_asan = -O1 -g1
OPT_clang = -O0
OPT	?= $(or $(OPT_$(VARIANT)),-O2 -g)
WARN	 = -Wall -Wextra -Wmissing-prototypes -Wstrict-prototypes -Wshadow \
	   -Werror=implicit-function-declaration -Wpointer-arith -Wwrite-strings -Wundef -Wformat=2 -Wvla
# Where a word has 32 bits, a file may be larger than it can tell all the same.
LARGE	:= $(if $(filter 4,$(shell echo __SIZEOF_LONG__ | $(CC) -E -P - 2>/dev/null)),-D_FILE_OFFSET_BITS=64)
CFLAGS_ALL = -std=gnu11 $(OPT) $(WARN) $(if $(WERROR),-Werror) -D_GNU_SOURCE $(LARGE) \
	   -fstack-protector-strong -fPIE -I. $(VARIANT_CFLAGS) $(CFLAGS)
LDFLAGS_ALL = -pie -Wl,-z,relro,-z,now -Wl,--as-needed $(VARIANT_CFLAGS) \
	   $(LDFLAGS)

ifeq ($(VARIANT),asan)
VARIANT_CFLAGS = -fsanitize=address,undefined -fno-sanitize-recover=all \
	   -fno-omit-frame-pointer -DDISCO_SANITIZED
else ifeq ($(VARIANT),fuzz)
CC	 = clang
VARIANT_CFLAGS = -fsanitize=fuzzer-no-link,address,undefined \
	   -fno-sanitize-recover=all -DDISCO_SANITIZED
else ifeq ($(VARIANT),clang)
CC	 = clang
else
# What nothing calls is not linked.
# Tables for unwinding at any instruction are a tenth of a program, and only
# debuggers want them, which have their own.
CFLAGS_ALL += -D_FORTIFY_SOURCE=2 -ffunction-sections -fdata-sections \
	   -fno-asynchronous-unwind-tables
LDFLAGS_ALL += -Wl,--gc-sections
# Tables have many pointers: packed, a program is a sixth smaller.  Loaders before
# glibc 2.36 do not know that, nor do linkers for other processors than x86.
PACKED	:= $(shell printf '\043include <features.h>\n\043ifdef __x86_64__\n__GLIBC_MINOR__\n\043endif\n' | \
	   $(CC) -E -P - 2>/dev/null | awk 'END { if ($$1 >= 36) print "-Wl,-z,pack-relative-relocs" }')
LDFLAGS_ALL += $(PACKED)
endif

# Consensus: the 0.22 archive, fetched into the build tree where the system's
# own is older (mk/libraft says why).
RAFTDIR	?= build/libraft
RAFT_CFLAGS = -isystem $(RAFTDIR)/include
RAFT_A	 = $(RAFTDIR)/lib/libraft.a

# Debian 13 has another name for it.
PKG_CONFIG ?= pkg-config
MSGPACK	:= $(or $(shell $(PKG_CONFIG) --libs-only-l msgpack-c 2>/dev/null),-lmsgpackc)

LIBS_common   = -lbsd -luv -lyajl $(MSGPACK) -lpcre2-8 -lseccomp -lresolv -lm -lcrypto
LIBS_discod   = -lssl -lcrypto -lm
LIBS_gossipd  = -lnettle -lm
LIBS_rpcd     = -ltls -lssl -lcrypto
LIBS_catalogd = $(RAFT_A) -lmd -lcrypto -lz -lm -luv
LIBS_checkd   = -lcurl -lssl -lcrypto
LIBS_dnsd     = -lunbound
LIBS_apid     = -lmicrohttpd -lgnutls -lm -lz
LIBS_execd    =
LIBS_discoctl = -lcurl -lcrypto -lz
LIBS_check    = -lcheck -lsubunit -lrt -lm -lpthread

# A folder's sources; NAME/NAME.c is main and stays out of the archive, as does
# NAME/plain.c.
src	 = $(sort $(filter-out $(1)/$(1).c $(1)/plain.c,$(wildcard $(1)/*.c $(1)/*/*.c)))
objs	 = $(patsubst %.c,$(BUILD)/%.o,$(call src,$(1)))
folder	 = $(firstword $(subst _, ,$(notdir $(1))))
libs	 = $(BUILD)/lib$(1).a $(BUILD)/libcommon.a

UNIT	 = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/unit/*_test.c))
FUZZ	 = $(patsubst %.c,$(BUILD)/%,$(wildcard tests/fuzz/*_fuzz.c))
SIM	 = $(BUILD)/tests/sim/sim
SIM_OBJS = $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/sim/*.c))

.PHONY: all quickstart check check-unit check-fuzz check-sim check-golden check-net \
	check-interop check-fault check-long lint fuzz tests-built objects install uninstall install-consul deb repo image clean deps-build deps-unit deps-test users
all: $(PROGRAMS:%=$(BUILD)/bin/%) $(PLAIN:%=$(BUILD)/bin/plain/%)

$(BUILD)/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS_ALL) $(CFLAGS_$(firstword $(subst /, ,$<))) -MMD -MP -c -o $@ $<
CFLAGS_catalogd = $(RAFT_CFLAGS)
# Whatever waits for others, or runs seldom, is small rather than fast.
SMALL	 = $(if $(VARIANT),,-Os)
CFLAGS_discoctl = $(SMALL)
CFLAGS_discod = $(SMALL)
CFLAGS_checkd = $(SMALL)
CFLAGS_execd = $(SMALL)
seldom	 = $(patsubst %.c,$(BUILD)/%.o,$(wildcard $(1)))
$(call seldom,apid/ep_*.c $(patsubst %,apid/%.c,browser gauges go_types https metrics options telemetry)): CFLAGS_apid = $(SMALL)
$(call seldom,common/child.c common/definition*.c common/hcl*.c common/regex_syntax.c \
	common/sandbox*.c $(patsubst %,common/%.c,acl_rules acl_scan acl_translate \
	alone archive_* file hosts pem bolt call crt errand filter_parse json jwt* log memory peers proc protobuf proxy_judge reach \
	stream_life ticket tls watch)): CFLAGS_common = $(SMALL)
$(call seldom,catalogd/agent/*.c catalogd/ca/*.c catalogd/catalogd*.c $(patsubst %,catalogd/server/%.c,consul_* datacenters origin* \
	server_acl* server_ca server_ca_* exchange gossip* grant server_leader server_membership \
	server_snapshot server_ticket server_history server_told server_quiet server_recover \
	server_session server_status server server_auto_config server_backup server_failover \
	server_boot server_coordinate server_save server_usage snap_files state_check) \
	$(patsubst %,catalogd/views/%.c,health overlay said views views_alone) \
	$(patsubst %,catalogd/acl/%.c,rights_ask rights_make tokens) \
	$(patsubst %,catalogd/raft/%.c,raft_disk_fork raft_disk_load raft_recover raft_snapshot raft_start) \
	$(patsubst %,catalogd/store/%.c,store_acl* store_history store_keep \
	store_prepared store_restore store_session store_txn template)): CFLAGS_catalogd = $(RAFT_CFLAGS) $(SMALL)
$(call seldom,$(patsubst %,gossipd/%.c,consul gossipd_calls gossipd_clash \
	gossipd_files gossipd_join gossipd_retry ident lines node_ids notes pool pool_ops serf \
	serf_* snapshot swim_state swim_suspect tags)): CFLAGS_gossipd = $(SMALL)
$(call seldom,$(patsubst %,rpcd/%.c,auto_config cert enroll hand known pool rebalance roots rpcd servers ticket)): CFLAGS_rpcd = $(SMALL)
$(call seldom,$(patsubst %,dnsd/%.c,dnsd dnsd_imsg keep lookup xfr* zone*)): CFLAGS_dnsd = $(SMALL)
# Coordinates are serf's to the digit, also where a processor could round once less.
$(BUILD)/gossipd/coordinate.o: CFLAGS_gossipd = -ffp-contract=off
# The page is compressed in apid.  The assembler looks for it in $(BUILD).
$(BUILD)/apid/page/%.gz: apid/page/%
	@mkdir -p $(@D)
	gzip -9nc $< >$@
$(BUILD)/apid/page.o: $(patsubst %,$(BUILD)/%.gz,$(wildcard apid/page/*))
$(BUILD)/apid/page.o: CFLAGS_apid = -Wa,-I$(BUILD)

# Their hash is in SETUP, so that processes of different tables do not talk to each other.
TABLES	 = common/imsg.def common/method.def common/proc.h $(sort $(wildcard common/schema/*.h))
$(BUILD)/common/imsg.o: $(TABLES)
$(BUILD)/common/imsg.o: CFLAGS_common = -DTABLES_HASH=0x$(shell cat $(TABLES) | sha256sum | cut -c 1-16)u

define folder_rules
$(BUILD)/lib$(1).a: $(call objs,$(1))
	@rm -f $$@
	$$(AR) rcs $$@ $$^
endef
$(foreach f,$(FOLDERS),$(eval $(call folder_rules,$(f))))

# discod opens these itself, if at all (discod/openssl.c).  Where what nothing calls
# is linked too, it needs more of them than it opens.
OPENED_discod = $(if $(VARIANT),,-lssl -lcrypto)

# Programs are in $(BUILD)/bin, for their objects' folders have their names.
define program_rules
$(BUILD)/bin/$(1): $(BUILD)/$(1)/$(1).o $(call libs,$(1)) $(if $(filter catalogd,$(1)),$(RAFT_A))
	@mkdir -p $$(@D)
	$$(CC) $$(LDFLAGS_ALL) -o $$@ $(BUILD)/$(1)/$(1).o $(call libs,$(1)) $(filter-out $(OPENED_$(1)),$(LIBS_$(1)) $(LIBS_common))
endef
$(foreach p,$(PROGRAMS),$(eval $(call program_rules,$(p))))

# What plain.c defines comes first, so the archives' own is not looked for.
define plain_rules
$(BUILD)/bin/plain/$(1): $(BUILD)/$(1)/$(1).o $(BUILD)/$(1)/plain.o $(call libs,$(1))
	@mkdir -p $$(@D)
	$$(CC) $$(LDFLAGS_ALL) -o $$@ $$^ $(LIBS_common)
endef
$(foreach p,$(PLAIN),$(eval $(call plain_rules,$(p))))

# What tests of a folder share is in tests/unit/FOLDER_*.c that are no tests.
helpers	 = $(sort $(patsubst %.c,$(BUILD)/%.o,tests/unit/common_unit.c \
	   $(filter-out %_test.c,$(wildcard tests/unit/$(1)_*.c))))
define test_rules
$(1): $(1).o $(call helpers,$(call folder,$(1))) $(call libs,$(call folder,$(1))) $(if $(filter catalogd,$(call folder,$(1))),$(RAFT_A))
	$$(CC) $$(LDFLAGS_ALL) -o $$@ $$(filter %.o,$$^) $(call libs,$(call folder,$(1))) $(LIBS_$(call folder,$(1))) $(LIBS_common) $(LIBS_check)
endef
$(foreach t,$(UNIT),$(eval $(call test_rules,$(t))))
$(BUILD)/tests/unit/catalogd%.o $(BUILD)/tests/fuzz/catalogd%.o: CFLAGS_tests = $(RAFT_CFLAGS)

# A fuzz target replays its corpus, or under VARIANT=fuzz is a fuzzer.
ifeq ($(VARIANT),fuzz)
FUZZ_MAIN = -fsanitize=fuzzer
else
FUZZ_MAIN = $(BUILD)/tests/fuzz/replay.o
endif
define fuzz_rules
$(1): $(1).o $(filter %.o,$(FUZZ_MAIN)) $(call libs,$(call folder,$(1))) $(if $(filter catalogd,$(call folder,$(1))),$(RAFT_A))
	$$(CC) $$(LDFLAGS_ALL) -o $$@ $$< $(FUZZ_MAIN) $(call libs,$(call folder,$(1))) $(LIBS_$(call folder,$(1))) $(LIBS_common)
endef
$(foreach t,$(FUZZ),$(eval $(call fuzz_rules,$(t))))
$(SIM): $(SIM_OBJS) $(call libs,gossipd)
	$(CC) $(LDFLAGS_ALL) -o $@ $(SIM_OBJS) $(call libs,gossipd) $(LIBS_gossipd) $(LIBS_common)
# common/acl.c, for tests/interop/acl-rules to ask it what it asks Consul.
JUDGE	 = $(BUILD)/tests/interop/acl_judge
$(JUDGE): $(JUDGE).o $(BUILD)/libcommon.a
	$(CC) $(LDFLAGS_ALL) -o $@ $^ $(LIBS_common)
# What bench/gossip runs besides the suite, and tests/net/thousands the first of them.
BENCH	 = $(BUILD)/bench/gossip_peers $(BUILD)/bench/gossip_input
$(BUILD)/bench/gossip_peers: $(patsubst %.c,$(BUILD)/%.o,$(wildcard bench/peers_*.c))
$(BENCH): %: %.o $(call libs,gossipd)
	$(CC) $(LDFLAGS_ALL) -o $@ $(filter %.o,$^) $(call libs,gossipd) $(LIBS_gossipd) $(LIBS_common)
tests-built: $(UNIT) $(FUZZ) $(SIM) $(JUDGE) $(BENCH)
# All that these are made of, for the warnings.
objects: $(patsubst %.c,$(BUILD)/%.o,$(wildcard $(FOLDERS:%=%/*.c) $(FOLDERS:%=%/*/*.c) \
	   tests/unit/*.c tests/fuzz/*.c tests/sim/*.c tests/interop/*.c))

fuzz:
	$(MAKE) VARIANT=fuzz $(FUZZ:$(BUILD)/%=build/fuzz/%)

$(RAFT_A):
	PKG_CONFIG=$(PKG_CONFIG) mk/libraft $(RAFTDIR)
ifneq ($(filter-out clean,$(or $(MAKECMDGOALS),all)),)
$(call objs,catalogd) $(BUILD)/catalogd/catalogd.o \
	$(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/unit/catalogd*.c tests/fuzz/catalogd*.c)): | $(RAFT_A)
endif

-include $(wildcard $(BUILD)/*/*.d $(BUILD)/*/*/*.d)

# ---- tests ----

DEPS	?= mk/deps
deps-build:
	@$(DEPS) build
deps-unit: deps-build
	@$(DEPS) unit
deps-test: deps-unit
	@$(DEPS) test
$(UNIT:=.o) $(BUILD)/tests/unit/common_unit.o: | deps-unit

JOBS	?= $(shell nproc)
# Clusters wait more than they work: the others run beside them, and each says
# what fails.
check: deps-test users
	$(MAKE) -j$(JOBS) all tests-built
	$(MAKE) -k -j5 check-unit check-fuzz check-sim check-golden check-net

# RUN= runs the programs of another architecture; WITHOUT= leaves some out, or
# single tests of them.
check-unit: $(UNIT)
	@$(if $(WITHOUT),echo "check-unit: without $(WITHOUT)",:)
	@echo $(filter-out $(WITHOUT:%=$(BUILD)/tests/unit/%_test),$(UNIT)) | xargs -n 1 -P $(JOBS) $(or $(RUN),env)

check-fuzz: $(FUZZ)
	@for t in $(FUZZ); do n=$$(basename $$t _fuzz); \
		$(RUN) $$t tests/fuzz/corpus/$$n/* || exit 1; done

# A network of gossip cores in one process; "$(SIM) table" has figures of it.
check-sim: $(SIM)
	$(SIM) check

users: deps-build
	@mk/users
check-golden: all deps-test users
	tests/golden/run $(BUILD)
check-net: all deps-test users
	tests/run $(BUILD) net
check-interop: all $(JUDGE) deps-test users
	BUILD=$(BUILD) mk/deps interop peers
	tests/run $(BUILD) interop
check-fault: all deps-test users
	SKIP=fault/bigsnap tests/run $(BUILD) fault
# What takes long: faults by the dozen, kill -9 again and again, restores that
# are cut off, 100 MB to a new server, data damaged by the hundred.
check-long: all $(SIM)
	for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do \
		$(SIM) -s $$(date +%s)$$i -n 80 mixed || exit 1; done
	BUILD=$(BUILD) tests/fault/servers 600
	BUILD=$(BUILD) FAULTS="all kill" tests/fault/servers 180
	BUILD=$(BUILD) tests/fault/restore 30
	BUILD=$(BUILD) tests/fault/bigsnap
	BUILD=$(BUILD) tests/fault/damage 4

lint:
	mk/lint

quickstart: deps-build
	$(MAKE) -j$(JOBS) all
	mk/quickstart $(BUILD)

# ---- install ----

# Where each goes; uninstall takes the same lists.
MAN	 = $(foreach m,$(wildcard man/*.[578]),$(MANDIR)/man$(subst .,,$(suffix $(m)))/$(notdir $(m)))
INSTALLED = $(SBINDIR)/discod $(SBINDIR)/disco-move $(BINDIR)/discoctl $(DAEMONS:%=$(LIBEXECDIR)/%) \
	   $(PLAIN:%=$(LIBEXECDIR)/plain/%) $(MAN) \
	   $(SYSCONFDIR)/init.d/disco $(SYSCONFDIR)/init.d/discod $(SYSCONFDIR)/logrotate.d/disco \
	   $(UNITDIR)/disco.service $(UNITDIR)/discod.service \
	   $(SYSUSERSDIR)/disco.conf $(TMPFILESDIR)/disco.conf $(SYSCTLDIR)/50-disco.conf \
	   $(SHAREDIR)/alerts.yml $(SHAREDIR)/dashboard.json

# The scripts look for discod where it was put, whatever else there is.
install: all
	install -d $(sort $(dir $(INSTALLED:%=$(DESTDIR)%))) $(DESTDIR)$(SYSCONFDIR)/disco
	install $(STRIP) -m 755 $(BUILD)/bin/discod $(DESTDIR)$(SBINDIR)/discod
	install -m 755 rc.d/disco-move $(DESTDIR)$(SBINDIR)/disco-move
	install $(STRIP) -m 755 $(BUILD)/bin/discoctl $(DESTDIR)$(BINDIR)/discoctl
	install $(STRIP) -m 755 $(DAEMONS:%=$(BUILD)/bin/%) $(DESTDIR)$(LIBEXECDIR)
	install $(STRIP) -m 755 $(PLAIN:%=$(BUILD)/bin/plain/%) $(DESTDIR)$(LIBEXECDIR)/plain
	for m in $(MAN); do install -m 644 man/$${m##*/} $(DESTDIR)$$m || exit 1; done
	sed 's,^PATH=,&$(SBINDIR):,' rc.d/disco >$(BUILD)/disco.init
	install -m 755 $(BUILD)/disco.init $(DESTDIR)$(SYSCONFDIR)/init.d/disco
	ln -sf disco $(DESTDIR)$(SYSCONFDIR)/init.d/discod
	install -m 644 rc.d/logrotate $(DESTDIR)$(SYSCONFDIR)/logrotate.d/disco
	sed 's,^ExecStart=,&$(SBINDIR)/,; s,\(^ExecReload.* \)discod,\1$(SBINDIR)/discod,' systemd/disco.service >$(BUILD)/disco.service
	install -m 644 $(BUILD)/disco.service $(DESTDIR)$(UNITDIR)/disco.service
	ln -sf disco.service $(DESTDIR)$(UNITDIR)/discod.service
	install -m 644 systemd/disco.sysusers $(DESTDIR)$(SYSUSERSDIR)/disco.conf
	install -m 644 systemd/disco.tmpfiles $(DESTDIR)$(TMPFILESDIR)/disco.conf
	install -m 644 systemd/disco.sysctl $(DESTDIR)$(SYSCTLDIR)/50-disco.conf
	install -m 644 monitoring/alerts.yml monitoring/dashboard.json $(DESTDIR)$(SHAREDIR)
	$(if $(DESTDIR),,mk/service installed)

# Configuration, state and logs stay.
uninstall:
	$(if $(DESTDIR),,mk/service remove)
	rm -f $(INSTALLED:%=$(DESTDIR)%)
	[ ! -L $(DESTDIR)$(BINDIR)/consul ] || [ "$$(readlink $(DESTDIR)$(BINDIR)/consul)" != discoctl ] || \
	    rm $(DESTDIR)$(BINDIR)/consul
	rmdir $(DESTDIR)$(LIBEXECDIR)/plain $(DESTDIR)$(LIBEXECDIR) $(DESTDIR)$(SHAREDIR) $(DESTDIR)$(SYSCONFDIR)/disco 2>/dev/null || :

# The command's other name, where Consul itself is not installed.
install-consul:
	install -d $(DESTDIR)$(BINDIR)
	ln -sf discoctl $(DESTDIR)$(BINDIR)/consul

# Packages for apt, in $(BUILD).  ARCH=arm64 builds them for another architecture.
deb:
	mk/deb $(BUILD) $(ARCH)

# The same as a source for apt on other hosts.
repo: deb
	mk/repo $(BUILD)

# A container image from scratch.
image: all
	mk/image $(BUILD)

clean:
	rm -rf build
