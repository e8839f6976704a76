# SPDX-License-Identifier: Apache-2.0
#
#   make optimized                                  the binaries that the following targets take, in build/optimized
#   make install [DESTDIR=…] [PREFIX=/usr/local]    programs, unit, completion, manual page, documents
#   make uninstall                                  … away again; 'wherry machine uninstall' first
#   make deb                                        build/wherry_VERSION_ARCH.deb, for this release of Debian
#   make deb-client                                 build/wherry-client_VERSION_ARCH.deb, without the daemon's service, for any release
#   make deb-vm                                     build/wherry-vm_VERSION_amd64.deb, for "runtime: vm"
#   make deb-cri                                    build/wherry-cri_VERSION_ARCH.deb, the runtime for Kubernetes nodes
#   make tarball                                    build/wherry-VERSION-linux-ARCH.tar.xz, for any Linux
#   make deb ARCH=arm64, make tarball ARCH=arm64    the same for another kind of machine, with no library needed
#   sudo make release [URL=…] [KEY=…]               build/download: all of these for Debian 12 and 13, with install.sh,
#                                                   checksums and an apt repository (deploy/release/publish.sh).
#                                                   With zig on PATH, or ZIG=…, also the client for macOS
#   make release-sources                            adds the sources of the libraries under the GPL and LGPL to it
#   make release-tag, release-sign, release-attach    the other steps of a release on GitHub (deploy/release/github.sh)
#
# The tarball and the client package take the packages of "make deps-static". Debug symbols go into a package
# NAME-dbgsym, and those of static binaries into build/wherry-VERSION-linux-ARCH-symbols.tar.gz.

DESTDIR ?=
PREFIX ?= /usr/local
UNITDIR ?=
VERSION = $(shell sed -n 's/.*WHERRY_VERSION "\(.*\)"/\1/p' node/node.h)
# A release names the Debian that a package is for, so that apt replaces it when the system is upgraded.
REVISION =
DEB_VERSION = $(VERSION)$(REVISION:%=-%)
STAGE = build/stage-$(ARCH)
ARCHIVE = wherry-$(VERSION)-linux-$(ARCH)
DOWNLOAD = build/download

.PHONY: optimized static-symbols install uninstall deb deb-client deb-vm tarball release release-sources release-tag release-sign release-attach

TEST_PACKAGES += gh libarchive-tools ruby

INSTALL = PREFIX='$(PREFIX)' DESTDIR='$(DESTDIR)' UNITDIR='$(UNITDIR)' deploy/install.sh

