# SPDX-License-Identifier: Apache-2.0
#
#   make test TESTS=node/frontend/http [CASE=upload]   these unit test programs, or only their cases with that text in the name
#   make coverage [TESTS=...]                 line coverage of all or these unit tests: build/coverage/html/index.html
#   make compile_commands.json                for clangd and other tools
#   make check-lint                           clang-format, shellcheck, pyflakes, ESLint and actionlint; part of make check-more
#   sudo make screenshots                     the pictures of the web UI in docs/images

TEST_PACKAGES += shellcheck pyflakes3 gcovr

.PHONY: test coverage compile_commands.json check-lint check-lint-quick screenshots

SELECTED = $(if $(TESTS),$(TESTS:%=$(O)/tests/unit/%_test),$(UNIT))

$(UNIT): $(O)/tests/unit/case_filter.o
$(UNIT) $(SIM): $(O)/tests/check_state.o

test: $(SELECTED)
	@for program in $^; do $(if $(CASE),CMOCKA_TEST_FILTER='*$(CASE)*') $$program || exit; done

ifeq ($(MODE),coverage)
coverage: $(SELECTED)
	find $(O) -name '*.gcda' -delete
	tests/run.sh $^
	rm -rf $(O)/html && mkdir $(O)/html
	gcovr --root . --exclude tests/ --exclude build/ --print-summary --html-details $(O)/html/index.html $(O)
else
coverage:
	$(MAKE) COVERAGE=1 SAN= $@
endif

compile_commands.json:
	$(Q)find $(filter-out build/,$(wildcard */)) -name '*.c' | sort | jq -Rn --arg directory '$(CURDIR)' \
	  --arg compile '$(filter-out ccache -MMD -MP,$(CC) $(ALL_CFLAGS) $(CRI_CFLAGS))' \
	  '[inputs | {$$directory, file: ., command: "\($$compile) -c \(.)"}]' >$@

check-lint:
	tests/lint/lint.sh

check-lint-quick:
	QUICK=1 tests/lint/lint.sh

screenshots: all
	tests/ui/screenshots.sh
