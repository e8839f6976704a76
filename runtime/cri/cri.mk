# SPDX-License-Identifier: Apache-2.0
#
#   sudo make deps-cri    install what building wherry-cri needs
#   make cri              wherry-cri, with wherry-shim and wherry-image beside it, in build/release/bin
#   make deb-cri          build/wherry-cri_VERSION_ARCH.deb, for this release of Debian
#
# The code of the CRI's messages is generated into build/cri from the definition that Debian 13 packages. Any other
# system gets that package unpacked into build/cri-api (fetch-proto.sh).

CRI_PACKAGES = protobuf-c-compiler libprotobuf-c-dev libnghttp2-dev libwslay-dev zlib1g-dev debian-archive-keyring
CRI_PACKAGES += $(if $(shell grep -s '^VERSION_CODENAME=trixie' /etc/os-release),$(CRI_API_PACKAGE))
CRI_LIBS = -lnghttp2 -lprotobuf-c -lwslay -lz
TEST_PACKAGES += $(CRI_PACKAGES)

CRI_API_PACKAGE = golang-github-kubernetes-cri-api-dev
CRI_PROTO_PATH = /usr/share/gocode/src/k8s.io/cri-api/pkg/apis/runtime/v1/api.proto
# Other versions have other fields.
CRI_API_INSTALLED := $(and $(wildcard $(CRI_PROTO_PATH)), \
  $(filter 0.32.%,$(shell dpkg-query -W -f '$${Version}' $(CRI_API_PACKAGE) 2>/dev/null)))
CRI_API_ROOT = $(if $(CRI_API_INSTALLED),,build/cri-api)
CRI_PROTO = $(CRI_API_ROOT)$(CRI_PROTO_PATH)
CRI_HEADER = build/cri/api.pb-c.h
CRI_CFLAGS = -isystem build/cri

CRI_TEST_SRC := $(wildcard tests/unit/cri/*.c tests/fuzz/fuzz_cri_*.c)
CRI_LIB = $(O)/libcri.a
CRI_CORE_LIB = $(O)/libcore.a

# The tests leave wherry-cri out where it cannot be built.
CRI_POSSIBLE := $(if $(CROSS),,$(and $(wildcard $(CRI_PROTO)),$(wildcard /usr/bin/protoc-c)))
CRI_LEFT_OUT = $(if $(CRI_POSSIBLE),,$(CRI_TEST_SRC))

.PHONY: cri deps-cri deb-cri cri-if-possible cri-header-if-possible cri-definition-if-possible

cri: $(addprefix $(O)/bin/,wherry-cri wherry-shim wherry-image)

deps-cri: deps
	$(call install,$(CRI_PACKAGES))

cri-if-possible: $(if $(CRI_POSSIBLE),cri)
cri-header-if-possible: $(if $(CRI_POSSIBLE),$(CRI_HEADER))
cri-definition-if-possible:
	@[ -e $(CRI_PROTO) ] || runtime/cri/fetch-proto.sh $(CRI_API_ROOT) || \
	  echo "note   wherry-cri is neither built nor tested: cannot get $(CRI_API_PACKAGE) from Debian 13's archive"

build/cri-api$(CRI_PROTO_PATH):
	$(call say,GET $(CRI_API_PACKAGE))
	$(Q)runtime/cri/fetch-proto.sh build/cri-api

$(CRI_HEADER): $(CRI_PROTO) runtime/cri/generate.sh
	$(call say,GEN $@)
	$(Q)runtime/cri/generate.sh $< $(@D)

# It is nearly all tables, so optimizing or instrumenting it would only cost a developer time.
$(O)/cri-api.o: $(CRI_HEADER)
	@mkdir -p $(@D)
	$(call say,CC build/cri/api.pb-c.c)
	$(Q)$(CC) $(LANGUAGE_FLAGS) $(if $(SYMBOLS),$(MODE_CFLAGS),-O0 -fPIE) -w -DNDEBUG -ffunction-sections -c -o $@ build/cri/api.pb-c.c

$(call obj,$(CRI_SRC) $(CRI_TEST_SRC)): $(CRI_HEADER)
$(call obj,$(CRI_SRC) $(CRI_TEST_SRC)): ALL_CFLAGS += $(CRI_CFLAGS)

$(CRI_LIB): $(call obj,$(filter-out runtime/cri/main.c,$(CRI_SRC))) $(O)/cri-api.o
	$(Q)rm -f $@; ar rcs $@ $^

# An archive, so that only the parts in use are linked.
$(CRI_CORE_LIB): $(call obj,$(BASE) $(RUNTIME) $(SHIM_SHARED) $(LLHTTP_SRC) \
  $(filter build/records/base/% build/records/runtime/%,$(RECORDS)))
	$(Q)rm -f $@; ar rcs $@ $^

$(O)/bin/wherry-cri: $(call obj,runtime/cri/main.c) $(CRI_LIB) $(CRI_CORE_LIB)
	@mkdir -p $(@D)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -Wl,--gc-sections -o $@ $^ $(CRI_LIBS) $(LIBS)

deb-cri: cri
	$(if $(CROSS),$(error wherry-cri is only built for this machine's architecture))
	deploy/cri/build.sh $(O)/bin $(DEB_VERSION) $(ARCH) build/wherry-cri_$(DEB_VERSION)_$(ARCH).deb \
	  $(CRI_API_ROOT)/usr/share/doc/$(CRI_API_PACKAGE)/copyright $(LLHTTP_LICENSE)
	$(call dbgsym,wherry-cri,wherry-cri wherry-shim wherry-image)

CRI_TESTS = $(patsubst %.c,$(O)/%,$(CRI_TEST_SRC))
$(CRI_TESTS): $(CRI_LIB)
$(CRI_TESTS): TEST_FIRST = $(CRI_LIB) $(CRI_LIBS)
