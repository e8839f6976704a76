# SPDX-License-Identifier: Apache-2.0
#
# The web page: npm fetches the libraries of package-lock.json, esbuild bundles app/, and the result becomes a C file.
# Without them the programs are built without the page. PAGE=no asks for that, also of make deps, deb and tarball.

PAGE ?= yes
PAGE_PACKAGES = $(if $(filter no,$(PAGE)),,esbuild)

.PHONY: page-look page-required page-copy

# The script touches the file only when it changes.
build/page/assets.c: page-look
	$(Q)node/frontend/ui/build.sh build/page $(PAGE)

deb tarball: page-required
page-required: build/page/assets.c
	@[ $(PAGE) = no ] || [ -e build/page/licenses.txt ] || \
	  { echo "the web UI was not built: install Node.js 26 and run 'sudo make deps', or set PAGE=no to package without it" >&2; exit 1; }

# make page-copy TO=FOLDER: give the built page to a copy of these sources, which then needs no PAGE_PACKAGES.
page-copy: page-required
	$(Q)flock build/page install -CD -m 644 -t '$(TO)/build/page' build/page/assets.c build/page/licenses.txt build/page/sources
