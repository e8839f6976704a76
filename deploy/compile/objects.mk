# SPDX-License-Identifier: Apache-2.0
#
# How sources become objects. Reading the headers would take a third of the compiler's time, so neighbouring files are
# compiled together, in the groups that groups.awk makes. Packages, DEBUG=1 and COVERAGE=1 compile each file alone.

# These have options or prerequisites of their own, or not every binary that links their neighbours wants them.
SEPARATE = %/main.c cli/machine/script.c cli/os/kit.c $(VM_SHARED)
# These clash with their neighbours in ways that groups.awk cannot see, mostly through a system header.
SEPARATE += cli/builds/project_build.c cli/container/run.c node/api/network/link_advice.c node/backup/offsite/restore_test.c store/spec/options.c \
  $(addprefix runtime/,cri/pod/sandbox_files.c cri/stream/command.c image_helper/unpack/entry.c net/firewall/iptables_legacy.c net/netdev.c \
    net/traffic_watch.c net/netprobe.c net/tcp_connections.c)
include tests/replaced.mk

GROUPED := $(filter-out $(SEPARATE),$(BASE) $(STORE) $(CLUSTER) $(SCHEDULER) $(RUNTIME) $(NODE) $(CLI) $(FETCH) $(VM_SRC) \
  $(CRI_SRC) $(RECORDS))

# "sudo make deps" must not leave a build directory that belongs to root.
ifeq ($(filter debug coverage optimized,$(MODE))$(if $(filter-out clean deps% format check check-more check-long check-long-%,$(or $(MAKECMDGOALS),all)),,nothing),)
-include build/groups/groups.mk
endif

build/groups/groups.mk: $(GROUPED) $(shell find base store cluster scheduler runtime node cli -type d -o -name '*.h') \
  $(addprefix deploy/compile/,groups.awk objects.mk) tests/replaced.mk
	@mkdir -p $(addprefix $(@D)/,$(sort $(dir $(GROUPED))))
	@awk -v out=$(@D) -f deploy/compile/groups.awk $(filter $(FETCH_SHARED),$(GROUPED)) / \
	  $(filter-out $(FETCH_SHARED),$(GROUPED)) >$@.$$$$ && mv $@.$$$$ $@

# obj(SOURCES): the objects that have these sources, and perhaps their neighbours.
obj = $(sort $(foreach source,$(1),$(O)/$(basename $(or $(GROUP_OF_$(source)),$(source))).o))

$(O)/build/groups/%.o: build/groups/%.c deploy/compile/flags.mk | has-compiler $(CROSS)
	$(call say,CC $*.c and its group)
	$(Q)deploy/compile/group.sh $< $@ $(CC) $(ALL_CFLAGS)

$(O)/%.o: %.c deploy/compile/flags.mk | has-compiler $(CROSS)
	$(call say,CC $<)
	$(Q)mkdir -p $(@D) && $(CC) $(ALL_CFLAGS) -c -o $@ $<

# The kernel maps code in windows of 64 KiB. Linking the functions that an idle daemon calls side by side saves it a fifth
# of its resident memory. tests/bench/idle_functions.sh writes the list, and a line that is out of date does no harm.
$(O)/idle.ld: deploy/compile/idle_functions
	@mkdir -p $(@D)
	$(Q){ echo 'SECTIONS { .text.idle : {'; sed -E 's|(.*)\.c (.*)|*/\1.o(.text.\2 .text.\2.*)|' $<; \
	  echo '} } INSERT BEFORE .text;'; } >$@
