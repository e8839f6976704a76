# SPDX-License-Identifier: Apache-2.0
#
#   make docs         update the generated sections of docs/reference
#   make check-docs   fail if they are stale, or if a Compose key is not documented; part of make check-more

.PHONY: docs check-docs

$(O)/tests/docs/generate: $(O)/tests/docs/generate.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) -o $@ $< $(TEST_LIB) $(LIBS)

docs: $(O)/tests/docs/generate
	tests/docs/reference.sh write $<
	tests/docs/keys.sh

check-docs: $(O)/tests/docs/generate
	@tests/docs/reference.sh check $< && tests/docs/keys.sh && echo "ok     the reference matches the code" && { [ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"; }
