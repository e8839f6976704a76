# Wherry: build, demo, tests.
#
#   make deps       install the packages of Debian or Ubuntu that it needs (root); make deps-test: those of the tests
#   make            wherry, wherry-shim, wherry-image, wherry-vm
#   make cri        wherry-cri, the runtime for a Kubernetes node: runtime/cri/cri.mk
#   sudo make demo  three hosts on this machine run a Compose app; make demo-down removes it all
#   make check-quick the checks for what you changed: tests/quick.mk
#   sudo make check the first tier of tests; make check-more: the rest of CI; check-unit, check-sim, check-e2e, check-fault: one layer;
#                   make check-long-PART: the long tests of one area; make check-long: those that are due (tests/long.mk)
#   sudo make release                all packages and archives, for a web server: deploy/package.mk
#   make ARCH=arm64 ...              for another kind of machine: deploy/static/static.mk
#   make macos                       the client for macOS: deploy/macos/macos.mk
#   make SAN=address,undefined ...   the same with sanitizers (clang's), in a build folder of its own
#   make DEBUG=1 ...                 the same without optimization and with debug information, in build/debug
#   make test, coverage, compile_commands.json: tests/dev.mk

PACKAGES = dpkg-dev libc6-dev pkg-config \
  libraft-dev libuv1-dev libnng-dev libmsgpack-dev libsqlite3-dev libarchive-dev libssl-dev \
  libfyaml-dev libcurl4-openssl-dev libjansson-dev libmnl-dev libnftnl-dev libldns-dev libseccomp-dev uthash-dev \
  musl-dev crun runc iproute2 nftables curl jq procps util-linux zstd \
  ca-certificates tzdata haproxy
# Beside the dynamic busybox, deploy/demo/busybox.sh gets the static one.
PACKAGES += $(if $(wildcard /bin/busybox),,busybox-static)
# What "make check" needs besides, and what the other tiers add.
CHECK_PACKAGES = libcmocka-dev mold git python3 restic wireguard-go iptables attr libcap2-bin openssl xfsprogs xz-utils
TEST_PACKAGES = chromium musl-tools clang-22 clang-format clang-tidy-22 lld-22 libclang-rt-22-dev bind9-dnsutils dnsmasq-base pebble unbound \
  buildah slirp4netns openssh-client python3-grpcio python3-websockets python3-aiosmtpd \
  sqlite3 docker-registry e2fsprogs drbd-utils postgresql-client ufw socat strace faketime qemu-system-x86 cpio kmod debootstrap gpg gpg-agent gpgv eatmydata tmux zsh fish python3-yaml skopeo umoci wrk
# Debian 13 has the client in a package of its own. A Docker that is installed already is used as it is.
TEST_PACKAGES += $(if $(wildcard /usr/bin/dockerd),,docker.io docker-compose $$(apt-cache pkgnames docker-cli | grep -x docker-cli))
# Debian 12 has it in QEMU's package.
TEST_PACKAGES += $$(apt-cache pkgnames virtiofsd | grep -x virtiofsd)
# Tests build releases 0.8.0 and 0.9.0 with these.
TEST_PACKAGES += libmicrohttpd-dev libhttp-parser-dev
# The encrypted network, and links with delay and loss.
TEST_PACKAGES += wireguard-tools vde-wirefilter tcpdump iperf3

include deploy/compile/flags.mk
include deploy/static/cross.mk
include node/frontend/http/llhttp.mk

# make V=1 shows the commands.
V ?= 0
Q = $(if $(filter 0,$(V)),@,)
say = $(if $(filter 0,$(V)),@echo "  $(1)",)

