# SPDX-License-Identifier: Apache-2.0
#
# The web page: npm fetches the libraries of package-lock.json, esbuild bundles app/, and the result becomes a C file.
# Without them the programs are built without the page. PAGE=no asks for that, also of make deps, deb and tarball.

PAGE ?= yes
# Any npm will do, and Debian's brings some 400 packages.
PAGE_PACKAGES = $(if $(filter no,$(PAGE)),,esbuild $(if $(shell command -v npm),,npm))

.PHONY: page-look page-required

# The script touches the file only when it changes.
build/page/assets.c: page-look
	$(Q)node/page/build.sh build/page $(PAGE)

deb tarball: page-required
page-required: build/page/assets.c
	@[ $(PAGE) = no ] || [ -e build/page/licenses.txt ] || \
	  { echo "a package should have the web page: run 'sudo make deps', or say PAGE=no" >&2; exit 1; }
