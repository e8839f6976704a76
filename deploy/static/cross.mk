# SPDX-License-Identifier: Apache-2.0
#
# make ARCH=arm64 …: the compilers for another kind of machine, its libraries, and what runs its programs here.

TRIPLET_amd64 = x86_64-linux-gnu
TRIPLET_arm64 = aarch64-linux-gnu
QEMU_amd64 = qemu-x86_64-static
QEMU_arm64 = qemu-aarch64-static
TRIPLET = $(or $(TRIPLET_$(ARCH)),$(error unsupported architecture '$(ARCH)': expected amd64 or arm64))
SYSROOT = build/libraries-$(ARCH)
# Debian's musl-gcc would run Debian's compiler.
MUSL = /usr/lib/$(TRIPLET:gnu=musl)
MUSL_CC = $(filter-out ccache,$(if $(SAN),gcc,$(CC))) -specs=$(MUSL)/musl-gcc.specs
STRIP = strip
OBJCOPY = objcopy

ifneq ($(ARCH),$(HOST_ARCH))
CROSS = $(SYSROOT)
# Debian's cross compiler is too old, so only its linker and libgcc are used.
CC := $(filter ccache,$(CC)) $(CLANG) --target=$(TRIPLET)
WARN = -Wall -Werror
MUSL_CC = $(CC) -nostdlibinc -isystem $(SYSROOT)$(subst /lib/,/include/,$(MUSL)) -B$(SYSROOT)$(MUSL) -L$(SYSROOT)$(MUSL)
STRIP = $(TRIPLET)-strip
OBJCOPY = $(TRIPLET)-objcopy
RUN = $(QEMU_$(ARCH)) -L /usr/$(TRIPLET)
ALL_CFLAGS += -isystem $(SYSROOT)/usr/include -isystem $(SYSROOT)/usr/include/$(TRIPLET)
endif

# Debug symbols are found by the build ID, which the linker leaves out unless asked.
MUSL_CC += $(if $(SYMBOLS),-Wl$(comma)--build-id)
