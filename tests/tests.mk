# The layers of tests. Each unit or sim test is one program per file, linked with the rooms it needs.

TEST_LIB = $(O)/libwherry.a
UNIT = $(patsubst tests/unit/%.c,$(O)/tests/unit/%,$(filter-out $(CRI_LEFT_OUT),$(wildcard tests/unit/*/*_test.c tests/unit/*/*/*_test.c)))
SIM = $(patsubst tests/sim/%.c,$(O)/tests/sim/%,$(filter-out $(if $(SAN),%/system_test.c %/staged_test.c),$(wildcard tests/sim/*_test.c)))
FETCH_LIB_SRC = $(filter-out runtime/image_helper/main.c,$(FETCH))

.PHONY: unit sim check-unit check-sim
.SECONDARY:

TEST_LIB_OBJECTS = $(call obj,$(LIB_SRC) $(FETCH_LIB_SRC) $(filter-out %/main.c,$(VM_SRC)))
$(TEST_LIB): $(TEST_LIB_OBJECTS)
	$(Q)rm -f $@; ar rcs $@ $^

# Building the unit tests takes longer than running them, unless they are not optimized, and mold links them.
ifeq ($(O),build/release)
$(O)/tests/unit/%.o: OPTIMIZE = -O0
# Debian 13's mold cannot read the linker scripts by which GCC 16 adds libgcc_s and libatomic.
MOLD = -fuse-ld=mold -Wl,--no-threads,--no-fork -static-libgcc $(if $(findstring clang,$(CC)),,-fno-link-libatomic)
$(UNIT): private ALL_LDFLAGS += $(if $(wildcard /usr/bin/mold),$(MOLD))
endif

# Where a test defines a function of the library, its own definition counts: see replaced.mk.
OWN_FIRST = -Wl,-z,muldefs

$(O)/tests/%_test: $(O)/tests/%_test.o $(TEST_LIB)
	$(call say,LD $@)
	$(BEFORE_LINK)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OWN_FIRST) $(TEST_LDFLAGS) -o $@ $(filter %.o,$^) $(TEST_FIRST) $(TEST_LIB) $(LIBS) $(FETCH_LIBS) \
	  -lcmocka

# With sanitizers the library is so large that linking it into each unit test would take longer than the tests. So they
# share it, but for those that wrap its calls or test how it is linked.
ifneq ($(SAN),)
$(O)/libwherry.so: $(TEST_LIB_OBJECTS)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -shared -Wl,-soname,$(@F) -o $@ $^ $(LIBS) $(FETCH_LIBS)

$(filter-out %/restic_test %/conntrack_test %/libraft_aio_test,$(UNIT)): %: %.o | $(O)/libwherry.so
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,-rpath,$(abspath $(O)) -o $@ $(filter %.o,$^) $(TEST_FIRST) $(O)/libwherry.so \
	  $(LIBS) $(FETCH_LIBS) -lcmocka
endif

# A whole cluster in one process: its parts come before the real ones, which it sees all calls of.
SIM_CLUSTER = $(wildcard tests/sim/cluster/*.c)
$(O)/tests/sim/cluster_test: $(call obj,$(SIM_CLUSTER))
$(O)/tests/sim/cluster_test: TEST_LDFLAGS = \
  $(patsubst %,-Wl$(comma)--wrap=%,store_apply async_apply_begin async_apply_end store_snapshot store_restore_trusted)

# Real daemons and commands on modelled machines. It replaces threads and system calls, which sanitizers do too.
$(O)/tests/sim/system_test $(O)/tests/sim/staged_test: $(call obj,$(wildcard tests/sim/system/*.c tests/sim/system/checks/*.c))
$(O)/tests/sim/staged_test: $(call obj,$(wildcard tests/sim/staged/*.c))

# With -fPIC the compiler assumes that any exported function may be replaced, so it neither inlines one nor binds a call
# to it locally. What users get is not compiled that way, so the simulation cannot use those objects.
REPLACEABLE := $(filter $(TEST_LIB_OBJECTS),$(call obj,$(filter %.c,$(file <tests/sim/modelled.txt))))
ifneq ($(filter release debug coverage,$(MODE)),)
$(REPLACEABLE): private ALL_CFLAGS += -fPIC
$(REPLACEABLE): tests/sim/modelled.txt
CHECK_MODELLED = $(Q)tests/sim/modelled.sh $(filter %.o,$^) / $(REPLACEABLE) / $(filter-out $(REPLACEABLE),$(TEST_LIB_OBJECTS))
else
CHECK_MODELLED = $(error build the system simulation without OPTIMIZED and SAN)
endif
$(O)/tests/sim/system_test $(O)/tests/sim/staged_test: tests/sim/modelled.sh
$(O)/tests/sim/system_test $(O)/tests/sim/staged_test: private BEFORE_LINK = $(CHECK_MODELLED)

# What tests/sim/planted.sh needs to build system_test with some other objects.
.PHONY: planted-commands check-planted
planted-commands: $(O)/tests/sim/system_test
	@echo $(O)
	@echo $(TEST_LIB_OBJECTS)
	@echo $(CC) $(filter-out $(WARN),$(ALL_CFLAGS)) -w -fPIC
	@echo $(CC) $(ALL_LDFLAGS) $(OWN_FIRST) $<.o $(call obj,$(wildcard tests/sim/system/*.c tests/sim/system/checks/*.c))
	@echo $(TEST_LIB) $(LIBS) $(FETCH_LIBS) -lcmocka

check-planted:
	@tests/sim/planted.sh --applies

$(O)/tests/sim/story_client: $(call obj,tests/sim/story_client.c $(addprefix tests/sim/system/,docker_client.c stacks.c world.c wrong_calls.c)) $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(LIBS)

# Which lines its random runs execute. The compiler's own fork() would clear the counters, which they all share.
SEEDS = 300
COUNTED = $(foreach dir,cluster node scheduler store,$(call objects_in,build/sim-coverage,$(dir)))
$(COUNTED): ALL_CFLAGS += -Og --coverage -fdata-sections -fno-builtin-fork
build/sim-coverage/tests/sim/system_test: TEST_LDFLAGS = --coverage -Wl,-T,tests/sim/system/counters.ld
.PHONY: sim-coverage
sim-coverage:
	$(MAKE) -j$$(nproc) O=build/sim-coverage build/sim-coverage/tests/sim/system_test
	tests/sim/coverage.sh build/sim-coverage $(SEEDS)

unit: $(UNIT)
sim: $(SIM)

check-unit: unit
	tests/run.sh $(UNIT)

check-sim: sim
	tests/run.sh $(SIM)

include tests/bench.mk

# The drivers of e2e tests.
$(O)/tests/e2e/%: $(O)/tests/e2e/%.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(TEST_LIB) $(LIBS)

# The programs of fault tests.
$(O)/tests/fault/%: $(O)/tests/fault/%.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(TEST_LIB) $(LIBS)

# It has more than one file.
$(O)/tests/fault/rundriver: $(call obj,tests/fault/rundriver.c tests/fault/runfull.c) $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) $(TEST_LIB) $(LIBS)

$(O)/tests/unit/base/macos_test: $(call obj,deploy/macos/compat.c deploy/macos/open_inside.c)
$(O)/tests/unit/store/marks_test: $(O)/build/records/tests/unit/store/marks.o
$(O)/tests/unit/runtime/restic_test: TEST_LDFLAGS = -Wl,--wrap=flock
$(O)/tests/unit/runtime/conntrack_test: TEST_LDFLAGS = -Wl,--wrap=netlink_dump_run,--wrap=nftnl_expr_set_u32

# What unit tests need when they run, but need not be linked again for.
unit test quick-unit check-unsanitized $(if $(COVERAGE),coverage): | $(if $(CROSS),,$(O)/bin/wherry-shim $(O)/bin/wherry-image) $(if $(SAN),$(O)/libwherry.so)

include tests/fuzz.mk
include tests/docs/docs.mk

# --- the first two tiers (tier.sh); long.mk has the third ------------------------------------------

# In check-long alone.
ONLY_LONG = tests/e2e/machines/download.sh tests/e2e/cluster/twenty.sh
ONLY_LONG += $(wildcard tests/e2e/vm/vm_*.sh) tests/e2e/volumes/storage_random.sh tests/e2e/cluster/churn.sh
ONLY_LONG += tests/e2e/cli/guides.sh $(FROM_0_9_0)
ONLY_LONG += $(LONG_apps) $(wildcard tests/e2e/*/*_long.sh)
# CI has no time for these.
ONLY_LONG += $(call scripts,e2e/backups/disaster e2e/cli/check_host e2e/compose/import e2e/ingress/requests e2e/security/ways_out \
  e2e/volumes/storage $(addprefix e2e/docker/,differential_commands differential_compose docker_streams) \
  $(addprefix e2e/machines/,machine os_slots package) $(addprefix e2e/network/,profiles service_address) \
  $(addprefix e2e/services/,breakages drain_load real_app) $(addprefix fault/,certificates daemon_kills kills reboots))
E2E = $(filter-out $(ONLY_LONG) tests/e2e/lib/%,$(wildcard tests/e2e/*/*.sh))
FAULT = $(filter-out tests/fault/lib.sh,$(wildcard tests/fault/*.sh))
VM = tests/vm/cgroup2.sh
DRIVERS = $(addprefix $(O)/tests/,e2e/netdriver e2e/imagedriver e2e/resticdriver e2e/stranger fault/linear fault/writer \
  fault/rundriver fault/rulechurn fault/ruleload unit/runtime/container_test) cri-if-possible
# Those that take longest begin first, so that none of them goes on alone in the end.
LONGEST = $(VM) $(patsubst %,tests/%.sh,e2e/network/ways e2e/machines/upgrade e2e/machines/release fault/single \
  e2e/network/docker_rules e2e/web/ui e2e/cli/guide fault/registry fault/nemesis)

.PHONY: check check-scripts check-computed check-san check-layers check-symbols check-tidy check-e2e check-fault check-vm
.PHONY: check-listed check-portable check-warnings check-unsanitized check-tidy-quick test-images quick-jq
.PHONY: first-sim first-unit check-build check-more check-more-build check-more-scripts check-more-computed

check: deps-check
	@tests/tier.sh check

check-more: deps-test
	@tests/tier.sh check-more

# The web UI and the images wait for downloads, so they start first, while the compilers run.
check-build: build/page/assets.c test-images all
check-more-build: quick-jq check-build $(DRIVERS)

FIRST_SCRIPTS = tests/e2e/services/main_paths.sh
check-scripts:
	tests/run_scripts.sh $(FIRST_SCRIPTS)

# The simulations run while the unit tests are built. wherry-cri needs more packages, so its tests are in the second tier.
check-computed: first-sim first-unit
first-sim: $(addprefix $(O)/tests/sim/,staged_test system_test)
	SIM_STAGED_SEED=1 SIM_SYSTEM_SEEDS=10 tests/run.sh $^
first-unit: $(filter-out $(CRI_TESTS),$(UNIT))
	tests/run.sh $^

# Nearly every script needs these.
test-images:
	$(Q)deploy/demo/images.sh build/images busybox nginx redis web >/dev/null

# Debian 12's jq takes ten times as long to start as later versions, which is a fifth of the scripts' CPU time.
quick-jq:
	$(Q)[ -x build/jq/bin/jq ] || [ "$$(jq --version)" != jq-1.6 ] || ! command -v micromamba >/dev/null || \
	  micromamba create -q -y -p $(CURDIR)/build/jq -c conda-forge jq=1.7.1 >/dev/null || echo "note   the tests go on with jq 1.6"

# What mostly waits.
SCRIPTS = $(LONGEST) $(filter-out $(LONGEST) $(ONLY_LONG),$(E2E) $(FAULT))
check-more-scripts:
	tests/run_scripts.sh $(filter-out $(FIRST_SCRIPTS),$(SCRIPTS))

# What keeps the processors busy.
COMPUTED = check-layers check-symbols check-portable check-docs check-lint-quick check-listed check-planted check-warnings check-unsanitized check-tidy-quick check-san
check-more-computed:
	@status=0; for target in $(COMPUTED); do tests/cpu_time.py $$target $(MAKE) $$target || status=1; done; exit $$status

check-layers:
	@tests/layers.sh && tests/module_names.sh && tests/message_matching.sh && tests/container_text.sh && tests/negated_pipes.sh && tests/old_spellings.sh && tests/docs.sh && echo "ok     layers, module names, no message matching, no unmasked text, no negated pipes, no old spellings, links between pages" && { [ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"; }

check-symbols: all
	@tests/layers.sh $(call obj,$(FETCH) $(FETCH_SHARED)) && \
	  tests/layers.sh $(call obj,$(BASE) $(STORE) $(CLUSTER) $(SCHEDULER) $(RUNTIME) $(NODE) $(CLI) $(VM_SRC)) && \
	  echo "ok     no symbol is used upwards" && { [ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"; }

# The client for macOS has its own list of files, which a new call from the command line can outdate.
check-portable:
	@$(MAKE) -s say= portable && said=$$(tests/macos_client.sh $(MAC)/linux/wherry) || { echo "$$said"; echo "FAILED the client for macOS, built for Linux"; exit 1; }
	@echo "ok     the client for macOS, built for Linux" && { [ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"; }

check-tidy: cri-header-if-possible
	tests/tidy.sh

check-tidy-quick: cri-header-if-possible
	QUICK=1 tests/tidy.sh

# Every script is run by one of the tiers, or is a helper of other scripts.
HELPERS = %/lib.sh tests/e2e/lib/% $(patsubst %,tests/vm/%.sh,debian debian_guest server_guest kubernetes_guest guest drbd/guest image package)
UNLISTED = $(filter-out $(HELPERS) $(SCRIPTS) $(LONG_SCRIPTS),$(shell find tests/e2e tests/fault tests/vm -name '*.sh'))
MISSING = $(filter-out $(wildcard $(SCRIPTS) $(LONG_SCRIPTS)),$(SCRIPTS) $(LONG_SCRIPTS))
check-listed:
	@[ -z "$(UNLISTED)" ] || { echo "FAILED no target runs $(UNLISTED): see tests/tests.mk and tests/long.mk"; exit 1; }
	@[ -z "$(MISSING)" ] || { echo "FAILED a target runs $(MISSING), which does not exist"; exit 1; }
	@echo "ok     every test script is run by a target"; [ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"

# alone(SOURCES): targets that compile each by itself and fully optimized. A group can hide a missing include, and
# some warnings need the optimizer.
alone = $(patsubst %.c,build/alone/%.s,$(filter-out $(if $(CRI_POSSIBLE),,$(CRI_SRC) $(CRI_TEST_SRC)) cli/os/kit.c \
  cli/machine/script.c runtime/shim/% deploy/%,$(1)))
build/alone/%.s: %.c | cri-header-if-possible
	$(Q)mkdir -p $(@D) && $(CC) $(ALL_CFLAGS) $(CRI_CFLAGS) -O2 -S -o $@ $<
-include $(shell find build/alone -name '*.d' 2>/dev/null)

# The sanitizer build has no warnings turned on, and no other build of CI has the simulations. The product's files are
# here because a group can hide a missing include, which then breaks "make install" and the packages.
SEPARATE = $(patsubst build/alone/%.s,%.c,$(call alone,$(BASE) $(STORE) $(CLUSTER) $(SCHEDULER) $(RUNTIME) $(NODE) $(CLI)))
check-warnings:
	$(Q)$(CC) $(filter-out -MMD -MP,$(ALL_CFLAGS)) -fsyntax-only $(wildcard tests/sim/*.c) $(SEPARATE)

# What the first tier has left out of the runs without sanitizers.
check-unsanitized: $(addprefix $(O)/tests/sim/,system_test cluster_test lease_test) $(filter $(CRI_TESTS),$(UNIT))
	SIM_SYSTEM_FROM=11 SIM_SYSTEM_SEEDS=40 SIM_CLUSTER_DAYS=30 tests/run.sh $^

# With sanitizers, -O0 compiles in a third of the time of -O1, which saves more than the tests lose.
# What the simulations spend their time in stays optimized; base/ also has a recursion that must fit a thread's stack.
$(foreach dir,base cluster/raft scheduler tests/sim,$(call objects_in,build/san-quick,$(dir))): ALL_CFLAGS += -O1
# Hooks that guide only a long fuzzing run are left out.
QUICK_SAN = SAN=address,undefined O=build/san-quick \
  CFLAGS='-O0 -gline-tables-only -fno-sanitize-coverage=trace-cmp,indirect-calls,stack-depth'
check-san:
	$(MAKE) $(QUICK_SAN) check-unit check-sim fuzz FUZZ_SECONDS=1 FUZZ_SEED=1

check-e2e: all $(DRIVERS)
	tests/run_scripts.sh $(E2E)

check-fault: all $(DRIVERS)
	tests/run_scripts.sh $(FAULT)

# In virtual machines: the runtime on cgroup2, power cut and reboot; the package on Debian with systemd.
check-vm: all $(DRIVERS)
	tests/run_scripts.sh $(LONG_boot)

include tests/quick.mk
include tests/long.mk
