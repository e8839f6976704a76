# SPDX-License-Identifier: Apache-2.0
#
#   make macos [ZIG=PATH]         build/wherry-VERSION-darwin-ARCH.tar.xz, the client for macOS 13 on arm64 and amd64
#   make portable                 build/macos/linux/wherry: the same sources for this machine, for tests
#   ... URL=ADDRESS LINUX=FOLDER  "machine add" downloads the Linux archives that are in FOLDER from ADDRESS
#
# The packages are those of "make deps-macos". It also needs CMake 4.4, and zig 0.15 from its makers or from conda-forge.

ZIG ?= zig
MAC = build/macos
MAC_TARGET_arm64 = aarch64-macos.13.0
MAC_TARGET_amd64 = x86_64-macos.13.0
export ZIG_GLOBAL_CACHE_DIR = $(abspath $(MAC)/zig)
export ZIG_LOCAL_CACHE_DIR = $(ZIG_GLOBAL_CACHE_DIR)

# Of the daemon's own files the client has none. The files in this directory stand in for their namesakes in base/.
CLIENT_LEFT_OUT = %/main.c cli/web_ui_deploy.c cli/template/catalog_job.c $(addprefix cli/git/,dockerfile_project.c git_fetch.c poll_and_deploy_job.c git_sandbox.c git_tree.c) \
  base/sandbox/% base/tree/tree_% base/tree/file_blocks.c base/dockerfile/staging.c base/offsite/offsite_ssh.c \
  $(patsubst %,base/%.c,log log_writer mem_tune net/connection_limit net/proxy os/fd_release os/mem_lock os/sd_notify os/user_namespace) \
  $(wildcard $(addprefix base/*/,$(notdir $(wildcard deploy/macos/*.c))))
CLIENT_STORE = git/git_source feature_level_of_state model network/encryption network/forward_auth network/host_ports network/route network/service_names \
  network/task_network offsite/offsite_advice offsite/offsite_database owner secret/secret_variable spec/autoscale_check \
  spec/docker_access spec/health_checks spec/lifecycle spec/options spec/pod_check spec/pre_start spec/privilege \
  spec/sleep_spec spec/stateful spec/swarm_template storage/datasets storage/host_path storage/per_replica \
  storage/slot_data storage/storage task/run_once
CLIENT_SRC = $(filter-out $(CLIENT_LEFT_OUT),$(CLI) $(BASE) $(wildcard cluster/api/*.c cluster/pki/*.c cluster/rpc/client*.c \
  deploy/macos/*.c)) $(CLIENT_STORE:%=store/%.c) $(addprefix cluster/,address.c backup.c rpc/wire.c) \
  $(filter $(addprefix build/records/,base/% store/% cluster/% cli/%),$(RECORDS))

CLIENT_CFLAGS = $(LANGUAGE_FLAGS) -I. -include deploy/macos/compat.h -MMD -MP -ffunction-sections -fdata-sections
CLIENT_CC_linux = $(CC) $(call zero_padding,$(CC)) $(WARN) -O0 $(CFLAGS)
CLIENT_LINK_linux = -Wl,--gc-sections -lnng $(MSGPACK) -lssl -lcrypto -lfyaml -ljansson -lpthread
CLIENT_AR_linux = ar
# A function that macOS 13 lacks must fail the build, not the start of the program.
MAC_CFLAGS = -O2 -g '-ffile-prefix-map=$(CURDIR)=.' -fstack-protector-strong -Wall -Werror -Wunguarded-availability -Ideploy/macos/include -I$(MAC)/empty
MAC_LINK = -Wl,-dead_strip -lnng -lmbedtls -lmsgpack-c -lssl -lcrypto -lfyaml -ljansson

CLIENT_DOWNLOADS = $(foreach file,$(if $(URL),$(wildcard $(LINUX)/wherry-$(VERSION)-linux-*.tar.xz)),\
  {"$(URL:%/=%)/$(notdir $(file))","$(firstword $(shell sha256sum $(file)))"}$(comma))

# client(SYSTEM): the rules for linux, arm64 or amd64. The archive's members are numbered, because dsymutil finds them by
# name. The linker signs the client, so it links once more to strip it, and no other tool rewrites the file.
define client
CLIENT_CC_$(1) ?= $$(ZIG) cc -target $$(MAC_TARGET_$(1)) $$(MAC_CFLAGS) -isystem $(MAC)/libraries-$(1)/include
CLIENT_LINK_$(1) ?= -L$(MAC)/libraries-$(1)/lib $$(MAC_LINK)
CLIENT_AR_$(1) ?= $$(ZIG) ar

$(MAC)/$(1)/%.o: %.c deploy/macos/macos.mk | $(if $(filter linux,$(1)),,$(MAC)/libraries-$(1) $(MAC)/empty)
	$$(call say,CC $$< for $(1))
	$$(Q)mkdir -p $$(@D) && $$(CLIENT_CC_$(1)) $$(CLIENT_CFLAGS) -c -o $$@ $$<

$(MAC)/$(1)/deploy/macos/compat.o: CLIENT_CFLAGS += -DCOMPAT_KEEP_NAMES=
$(MAC)/$(1)/deploy/macos/system.o: $(MAC)/downloads
$(MAC)/$(1)/deploy/macos/system.o: CLIENT_CFLAGS += -DDOWNLOADS='$$(CLIENT_DOWNLOADS)'
$(MAC)/$(1)/cli/machine/script.o: $$(EMBEDDED)
$(MAC)/$(1)/cli/machine/script.o: CLIENT_CFLAGS += -DEMBEDDED_SUM=$$(firstword $$(shell cat $$(EMBEDDED) | cksum))
$(MAC)/$(1)/cli/os/kit.o: $(O)/os-kit.tar
$(MAC)/$(1)/cli/os/kit.o: CLIENT_CFLAGS += -DOS_KIT='"$(O)/os-kit.tar"' -DEMBEDDED_SUM=0

$(MAC)/$(1)/wherry: $(MAC)/$(1)/deploy/macos/main.o $(CLIENT_SRC:%.c=$(MAC)/$(1)/%.o)
	$$(call say,LD $$@)
	$$(Q)rm -rf $$@.a $$@.members && mkdir $$@.members
	$$(Q)n=1000; for object in $$(filter-out $$<,$$^); do n=$$$$((n + 1)); ln $$$$object $$@.members/$$$$n-$$$$(basename $$$$object); done
	$$(Q)$$(CLIENT_AR_$(1)) qcs $$@.a $$@.members/*
	$$(Q)$$(CLIENT_CC_$(1)) -o $$@.unstripped $$< $$@.a $$(CLIENT_LINK_$(1))
	$$(Q)$$(CLIENT_CC_$(1)) $(if $(filter linux,$(1)),,-s) -o $$@ $$< $$@.a $$(CLIENT_LINK_$(1))
endef

ifneq ($(filter macos portable $(MAC)/% build/wherry-%,$(MAKECMDGOALS)),)
$(foreach system,linux arm64 amd64,$(eval $(call client,$(system))))
-include $(shell find $(MAC)/linux $(MAC)/arm64 $(MAC)/amd64 -name '*.d' 2>/dev/null)
endif

.PHONY: deps-macos has-zig macos portable $(MAC)/always
deps-macos: deps
	$(call install,debian-archive-keyring llvm perl xz-utils)

has-zig:
	@command -v $(ZIG) >/dev/null || { echo "the client for macOS requires zig 0.15: install it, or set ZIG" >&2; exit 1; }

$(MAC)/downloads: $(MAC)/always
	@[ -z '$(URL)' ] || [ '$(CLIENT_DOWNLOADS)' ] || { echo "URL requires LINUX, the folder with the Linux archives" >&2; exit 1; }
	@mkdir -p $(@D); echo '$(CLIENT_DOWNLOADS)' | cmp -s - $@ || echo '$(CLIENT_DOWNLOADS)' >$@

# darwin.h has what the client uses of these headers.
$(MAC)/empty:
	$(Q)mkdir -p $@/sys && touch $@/endian.h $@/sys/sysmacros.h $@/sys/xattr.h

$(MAC)/sources: deploy/macos/sources.sh
	$(call say,GET $@)
	$(Q)mkdir -p $(@D); $< $@ >$@.log 2>&1 || { tail -20 $@.log >&2; exit 1; }

$(MAC)/libraries-%: deploy/macos/libraries.sh $(MAC)/sources | has-zig
	$(call say,MAKE $@)
	$(Q)$< $(MAC)/sources $* $@ $$(command -v $(ZIG)) cc -target $(MAC_TARGET_$*) >$@.log 2>&1 || { tail -20 $@.log >&2; exit 1; }

portable: $(MAC)/linux/wherry
macos: $(foreach arch,arm64 amd64,build/wherry-$(VERSION)-darwin-$(arch).tar.xz)

build/wherry-$(VERSION)-darwin-%.tar.xz: $(MAC)/%/wherry $(MAC)/linux/wherry deploy/macos/pack.sh
	$(Q)deploy/macos/pack.sh $@ $< $(MAC)/linux/wherry $(MAC)/sources