# Rooms. Everything in a room's folder and its sub-folders belongs to it, but for the shim, the image helper,
# wherry-vm and wherry-cri, which are programs of their own.
sources = $(sort $(shell find $(1) -name '*.c'))
BASE := $(wildcard base/*.c base/*/*.c)
STORE := $(call sources,store)
CLUSTER := $(call sources,cluster)
SCHEDULER := $(call sources,scheduler)
RUNTIME := $(filter-out runtime/shim/% runtime/image_helper/% runtime/vm/% runtime/cri/%,$(call sources,runtime))
NODE := $(call sources,node)
CLI := $(call sources,cli)
SHIM = $(wildcard runtime/shim/*.c)
SHIM_SHARED = runtime/shim/message.c runtime/shim/ring.c
FETCH := $(call sources,runtime/image_helper)
FETCH_SHARED := runtime/image/format/image_name.c runtime/image/format/image_manifest.c runtime/image/format/platform.c \
  runtime/image/format/compat32.c base/container/architecture.c $(filter-out base/record/% base/offsite/% base/container/% base/dockerfile/%,$(BASE)) \
  $(addprefix base/dockerfile/,dockerignore.c chmod_mode.c staging.c)
CRI_SRC := $(call sources,runtime/cri)
VM_SRC = $(wildcard runtime/vm/*.c)
VM_SHARED = $(addprefix runtime/,common/oci_json.c common/vm_frame.c net/dial_local_port.c net/netlink.c) \
  $(addprefix base/,buf.c time/clock.c container/vm_options.c err.c fs/file.c text/json_path.c mem.c net/netip.c os/process.c \
    os/process_wait.c text/str_shorten.c os/system.c)

# The tables of records, written from the headers that mark some (base/record/record.h).
RECORDS := $(patsubst %.h,build/records/%.c,$(sort $(shell grep -rlE '^} (RECORD|WORDS)' --include='*.h' \
  base store cluster scheduler runtime node cli)))

LIB_SRC = $(BASE) $(STORE) $(CLUSTER) $(SCHEDULER) $(RUNTIME) $(SHIM_SHARED) $(filter-out node/main.c,$(NODE)) \
  $(filter-out cli/main.c,$(CLI)) $(RECORDS) build/page/assets.c $(LLHTTP_SRC)
# Debian 13 calls it libmsgpack-c.
MSGPACK := $(shell pkg-config --libs-only-l msgpack-c 2>/dev/null || echo -lmsgpackc)
LIBS = $(LLHTTP_LIBS) -lraft -luv -lnng $(MSGPACK) -lsqlite3 -lssl -lcrypto -lfyaml -ljansson -lmnl -lnftnl \
  -lldns -lseccomp -lpthread
FETCH_LIBS = -lcurl -larchive -ljansson -lcrypto -lpthread

include deploy/compile/objects.mk

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.PHONY: all as-root deps-build deps deps-check deps-test demo demo-down format layers clean

all: $(if $(CROSS),static,$(addprefix $(if $(filter release,$(MODE)),,$(O)/bin/),wherry wherry-shim wherry-image wherry-vm))

# The programs at the top are those of the release build; others stay in their build folder.
wherry wherry-shim wherry-image wherry-vm: %: $(O)/bin/%
	cp $< $@

$(O)/bin/wherry: $(call obj,$(LIB_SRC) cli/main.c) $(IDLE_ORDER)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(IDLE_ORDER:%=-T %) -o $@ $(filter %.o,$^) $(LIBS)

$(O)/bin/wherry-image: $(call obj,$(FETCH) $(FETCH_SHARED))
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ $(FETCH_LIBS)

$(O)/bin/wherry-vm: $(call obj,$(VM_SRC) $(VM_SHARED))
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $^ -ljansson -lmnl

# Nothing but libc, static, no sanitizer: it must be tiny and outlive everything.
$(O)/bin/wherry-shim: $(SHIM) $(wildcard runtime/shim/*.h) deploy/compile/flags.mk | has-compiler $(CROSS)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(Q)$(MUSL_CC) $(LANGUAGE_FLAGS) $(call zero_padding,$(MUSL_CC)) -I. $(WARN) -Os $(SHIM_SYMBOLS) -static -ffunction-sections \
	  -Wl,--gc-sections -o $@ $(SHIM)

# Not a plain pattern rule, which would match the records of deleted headers in old dependency files.
$(RECORDS) build/records/tests/unit/store/marks.c: build/records/%.c: %.h base/record/tables.awk
	@mkdir -p $(@D)
	$(call say,GEN $@)
	$(Q)awk -f base/record/tables.awk $< >$@

# install(PACKAGES): those that are missing.
install = @deploy/packages/install.sh $(1)

as-root:
	@[ "$$(id -u)" = 0 ] || { echo "this target requires root: run 'sudo make $(MAKECMDGOALS)'" >&2; exit 1; }

deps-build: as-root $(if $(CROSS)$(SAN),,has-compiler)
	$(call install,$(PACKAGES))
	$(call install,$(LLHTTP_PACKAGE))

deps: deps-build
	$(call install,$(PAGE_PACKAGES))

# The first tier does not test the web UI.
deps-check: deps-build
	$(call install,$(CHECK_PACKAGES))

deps-test: deps
	$(call install,$(CHECK_PACKAGES) $(TEST_PACKAGES) $(STATIC_PACKAGES))
	@$(MAKE) -s say= cri-definition-if-possible

# One command: what it needs, three hosts, an app, the loss of a host.
demo: deps
	$(MAKE) -j$$(nproc) all
	deploy/demo/demo.sh up

demo-down: as-root
	deploy/demo/demo.sh down

format:
	clang-format -i $$(git ls-files '*.c' '*.h')

layers:
	tests/layers.sh
	tests/message_matching.sh
	tests/container_text.sh

clean:
	rm -rf build wherry wherry-shim wherry-image wherry-vm

include deploy/static/static.mk
include node/frontend/ui/ui.mk
include deploy/package.mk
include deploy/os/os.mk
include deploy/macos/macos.mk
include runtime/cri/cri.mk
include tests/tests.mk
include tests/dev.mk

-include $(shell find $(O) -name '*.d' 2>/dev/null)
