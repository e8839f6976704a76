# SPDX-License-Identifier: Apache-2.0
#
#   make check-long-PART      the long tests of one area; CONTRIBUTING.md says which part to run for a change
#   make check-long           the parts that have not passed on this commit, the stalest first; TURN=N: only the Nth
#   make check-long-status    on which commit each part last passed
#
# Each part is planned to end within an hour on two cores.

# Parts that run scripts, which need root. LONG=10 multiplies their kills, rounds and cycles.
scripts = $(patsubst %,tests/%.sh,$(1))
LONG_cluster = $(call scripts,fault/kills fault/nemesis fault/power fault/disk fault/repair fault/fulldisk \
  fault/fulldisk_stop e2e/cluster/twenty)
LONG_storage = $(call scripts,e2e/volumes/storage_random e2e/volumes/storage e2e/volumes/identity)
LONG_apps = $(wildcard tests/e2e/apps/*.sh) tests/e2e/services/real_app.sh $(call scripts,e2e/templates/wordpress_long e2e/templates/catalogs_long)
LONG_churn = $(call scripts,e2e/cluster/churn)
LONG_steady = $(call scripts,e2e/services/steady_long bench/system_calls)
LONG_stories = $(call scripts,e2e/cluster/stories_long)
LONG_services = $(call scripts,fault/single fault/reboots fault/daemon_kills e2e/security/ways_out e2e/web/notify \
  e2e/compose/partners_long)
LONG_images = $(call scripts,fault/image_power fault/registry e2e/builds/build_long \
  e2e/builds/dockerfile)
LONG_ingress = $(call scripts,fault/certificates fault/sites e2e/ingress/ingress_load \
  e2e/ingress/requests) $(wildcard tests/e2e/ingress/*_long.sh)
LONG_git = $(wildcard tests/e2e/git/*.sh)
LONG_sleep = $(wildcard tests/e2e/sleep/*.sh tests/e2e/autoscale/*.sh tests/vm/sleep*.sh)
TEST_PACKAGES += btrfs-progs python3-gunicorn
LONG_tenants = $(wildcard tests/e2e/tenants/*.sh tests/vm/tenants*.sh)
LONG_security = $(wildcard tests/e2e/security/*_long.sh)
TEST_PACKAGES += age
TEST_PACKAGES += dosfstools mtools fdisk
LONG_kubernetes = $(wildcard tests/e2e/kubernetes/*_long.sh)
LONG_cri = $(wildcard tests/vm/cri*.sh tests/e2e/cri/*_long.sh)
TEST_PACKAGES += containernetworking-plugins criu
LONG_backups = $(wildcard tests/e2e/backups/*.sh)
TEST_PACKAGES += vde-switch
LONG_network = $(wildcard tests/e2e/mesh/*.sh tests/vm/wireguard*.sh)
LONG_docker = $(call scripts,e2e/docker/differential_commands e2e/docker/differential_compose)
LONG_ui = $(call scripts,e2e/web/ui) $(wildcard tests/e2e/web/*_long.sh)
LONG_vm = $(wildcard tests/e2e/vm/vm_*.sh)
LONG_drbd = $(call scripts,vm/drbd/incidents vm/drbd/killed_daemons vm/drbd/operations vm/drbd/backup vm/drbd/guide \
  vm/drbd/failover vm/drbd/encryption vm/drbd/damaged_copy vm/drbd/old_disks vm/drbd/host vm/drbd/guard \
  vm/drbd/upgrade)
LONG_power-cuts = $(call scripts,vm/drbd/power_cuts)
LONG_boot = $(call scripts,vm/systemd vm/shutdown vm/check)
LONG_server = $(call scripts,vm/server)
LONG_os = $(filter-out %/lib.sh,$(wildcard tests/vm/os/*.sh)) $(wildcard tests/e2e/machines/os_*.sh)
LONG_machines = $(call scripts,e2e/machines/machine_long vm/machine)
LONG_lxc = $(call scripts,e2e/machines/lxc_long)
LONG_macos = $(call scripts,e2e/machines/macos_long)
LONG_docs = $(call scripts,e2e/cli/guides)
LONG_release = $(call scripts,e2e/machines/download e2e/machines/upgrade_stored_long) $(FROM_0_9_0)
FROM_0_9_0 = $(call scripts,e2e/machines/devices_upgrade e2e/machines/upgrade_data e2e/volumes/slot_volumes_upgrade)
# This one also gets every fault script that no other part names.
LONG_runtime = $(call scripts,e2e/docker/docker_streams e2e/docker/docker_lost_node) \
  $(filter-out $(foreach part,$(filter-out runtime,$(SCRIPT_PARTS)),$(LONG_$(part))),$(FAULT))
SCRIPT_PARTS = cluster network storage backups apps churn steady stories services runtime docker images ingress git security sleep tenants kubernetes cri ui vm drbd power-cuts boot server os machines lxc macos release docs
LONG_SCRIPTS = $(foreach part,$(SCRIPT_PARTS),$(LONG_$(part)))

# Two guests keep two processors busy.
long-drbd: export CHECK_JOBS = 1

# Swap is machine-wide, and these scripts turn it on and off.
long-sleep: export CHECK_JOBS = 1

# What else a part builds.
BUILD_cri = cri $(O)/tests/unit/runtime/pod_test
BUILD_server = static
BUILD_stories = $(O)/tests/sim/system_test sanitized-programs

.PHONY: sanitized-programs
sanitized-programs:
	$(MAKE) $(QUICK_SAN) $(addprefix build/san-quick/,bin/wherry tests/sim/story_client)

# What a part runs after its scripts.
AFTER_boot = BUILDS=1 tests/vm/check.sh
AFTER_lxc = LAB_LXC=1 tests/run_scripts.sh $(call scripts,e2e/services/app e2e/volumes/volume e2e/ingress/ingress e2e/builds/build)
AFTER_macos = tests/macos_client.sh $(MAC)/linux/wherry || status=1; \
  LAB_CLIENT=$(abspath $(MAC)/linux/wherry) tests/run_scripts.sh $(CLIENT_SCRIPTS)
CLIENT_SCRIPTS = $(call scripts,e2e/cli/guide e2e/compose/mounts e2e/compose/contents e2e/builds/build e2e/images/push \
  e2e/backups/restore) $(wildcard tests/e2e/containers/*.sh)
AFTER_release = tests/release/rebuild.sh build/download-test || status=1; \
  tests/release/quick_start.sh build/download-test || status=1; \
  RELEASE=0.9.0 tests/run_scripts.sh $(FROM_ANY_RELEASE) tests/e2e/network/own_dns_server.sh || status=1; \
  RELEASE=0.8.0 tests/run_scripts.sh $(FROM_ANY_RELEASE)
FROM_ANY_RELEASE = $(call scripts,e2e/machines/upgrade e2e/cluster/level e2e/images/layer_delta)

LONG_PARTS = unit lint sim fuzz $(SCRIPT_PARTS) newest debian13

.PHONY: check-long check-long-status $(LONG_PARTS:%=check-long-%) $(LONG_PARTS:%=long-%)

check-long:
	@tests/long.sh $(if $(TURN),turn $(TURN),resume) $(LONG_PARTS)

check-long-status:
	@tests/long.sh status $(LONG_PARTS)

$(LONG_PARTS:%=check-long-%): check-long-%:
	@tests/long.sh run $*

# --- what each part does ---------------------------------------------------------------------------

# A name server with dynamic updates, whose service must not take port 53, and lego.
.PHONY: deps-dns
deps-dns: deps-test
	@[ -e /usr/sbin/knotd ] || [ ! -d /run/systemd/system ] || systemctl mask knot.service
	$(call install,knot lego)
long-ingress: deps-dns

.PHONY: deps-os
deps-os: deps-test
	$(call install,mmdebstrap erofs-utils ovmf xorriso)
long-os: deps-os

# The client for macOS must link if there is a zig. What runs is its variant for Linux.
.PHONY: clients-to-test
clients-to-test: deps-test deps-macos
	$(call install,exfat-fuse exfatprogs libarchive-tools)
	$(MAKE) -j$$(nproc) tarball XZ_OPT=-1
	rm -rf $(MAC)/served && install -Dm 644 -t $(MAC)/served build/$(ARCHIVE).tar.xz
	$(MAKE) -j$$(nproc) portable $(if $(shell command -v $(ZIG)),$(MAC)/arm64/wherry $(MAC)/amd64/wherry) URL=http://127.0.0.1:8765 LINUX=$(MAC)/served
long-macos: clients-to-test

# gVisor, for a runtime class.
.PHONY: deps-runsc
deps-runsc: deps-test
	$(call install,runsc)
long-cri: deps-runsc

$(SCRIPT_PARTS:%=long-%): long-%: deps-test
	$(MAKE) -j$$(nproc) quick-jq all $(DRIVERS) $(BUILD_$*)
	status=0; LONG=10 tests/run_scripts.sh $(LONG_$*) || status=1; \
	$(if $(AFTER_$*),$(AFTER_$*) || status=1;) exit $$status

# make check runs these with sanitizers; here they run as the release is compiled.
long-unit:
	$(MAKE) -j$$(nproc) check-unit

long-lint: cri-header-if-possible
	$(MAKE) -k -j$$(nproc) $(call alone,$(shell find base store cluster scheduler runtime node cli tests -name '*.c'))
	tests/lint/lint.sh
	LONG=10 tests/tidy.sh

# The default number of runs comes first: only then does cluster_test check how many faults it injected.
long-sim:
	$(MAKE) -j$$(nproc) check-sim
	LONG=10 SIM_CLUSTER_DAYS=2000 SIM_DAYS=500 SIM_SYSTEM_SEEDS=800 SIM_SYSTEM_FROM=$$(date +%s) tests/run.sh $(SIM)

long-fuzz:
	$(MAKE) -j$$(nproc) fuzz FUZZ_SECONDS=60

# The cheapest scripts that use each of buildah, HAProxy, git, restic, crun and sops.
long-newest: deps-test
	$(MAKE) -j$$(nproc) quick-jq all $(DRIVERS)
	tests/newest.sh tests/run_scripts.sh $(call scripts,e2e/builds/build e2e/builds/dockerfile e2e/ingress/ingress e2e/git/git \
	  e2e/backups/restic e2e/backups/restore e2e/containers/container_run e2e/security/secrets_long)

long-debian13: deps-test
	$(MAKE) -j$$(nproc) all $(DRIVERS)
	tests/debian13.sh
