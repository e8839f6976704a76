# SPDX-License-Identifier: Apache-2.0
#
#   make check-quick [SINCE=COMMIT]   layers, warnings, linters and sanitized unit tests, for what changed (changed.sh)

.PHONY: check-quick quick-lint quick-unit

ifneq ($(filter check-quick quick-%,$(MAKECMDGOALS)),)
CHANGED := $(shell SINCE=$(SINCE) tests/changed.sh files)
CHANGED_TESTS := $(filter-out $(CRI_LEFT_OUT),$(shell SINCE=$(SINCE) tests/changed.sh tests))
# Tests that include a changed header are not part of "all", so nothing else would compile them.
CHANGED_C := $(sort $(filter %.c,$(CHANGED)) $(if $(filter %.h,$(CHANGED)),$(shell \
  grep -rlF $(patsubst %,-e '"%"',$(filter %.h,$(CHANGED))) --include='*.c' tests)))
endif

check-quick:
	@$(MAKE) --no-print-directory -k -j$$(nproc) all check-symbols check-layers check-docs check-listed quick-lint \
	  $(call alone,$(CHANGED_C))
	@$(MAKE) --no-print-directory -j$$(nproc) $(QUICK_SAN) quick-unit

quick-lint: cri-header-if-possible
	@status=0; tests/lint/lint.sh $(CHANGED) || status=1; tests/tidy.sh $(CHANGED) && exit $$status

quick-unit: $(CHANGED_TESTS:%.c=$(O)/%)
	@$(if $^,tests/run.sh $^,echo "ok     no unit test concerns the change")
