# SPDX-License-Identifier: Apache-2.0
#
# llhttp, the HTTP parser. Debian 13 has it as a library. Debian 12 has only its C sources, in
# node-llhttp, and they are compiled from where that package installs them.

# The shell chooses, because a fresh machine has no package lists before the first install.
LLHTTP_PACKAGE = $$(apt-cache pkgnames libllhttp-dev | grep -x libllhttp-dev || echo node-llhttp)

LLHTTP_LIBS := $(shell pkg-config --libs-only-l libllhttp 2>/dev/null)
ifeq ($(LLHTTP_LIBS),)
LLHTTP_SRC = $(addprefix /usr/share/llhttp/,api.c http.c llhttp.c)
LLHTTP_LICENSE = /usr/share/doc/node-llhttp/copyright
ALL_CFLAGS += -isystem /usr/share/include/llhttp
# Strict mode is the only mode of llhttp 9.
$(LLHTTP_SRC:%.c=$(O)/%.o): ALL_CFLAGS += -w -DLLHTTP_STRICT_MODE=1

$(filter-out $(wildcard $(LLHTTP_SRC)),$(LLHTTP_SRC)):
	@echo "llhttp is not installed: run 'sudo make deps'" >&2; exit 1
endif
