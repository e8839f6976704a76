# SPDX-License-Identifier: Apache-2.0
#
# make ARCH=arm64 …: the compilers for another kind of machine, its libraries, and what runs its programs here.

TRIPLET_amd64 = x86_64-linux-gnu
TRIPLET_arm64 = aarch64-linux-gnu
QEMU_amd64 = qemu-x86_64-static
QEMU_arm64 = qemu-aarch64-static
TRIPLET = $(or $(TRIPLET_$(ARCH)),$(error unsupported architecture '$(ARCH)': expected amd64 or arm64))
SYSROOT = build/libraries-$(ARCH)
MUSL_GCC = musl-gcc
STRIP = strip
OBJCOPY = objcopy

ifneq ($(ARCH),$(HOST_ARCH))
CROSS = $(SYSROOT)
CC := $(if $(findstring ccache,$(CC)),ccache )$(TRIPLET)-gcc
MUSL_GCC = $(TRIPLET)-gcc -specs=$(SYSROOT)/usr/lib/$(TRIPLET:gnu=musl)/musl-gcc.specs
STRIP = $(TRIPLET)-strip
OBJCOPY = $(TRIPLET)-objcopy
RUN = $(QEMU_$(ARCH)) -L /usr/$(TRIPLET)
ALL_CFLAGS += -isystem $(SYSROOT)/usr/include -isystem $(SYSROOT)/usr/include/$(TRIPLET)
endif

# Debug symbols are found by the build ID, which musl's compiler leaves out unless asked.
MUSL_GCC += $(if $(SYMBOLS),-Wl$(comma)--build-id)
