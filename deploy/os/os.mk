# SPDX-License-Identifier: Apache-2.0
#
# "wherry os" has the files of this directory built in, as one archive. The assembler reads it, so only the checksum tells
# ccache of a change.

OS_KIT := $(sort $(shell find deploy/os -type f ! -name os.mk))
$(OS_KIT): ; # or make would build a file NAME from NAME.sh
$(O)/os-kit.tar: $(OS_KIT) $(addsuffix /.,$(shell find deploy/os -type d))
	@mkdir -p $(@D)
	$(Q)tar -C deploy/os --format=ustar --owner=0 --group=0 --numeric-owner --mode=a=rX,u+w --mtime=@0 -cf $@ $(OS_KIT:deploy/os/%=%)
$(O)/cli/os/kit.o: $(O)/os-kit.tar
$(O)/cli/os/kit.o: ALL_CFLAGS += -DOS_KIT='"$(O)/os-kit.tar"' -DEMBEDDED_SUM=$(firstword $(shell cat $(OS_KIT) | cksum))