# "wherry machine add" has these built in. The assembler reads them, so only the checksum tells ccache of a change.
EMBEDDED = deploy/install.sh $(sort $(wildcard cli/machine/*.sh deploy/systemd/*))
$(O)/cli/machine/script.o: $(EMBEDDED)
$(O)/cli/machine/script.o: ALL_CFLAGS += -DEMBEDDED_SUM=$(firstword $(shell cat $(EMBEDDED) | cksum))

optimized: all

install: all
	PROGRAMS='$(abspath $(O)/bin)' $(INSTALL) install

uninstall:
	$(INSTALL) uninstall

# The programs as they are handed on: without what a debugger wants.
PACKED = wherry wherry-shim wherry-image
stripped = for name in $(PACKED); do $(STRIP) --strip-unneeded -o $(2)/$$name $(1)/$$name || exit; done

# dbgsym(PACKAGE,BINARIES): pack the symbols for a package that has just been made.
dbgsym = $(if $(SYMBOLS),deploy/debian/build-dbgsym.sh build/$(1)_$(DEB_VERSION)_$(ARCH).deb $(addprefix $(O)/bin/,$(2)))

# Not .tar.xz, because "wherry machine add --from DIRECTORY" would try to install that.
static-symbols: static
ifeq ($(MODE),optimized)
	rm -rf build/$(ARCHIVE)-symbols
	OBJCOPY=$(OBJCOPY) deploy/release/symbols.sh build/$(ARCHIVE)-symbols $(PACKED:%=$(STATIC)/%)
	deploy/release/archive.sh build/$(ARCHIVE)-symbols build/$(ARCHIVE)-symbols.tar.gz
endif

# What is linked into the binaries, for deploy/release/libraries.sh. With shared libraries, that is still the shim's libc,
# a library of headers, the web UI, and llhttp on Debian 12.
copyrights = $(patsubst %,$(2)/usr/share/doc/%/copyright,$(1))
INSIDE_ALWAYS = $(LLHTTP_LICENSE) $(if $(filter no,$(PAGE)),,node/frontend/ui/package-lock.json)
INSIDE_SHARED = $(INSIDE_ALWAYS) $(call copyrights,musl-dev uthash-dev)
NATIVE_TOOLCHAIN = $(call copyrights,libc6-dev) gcc=$(shell $(CC) -dumpfullversion)
CROSS_TOOLCHAIN = $(call copyrights,$(addsuffix -$(ARCH)-cross,libc6-dev libgcc-$(shell $(TRIPLET)-gcc -dumpversion)-dev))
INSIDE_STATIC = $(INSIDE_ALWAYS) $(if $(CROSS),$(CROSS_TOOLCHAIN),$(NATIVE_TOOLCHAIN)) $(call copyrights,libmnl-dev,$(SYSROOT)) \
  $(call copyrights,$(filter-out libmnl-dev,$(LINKED_PACKAGES)),$(CROSS))

# Linked with Debian's own libraries, which it keeps up to date; for another kind of machine with none. So is the client:
# "wherry machine add" copies its binaries to machines of any release.
DEB_STATIC = $(CROSS)$(filter deb-client,$@)
DEB_NAME = $(subst deb,wherry,$@)
DEB_STAGE = $(STAGE)$(subst deb,,$@)
deb: $(if $(CROSS),static static-symbols,all)
deb-client: static static-symbols
deb deb-client:
	rm -rf $(DEB_STAGE) $(DEB_STAGE).programs
	mkdir -p $(DEB_STAGE).programs
	$(call stripped,$(if $(DEB_STATIC),$(STATIC),$(O)/bin),$(DEB_STAGE).programs)
	PREFIX=/usr DESTDIR=$(abspath $(DEB_STAGE)) PROGRAMS=$(abspath $(DEB_STAGE).programs) RUN='$(RUN)' \
	  deploy/install.sh $(if $(filter deb-client,$@),client)
	@deploy/release/libraries.sh $(DEB_STAGE)/usr/share/doc/wherry $(if $(DEB_STATIC),$(INSIDE_STATIC),$(INSIDE_SHARED))
	deploy/debian/build.sh $(DEB_STAGE) $(DEB_VERSION) $(ARCH) build/$(DEB_NAME)_$(DEB_VERSION)_$(ARCH).deb $(DEB_NAME)
	$(if $(DEB_STATIC),,$(call dbgsym,wherry,$(PACKED)))

deb-vm: $(O)/bin/wherry-vm
	deploy/debian/build-vm.sh $< $(DEB_VERSION) build/wherry-vm_$(DEB_VERSION)_amd64.deb
	$(call dbgsym,wherry-vm,wherry-vm)

tarball: static static-symbols
	rm -rf build/$(ARCHIVE)
	mkdir -p build/$(ARCHIVE)/deploy
	$(call stripped,$(STATIC),build/$(ARCHIVE))
	cp -r deploy/install.sh README.md ADOPTERS.md LICENSE docs build/$(ARCHIVE)/
	cp -r deploy/systemd deploy/grafana build/$(ARCHIVE)/deploy/
	@deploy/release/libraries.sh build/$(ARCHIVE) $(INSIDE_STATIC)
	[ ! -e build/page/licenses.txt ] || cp build/page/licenses.txt build/$(ARCHIVE)/licenses/web-page
	XZ_OPT="$${XZ_OPT:--8}" deploy/release/archive.sh build/$(ARCHIVE) build/$(ARCHIVE).tar.xz

release: as-root
	$(call install,debootstrap debian-archive-keyring git gpg gpg-agent jq xz-utils $(PAGE_PACKAGES))
	@deploy/release/build.sh $(VERSION) $(DOWNLOAD)

release-sources:
	@deploy/release/sources.sh $(VERSION) $(DOWNLOAD)

release-tag release-sign release-attach: release-%:
	@deploy/release/github.sh $* $(VERSION) $(DOWNLOAD)
