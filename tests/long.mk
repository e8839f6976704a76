# SPDX-License-Identifier: Apache-2.0
#
#   make check-long           the parts that have not passed on this product code, the stalest first; TURN=N: only the Nth
#   make check-long-GROUP     the same for the parts that need only namespaces, or also programs or guests
#   make check-long-PART      one part; docs/project/tests.md says which to run for a change
#   make check-long-status    the last result of each part

# Root and the packages of CI are enough for these.
GROUP_namespaces = ci lint raft sim staged planted fuzz cluster network storage churn steady stories services runtime images git sleep tenants lxc
# These also fetch outside programs or Debian systems, or are about such a program.
GROUP_programs = backups apps docker profiles ingress security kubernetes cri published self-hosted ui machines macos docs release newest debian13 bare
# These run guests in QEMU.
GROUP_guests = kernel kubeadm vm drbd power-cuts boot server os
GROUPS = namespaces programs guests
LONG_PARTS = $(foreach group,$(GROUPS),$(GROUP_$(group)))

# Parts that run scripts, which need root. LONG=10 multiplies their kills, rounds and cycles.
# A script of CI belongs here only if it does more then, because the part "ci" runs all of them.
scripts = $(patsubst %,tests/%.sh,$(1))
LONG_cluster = $(call scripts,fault/kills fault/nemesis fault/power fault/fulldisk_stop e2e/cluster/twenty)
LONG_storage = $(call scripts,e2e/volumes/storage_random e2e/volumes/storage e2e/volumes/identity)
LONG_apps = $(wildcard tests/e2e/apps/*.sh) $(call scripts,e2e/templates/wordpress_long)
LONG_published = $(call scripts,e2e/templates/catalogs_long e2e/cri/critest_long $(addprefix e2e/kubernetes/,gitea_long sample_long stand_ins_long))
LONG_self-hosted = $(call scripts,e2e/compose/published_apps_long)
LONG_churn = $(call scripts,e2e/cluster/churn)
LONG_steady = $(call scripts,e2e/services/steady_long bench/system_calls)
LONG_stories = $(call scripts,e2e/cluster/stories_long)
LONG_services = $(call scripts,fault/single fault/reboots fault/daemon_kills e2e/security/ways_out e2e/web/notify \
  e2e/compose/partners_long $(addprefix e2e/services/,breakages drain_load real_app))
LONG_images = $(call scripts,fault/image_power e2e/builds/build_long e2e/builds/dockerfile)
LONG_ingress = $(call scripts,fault/certificates fault/sites e2e/ingress/ingress_load \
  e2e/ingress/requests) $(wildcard tests/e2e/ingress/*_long.sh)
LONG_git = $(wildcard tests/e2e/git/*_long.sh)
LONG_sleep = $(wildcard tests/e2e/sleep/*_long.sh tests/e2e/autoscale/*_long.sh)
TEST_PACKAGES += btrfs-progs python3-gunicorn
LONG_tenants = $(wildcard tests/e2e/tenants/*_long.sh)
LONG_security = $(wildcard tests/e2e/security/*_long.sh)
TEST_PACKAGES += age
TEST_PACKAGES += dosfstools mtools fdisk
LONG_kubernetes = $(filter-out $(LONG_published),$(wildcard tests/e2e/kubernetes/*_long.sh))
LONG_cri = $(filter-out $(LONG_published) $(LONG_kubeadm),$(wildcard tests/e2e/cri/*_long.sh))
LONG_kubeadm = $(wildcard tests/vm/cri_*.sh tests/e2e/cri/*classes_long.sh) tests/e2e/cri/virtual_machine_long.sh
LONG_kernel = $(wildcard $(call scripts,vm/wireguard* vm/sleep* vm/tenants* vm/criu))
# Ubuntu 24.04 does not have it.
CRIU_PACKAGE = $(shell grep -qs CODENAME=noble /etc/os-release || echo criu)
TEST_PACKAGES += containernetworking-plugins $(CRIU_PACKAGE)
LONG_backups = $(wildcard tests/e2e/backups/*_long.sh) $(call scripts,e2e/backups/disaster e2e/backups/restore fault/fulldisk_data_long)
TEST_PACKAGES += vde-switch
LONG_network = $(wildcard tests/e2e/mesh/*_long.sh) $(call scripts,e2e/network/probes e2e/network/service_address)
LONG_profiles = $(call scripts,e2e/network/profiles)
LONG_docker = $(call scripts,e2e/docker/differential_commands e2e/docker/differential_compose e2e/compose/import \
  e2e/compose/import_host_long)
LONG_ui = $(call scripts,e2e/web/ui) $(wildcard tests/e2e/web/*_long.sh)
LONG_vm = $(wildcard tests/e2e/vm/vm_*.sh)
LONG_drbd = $(call scripts,vm/drbd/incidents vm/drbd/killed_daemons vm/drbd/operations vm/drbd/backup vm/drbd/guide \
  vm/drbd/failover vm/drbd/encryption vm/drbd/damaged_copy vm/drbd/old_disks vm/drbd/host vm/drbd/guard \
  vm/drbd/upgrade vm/drbd/late_disk)
LONG_power-cuts = $(call scripts,vm/drbd/power_cuts)
LONG_boot = $(call scripts,vm/systemd vm/shutdown vm/check)
LONG_server = $(call scripts,vm/server vm/machine)
LONG_os = $(filter-out %/lib.sh,$(wildcard tests/vm/os/*.sh)) $(call scripts,e2e/machines/os_slots e2e/machines/os_upgrade_long)
LONG_machines = $(call scripts,e2e/cli/check_host $(addprefix e2e/machines/,machine machine_long package))
LONG_lxc = $(call scripts,e2e/machines/lxc_long)
LONG_macos = $(call scripts,e2e/machines/macos_long)
LONG_docs = $(call scripts,e2e/cli/guides)
LONG_release = $(call scripts,e2e/machines/download e2e/machines/upgrade_stored_long) $(FROM_0_9_0)
FROM_0_9_0 = $(call scripts,e2e/machines/devices_upgrade e2e/machines/upgrade_data e2e/volumes/slot_volumes_upgrade)
LONG_runtime = $(call scripts,e2e/docker/docker_streams fault/rules fault/runtime_kills)
SCRIPT_PARTS = $(foreach part,$(LONG_PARTS),$(if $(LONG_$(part)),$(part)))
LONG_SCRIPTS = $(foreach part,$(SCRIPT_PARTS),$(LONG_$(part)))

# The scripts of these parts mostly wait for daemons, so they run beside the parts that keep the processors busy.
WAITING = $(filter-out $(GROUP_guests) release macos sleep,$(SCRIPT_PARTS))
# These do the same work however long it takes, so they get the processor time that the others leave.
COMPUTING = lint raft sim staged planted
IN_LANES = WAITING="$(WAITING)" COMPUTING="$(COMPUTING)"

# Two guests keep two processors busy.
long-drbd long-kernel long-kubeadm: export CHECK_JOBS = 1
# These scripts first wait for downloads, so all would start at once, and their guests would starve.
long-os: export CHECK_JOBS = 2

# Swap is machine-wide, and these scripts turn it on and off.
long-sleep: export CHECK_JOBS = 1

# Two of these scripts build the archive in the work tree.
long-machines: export CHECK_JOBS = 1

# What else a part builds.
BUILD_cri = cri
BUILD_published = cri
BUILD_kubeadm = cri $(O)/tests/unit/runtime/pod_test
BUILD_kernel = $(BUILD_kubeadm)
BUILD_server = static
BUILD_stories = $(O)/tests/sim/system_test sanitized-programs

.PHONY: sanitized-programs
sanitized-programs:
	$(MAKE) $(QUICK_SAN) $(addprefix build/san-quick/,bin/wherry tests/sim/story_client)

# What a part runs after its scripts.
AFTER_backups = RELEASE=0.10.0 tests/run_scripts.sh $(call scripts,e2e/backups/old_releases_long)
AFTER_docker = BACKEND=legacy tests/run_scripts.sh tests/e2e/network/beside_docker.sh
AFTER_boot = BUILDS=1 tests/vm/check.sh
AFTER_lxc = LAB_LXC=1 tests/run_scripts.sh $(call scripts,e2e/services/app e2e/volumes/volume e2e/ingress/ingress e2e/builds/build)
AFTER_macos = tests/macos_client.sh $(MAC)/linux/wherry || status=1; \
  LAB_CLIENT=$(abspath $(MAC)/linux/wherry) tests/run_scripts.sh $(CLIENT_SCRIPTS)
CLIENT_SCRIPTS = $(call scripts,e2e/cli/guide e2e/compose/mounts e2e/compose/contents e2e/builds/build e2e/images/push \
  e2e/backups/restore) $(wildcard tests/e2e/containers/*.sh)
AFTER_release = tests/release/rebuild.sh build/download-test || status=1; \
  tests/release/quick_start.sh build/download-test || status=1; \
  tests/release/shipped.sh build/download-test || status=1; \
  RELEASE=0.10.0 tests/run_scripts.sh $(FROM_ANY_RELEASE) $(call scripts,e2e/network/source_port e2e/machines/upgrade_stored_long) || status=1; \
  RELEASE=0.9.0 tests/run_scripts.sh $(FROM_ANY_RELEASE) tests/e2e/network/own_dns_server.sh || status=1; \
  RELEASE=0.8.0 tests/run_scripts.sh $(FROM_ANY_RELEASE)
FROM_ANY_RELEASE = $(call scripts,e2e/machines/upgrade e2e/cluster/level e2e/images/layer_delta)

.PHONY: check-long check-long-status check-long-verdict $(GROUPS:%=check-long-%) $(LONG_PARTS:%=check-long-%) $(LONG_PARTS:%=long-%)

check-long:
	@$(IN_LANES) tests/long.sh $(if $(TURN),turn $(TURN),resume) $(LONG_PARTS)

$(GROUPS:%=check-long-%): check-long-%:
	@$(IN_LANES) tests/long.sh resume $(GROUP_$*)

check-long-status check-long-verdict: check-long-%:
	@$(IN_LANES) tests/long.sh $* $(LONG_PARTS)

release-tag release-attach: check-long-verdict

$(LONG_PARTS:%=check-long-%): check-long-%:
	@tests/long.sh run $*

# --- what each part does ---------------------------------------------------------------------------

# A name server with dynamic updates, and lego.
.PHONY: deps-dns
deps-dns: deps-test
	$(call install,knot lego)
long-ingress: deps-dns

.PHONY: deps-os
deps-os: deps-test
	$(call install,mmdebstrap erofs-utils ovmf xorriso)
long-os: deps-os

# The client for macOS must link. What runs is its variant for Linux.
.PHONY: clients-to-test
clients-to-test: has-zig deps-test deps-macos
	$(call install,exfat-fuse exfatprogs libarchive-tools)
	$(MAKE) -s say= -j$$(nproc) OPTIMIZED=0 tarball XZ_OPT=-1
	rm -rf $(MAC)/served && install -Dm 644 -t $(MAC)/served build/$(ARCHIVE).tar.xz
	$(MAKE) -s say= -j$$(nproc) portable $(MAC)/arm64/wherry $(MAC)/amd64/wherry URL=http://127.0.0.1:8765 LINUX=$(MAC)/served
long-macos: clients-to-test

# gVisor, for a runtime class.
.PHONY: deps-runsc
deps-runsc: deps-test
	$(call install,runsc)
long-cri long-kubeadm: deps-runsc

$(SCRIPT_PARTS:%=long-%): long-%: deps-test
	$(MAKE) -s say= -j$$(nproc) quick-jq all $(DRIVERS) $(BUILD_$*)
	@status=0; LONG=10 tests/run_scripts.sh $(LONG_$*) || status=1; \
	$(if $(AFTER_$*),$(AFTER_$*) || status=1;) exit $$status

long-ci:
	.ci/run

long-bare: deps-test
	tests/bare.sh 12 13

.PHONY: all-alone
all-alone: cri-header-if-possible
	@$(MAKE) -s $(call alone,$(shell find base store cluster scheduler runtime node cli tests -name '*.c'))

long-lint: deps-test
	$(MAKE) -k -j$$(nproc) all-alone
	tests/lint/lint.sh
	LONG=10 tests/tidy.sh

# The default number of runs comes first: only then does cluster_test check how many faults it injected.
RAFT_SIM = $(filter-out %/system_test %/staged_test,$(SIM))
long-raft: deps-check
	$(MAKE) -s say= -j$$(nproc) $(RAFT_SIM)
	tests/run.sh $(RAFT_SIM)
	LONG=10 SIM_CLUSTER_DAYS=2000 SIM_DAYS=500 tests/run.sh $(RAFT_SIM)

long-sim: deps-check
	$(MAKE) -s say= -j$$(nproc) $(O)/tests/sim/system_test
	LONG=10 SIM_SYSTEM_SEEDS=400 SIM_SYSTEM_FROM=51 tests/run.sh $(O)/tests/sim/system_test

long-staged: deps-check
	$(MAKE) -s say= -j$$(nproc) $(O)/tests/sim/staged_test
	seq 20 | xargs -P $$(nproc) -I {} env LONG=10 SIM_STAGED_SEED={} tests/run.sh $(O)/tests/sim/staged_test

long-planted: deps-check
	tests/sim/planted.sh

long-fuzz: deps-test
	$(MAKE) -s say= -j$$(nproc) fuzz FUZZ_SECONDS=60

# The cheapest scripts that use each of buildah, HAProxy, git, restic, crun and sops.
long-newest: deps-test
	$(MAKE) -s say= -j$$(nproc) quick-jq all $(DRIVERS)
	tests/newest.sh tests/run_scripts.sh $(call scripts,e2e/builds/build e2e/builds/dockerfile e2e/ingress/ingress e2e/git/git \
	  e2e/backups/restic e2e/backups/restore e2e/containers/container_run e2e/security/secrets_long)

long-debian13: deps-test
	$(MAKE) -s say= -j$$(nproc) all $(DRIVERS)
	tests/debian13.sh
