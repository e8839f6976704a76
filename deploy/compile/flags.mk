# SPDX-License-Identifier: Apache-2.0
#
# The kinds of build, each with its directory $(O) and its options for the compiler and the linker.

GCC_MAJOR = 16
# For the sanitizers, and to compile for another architecture.
CLANG = clang-22
LANGUAGE_FLAGS = -std=gnu23 -D_GNU_SOURCE
# zero_padding(COMPILER): without it, GCC's initializers leave padding and the rest of a union undefined. The kernel refuses
# a union bpf_attr with such bytes, and they would leak into messages and files. clang always clears them.
zero_padding = $(if $(findstring clang,$(1)),,-fzero-init-padding-bits=all)

SAN ?=
comma := ,
HOST_ARCH := $(shell dpkg --print-architecture 2>/dev/null)
ARCH = $(HOST_ARCH)
# What users get is optimized. Tests of the packaging pass OPTIMIZED=0 to pack the developer's objects instead. That counts
# only on the command line, and never reaches the roots in which "make release" builds.
OPTIMIZED := $(if $(filter optimized install deb deb-% tarball,$(MAKECMDGOALS)),1,0)
PLAIN_MODE = $(if $(filter 1,$(OPTIMIZED)),optimized,release)
MODE := $(if $(SAN),san-$(subst $(comma),-,$(SAN)),$(if $(filter 1,$(COVERAGE)),coverage,$(if $(filter 1,$(DEBUG)),debug,$(PLAIN_MODE))))
O := build/$(MODE)$(if $(filter-out $(HOST_ARCH),$(ARCH)),-$(ARCH))

# objects_in(BUILD-DIRECTORY,DIRECTORY): patterns for the objects of a directory of sources.
objects_in = $(1)/$(2)/%.o $(1)/build/groups/$(2)/%.o

WARN = -Wall -Wextra -Wshadow -Wconversion -Wformat=2 -Wswitch-enum -Wvla -Wmissing-prototypes \
  -Wstrict-prototypes -Wnull-dereference -Wpointer-arith -Wcast-align $(WERROR)
# A newer compiler knows more warnings. They should not stop a user's build.
WERROR := $(shell [ "$$($(CC) -dumpversion 2>&1 | cut -d. -f1)" -gt $(GCC_MAJOR) ] 2>/dev/null || echo -Werror)
HARDENED_CFLAGS = -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fPIE
HARDENED_LDFLAGS = -pie -Wl,-z,relro,-z,now
SYMBOLS =
IDLE_ORDER =
SHIM_SYMBOLS = -g0 -s
ifeq ($(MODE),optimized)
SYMBOLS = -g '-ffile-prefix-map=$(CURDIR)=.'
SHIM_SYMBOLS = $(SYMBOLS)
MODE_CFLAGS = -O2 -ffunction-sections $(SYMBOLS) $(HARDENED_CFLAGS)
IDLE_ORDER = $(O)/idle.ld
MODE_LDFLAGS = $(HARDENED_LDFLAGS) -Wl,--build-id
else ifeq ($(MODE),debug)
MODE_CFLAGS = -O0 -g3
else ifeq ($(MODE),coverage)
MODE_CFLAGS = -O0 --coverage -fprofile-update=atomic
MODE_LDFLAGS = --coverage
else ifeq ($(MODE),release)
# The developer's build. Optimizing is most of the compiler's work, so only the code in which a node computes gets all
# of it. The rest mostly waits for the kernel and for libraries, as "make bench-compile" shows.
OPTIMIZE = -Og
HOT = base store cluster scheduler
$(foreach dir,$(HOT),$(call objects_in,$(O),$(dir))): OPTIMIZE = -O2
MODE_CFLAGS = $(HARDENED_CFLAGS)
MODE_LDFLAGS = $(HARDENED_LDFLAGS)
else
# By clang, and so that fuzz targets can be linked with the same objects. Warnings are the release build's.
CC := $(filter ccache,$(CC)) $(CLANG)
CFLAGS ?= -O1 -gline-tables-only
WARN = -w
MODE_CFLAGS = -fsanitize=fuzzer-no-link,$(SAN) -fno-sanitize-recover=all -fno-omit-frame-pointer -fPIC \
  $(if $(findstring address,$(SAN)),-D__SANITIZE_ADDRESS__) $(if $(findstring thread,$(SAN)),-D__SANITIZE_THREAD__)
MODE_LDFLAGS = -fuse-ld=lld -fsanitize=$(SAN)
endif
ALL_CFLAGS = $(LANGUAGE_FLAGS) $(call zero_padding,$(CC)) -I. -MMD -MP $(WARN) $(OPTIMIZE) $(CFLAGS) $(MODE_CFLAGS)
ALL_LDFLAGS = $(LDFLAGS) -Wl,--as-needed $(MODE_LDFLAGS)

# An older compiler would only complain about an option.
.PHONY: has-compiler
has-compiler:
	@version=$$($(CC) -dumpversion 2>/dev/null); [ "$${version%%.*}" -ge $(GCC_MAJOR) ] 2>/dev/null || { \
	  echo "Wherry requires GCC $(GCC_MAJOR) or newer, but '$(strip $(CC))' is $${version:+version }$${version:-missing}:" \
	    "see \"Build tools\" in docs/start/install.md" >&2; exit 1; }
