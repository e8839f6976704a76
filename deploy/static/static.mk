# SPDX-License-Identifier: Apache-2.0
#
#   make static [ARCH=arm64]    wherry, wherry-shim and wherry-image without a need for any library, in $(O)/static
#   make deps-static            install what that takes, for the machine's own kind and for ARCH (root)
#
# Of this machine's kind they are linked with the static libraries that Debian's -dev packages have. For
# another kind those packages are unpacked below build/, and a cross compiler does the work.
#
# Why not shared libraries with a loader of their own: there are more of them (libarchive brings all of ICU),
# and /proc/self/exe, by which the daemon finds the other programs, would be the loader. musl would mean
# building every library.

STATIC_PACKAGES = libmbedtls-dev liblz4-dev libnghttp2-dev libzstd-dev zlib1g-dev libbrotli-dev liblzma-dev libbz2-dev
CROSS_PACKAGES = $(CLANG) gcc-$(subst _,-,$(TRIPLET)) libc6-dev-$(ARCH)-cross qemu-user-static debian-archive-keyring

# Debian 12 calls it libuv_a.
STATIC_UV := $(if $(wildcard /usr/lib/*/libuv_a.a),-luv_a,-luv)
# What Wherry's libraries need in turn; a shared one names it itself.
STATIC_LIBS := $(patsubst -luv,$(STATIC_UV),$(LIBS)) -lmbedtls -lmbedx509 -lmbedcrypto -llz4 -lzstd -lz -lm
STATIC_FETCH_LIBS := $(FETCH_LIBS) -lssl -lnghttp2 -lz -lzstd -lbrotlidec -lbrotlicommon -llz4 -llzma -lbz2 -lm

STATIC = $(O)/static

.PHONY: static deps-static
static: $(STATIC)/wherry $(STATIC)/wherry-shim $(STATIC)/wherry-image

deps-static: deps
	$(call install,$(STATIC_PACKAGES) $(if $(CROSS),$(CROSS_PACKAGES)))

# Tests for another kind of machine; of its libraries only the static ones are here.
ifdef CROSS
LIBS = -L$(SYSROOT)/usr/lib/$(TRIPLET) -Wl,--start-group $(STATIC_LIBS) -Wl,--end-group
FETCH_LIBS =
endif

LINKED_PACKAGES = $(filter-out libc6-dev,$(filter lib%-dev uthash-dev,$(PACKAGES))) $(STATIC_PACKAGES) musl-dev
# In Debian 13, libmsgpack-dev only depends on this one.
LINKED_PACKAGES += $(if $(filter -lmsgpack-c,$(MSGPACK)),libmsgpack-c-dev)
LINKED_PACKAGES += $(if $(LLHTTP_LIBS),libllhttp-dev)

$(SYSROOT): deploy/static/unpack.sh
	$(call say,GET $@)
	$(Q)mkdir -p build; deploy/static/unpack.sh $(ARCH) $@ $(if $(CROSS),$(filter-out libmnl-dev,$(LINKED_PACKAGES)) \
	  libbz2-1.0 libcmocka-dev libcmocka0) >$@.log 2>&1 || { cat $@.log >&2; exit 1; }

# The linker warns of functions that glibc would load libraries for; libc.c sees to them.
link_static = $(Q)$(CC) $(LDFLAGS) -static-pie -Wl,-z,relro,-z,now,--gc-sections,--build-id -L$(SYSROOT)/usr/lib/$(TRIPLET) \
  $(addprefix -T ,$(filter %.ld,$^)) -o $@ $(filter %.o,$^) -Wl,--start-group $(1) -Wl,--end-group >$@.log 2>&1 || { cat $@.log >&2; exit 1; }; rm $@.log

$(STATIC)/wherry: $(call obj,$(LIB_SRC) cli/main.c deploy/static/libc.c) $(IDLE_ORDER) | $(SYSROOT)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(call link_static,$(STATIC_LIBS))
	@[ $(MODE) != optimized ] || [ -e /usr/include/mbedtls/build_info.h ] || \
	  echo "warning: $@ contains Mbed TLS 2, which gets no more security fixes: build it on Debian 13" >&2

$(STATIC)/wherry-image: $(call obj,$(FETCH) $(FETCH_SHARED) deploy/static/libc.c deploy/static/wherry-image.c) | $(SYSROOT)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(call link_static,$(STATIC_FETCH_LIBS))

$(STATIC)/wherry-shim: $(O)/bin/wherry-shim
	@mkdir -p $(@D)
	$(Q)cp $< $@

# Programs for arm64, run by QEMU: no part of "make check", because of the minutes that building them takes.
.PHONY: check-arm64
ARM64_TESTS = $(patsubst %,build/release-arm64/tests/unit/%_test,base/mem base/cron base/netip store/record store/record_json \
  store/change store/token runtime/seccomp)
check-arm64: wherry
	$(MAKE) ARCH=arm64 static $(ARM64_TESTS)
	tests/arm64/check.sh $(ARM64_TESTS)
