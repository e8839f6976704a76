# SPDX-License-Identifier: Apache-2.0
#
# make -f previous.mk TOP=THIS-TREE, in the sources of a release before 0.11.0: its own Makefile, but with most files
# compiled in groups, as deploy/compile/objects.mk does today.

# Only what goes into "wherry" alone, and has no options of its own.
OTHERS = %/main.c cli/machine/script.c cli/os/kit.c $(addsuffix /%,$(addprefix runtime/,cri shim vm image_helper image/format))
# The image helper's files, where releases before 0.10.0 have them.
OTHERS += runtime/fetch/% $(foreach name,image_name image_manifest platform machine32,runtime/$(name).c runtime/image/$(name).c)
GROUPED := $(filter-out $(OTHERS),$(sort $(shell find store cluster scheduler runtime node cli -name '*.c')))
$(shell mkdir -p $(addprefix build/groups/,$(sort $(dir $(GROUPED)))) && \
  awk -v out=build/groups -f '$(TOP)/deploy/compile/groups.awk' $(GROUPED) >build/groups/groups.mk)
include build/groups/groups.mk
override obj = $(sort $(foreach source,$(1),$(O)/$(basename $(or $(GROUP_OF_$(source)),$(source))).o))

include Makefile

$(O)/build/groups/%.o: build/groups/%.c
	@'$(TOP)/deploy/compile/group.sh' $< $@ $(CC) $(ALL_CFLAGS)
