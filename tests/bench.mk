# Benchmarks: numbers, never a test that a slow machine fails. docs/project/benchmarks.md lists the targets.

.PHONY: bench bench-apply bench-runtime bench-peers bench-ingress bench-proxies bench-wear bench-state bench-members bench-swarm bench-scheduler bench-cluster bench-commit bench-snapshot bench-rules bench-network

# Makes a script run the binaries that users get.
SHIPPED = WHERRY_PROGRAMS=$(CURDIR)/build/optimized/bin WHERRY=$(CURDIR)/build/optimized/bin/wherry

$(O)/tests/%_bench: $(O)/tests/%_bench.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OWN_FIRST) -o $@ $< $(TEST_LIB) $(LIBS) $(FETCH_LIBS) -lcmocka

# All libraries, also those it does not need: it measures what they take.
$(O)/tests/bench/probe: $(O)/tests/bench/probe.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--no-as-needed -o $@ $< $(TEST_LIB) $(LIBS)

$(O)/tests/bench/load: $(O)/tests/bench/load.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(TEST_LIB) $(LIBS)

bench-scheduler: $(O)/tests/bench/scheduler_bench
	$<

bench-cluster: $(O)/tests/bench/cluster_bench
	$<

bench-commit: $(O)/tests/bench/commit_bench
	$<

bench-rules: $(O)/tests/bench/rules_bench
	unshare -n $<

bench-snapshot: $(O)/tests/bench/state_bench $(O)/tests/bench/join_bench
	$(O)/tests/bench/state_bench
	$(O)/tests/bench/join_bench

bench: deps
	$(MAKE) all $(O)/tests/bench/probe $(O)/tests/bench/apply_bench
	tests/bench/bench.sh
	$(O)/tests/bench/apply_bench

bench-ingress: deps
	$(call install,wrk socat)
	$(MAKE) all
	tests/bench/ingress.sh

bench-proxies: deps
	$(call install,wrk socat)
	$(MAKE) all
	tests/bench/proxies.sh

bench-apply: $(O)/tests/bench/apply_bench
	$<

bench-swarm: deps
	$(call install,docker.io containerd iptables)
	$(MAKE) all $(O)/tests/bench/probe
	tests/bench/swarm.sh
	tests/bench/bench.sh --peer build/bench/swarm.samples

# Debian has no Nomad: NOMAD=PATH names its binary.
.PHONY: bench-nomad
bench-nomad: deps
	$(MAKE) optimized
	$(SHIPPED) tests/bench/nomad.sh

# wherry-cri beside containerd, below a real kubelet.
.PHONY: bench-cri
bench-cri: deps-test
	$(call install,containerd)
	$(MAKE) cri
	tests/bench/cri.sh

.PHONY: bench-volumes
bench-volumes: deps-test
	$(MAKE) all
	tests/bench/volumes.sh

.PHONY: bench-move
bench-move: deps-test
	$(call install,rsync)
	$(MAKE) all
	tests/bench/move.sh

.PHONY: bench-backup
bench-backup: deps
	$(call install,restic)
	$(MAKE) all
	tests/bench/backup.sh
	tests/bench/backup_space.sh

# Sleeping tasks. Both turn a swap file on while they run.
.PHONY: bench-sleep bench-sleep-density
bench-sleep: deps-test
	$(MAKE) all
	tests/bench/sleep.sh

bench-sleep-density: deps-test
	$(MAKE) all
	tests/bench/sleep_density.sh

.PHONY: bench-page
bench-page: deps-test
	$(MAKE) all
	tests/bench/ui.sh

.PHONY: bench-growth idle-functions
bench-growth: deps
	$(MAKE) optimized
	$(SHIPPED) tests/bench/growth.sh

# Empty the list first: the linker moves its functions out of .text, and Valgrind then finds no source files for them.
idle-functions: deps
	$(call install,valgrind)
	: >deploy/compile/idle_functions
	$(MAKE) optimized && $(SHIPPED) tests/bench/idle_functions.sh || { git checkout deploy/compile/idle_functions; false; }

.PHONY: bench-usage
bench-usage: deps-test
	$(MAKE) all
	tests/bench/usage.sh

bench-wear: deps
	$(MAKE) all $(O)/tests/bench/load
	tests/bench/wear.sh

# A clean build beside that of release 0.10.0, and the speed of both binaries.
.PHONY: bench-compile
bench-compile: deps
	tests/bench/compile.sh

# NOMAD=PATH names the binary, as for bench-nomad.
.PHONY: bench-goals bench-transfer bench-scale bench-tenfold
bench-goals: deps-test
	$(call install,iperf3 wrk socat docker.io containerd iptables)
	$(MAKE) all $(O)/tests/bench/probe
	$(MAKE) optimized
	$(SHIPPED) tests/bench/goals.sh

bench-scale: deps
	$(MAKE) all $(O)/tests/bench/scale_bench
	BENCH_MEMBERS=100 BENCH_SECONDS=20 tests/bench/members.sh
	$(O)/tests/bench/scale_bench

bench-tenfold: deps-test
	$(MAKE) all
	tests/bench/tenfold.sh

bench-transfer: deps-test
	$(MAKE) all
	tests/bench/transfer.sh

.PHONY: bench-streams
bench-streams: all
	tests/bench/streams.sh

.PHONY: bench-git
bench-git: deps
	$(call install,git openssh-client openssl python3)
	$(MAKE) all
	tests/bench/git.sh

.PHONY: bench-build
bench-build: deps
	$(call install,buildah slirp4netns)
	$(MAKE) all
	tests/bench/build.sh

# The replicated state beside etcd, on the same hosts.
bench-state: deps
	$(call install,etcd-server)
	$(MAKE) all $(O)/tests/bench/probe $(O)/tests/bench/load
	tests/bench/state.sh

.PHONY: bench-write bench-memory
bench-write: deps
	$(MAKE) all $(addprefix $(O)/tests/bench/,probe load floor_bench)
	tests/bench/write.sh

bench-memory: deps
	$(MAKE) all $(O)/tests/bench/memory_bench
	$(O)/tests/bench/memory_bench
	tests/bench/memory.sh

# The network between containers.
bench-network: deps-test
	$(call install,iperf3)
	$(MAKE) all
	tests/bench/network.sh

# What a member costs where there are twenty.
bench-members: deps
	$(MAKE) all
	tests/bench/members.sh

# An image of 100 MB from a registry, and from other members.
bench-peers: deps-test
	$(MAKE) all
	tests/bench/peers.sh
	tests/bench/layer_delta.sh

.PHONY: bench-machines
bench-machines: deps-test
	$(MAKE) all
	tests/bench/machines.sh

# The runtime core beside its peers; an image from another member is bench-peers.
BENCH_PACKAGES = containerd docker.io iptables podman containernetworking-plugins runsc
bench-runtime: deps-test
	$(call install,$(BENCH_PACKAGES))
	$(MAKE) all $(O)/tests/bench/runtime_bench
	tests/bench/runtime.sh
	tests/bench/vm.sh
