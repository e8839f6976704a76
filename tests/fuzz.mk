# Fuzzing: each tests/fuzz/fuzz_NAME.c is a libFuzzer target; its seeds are tests/fuzz/corpus/NAME.
# `make fuzz` replays the seeds and then looks for new inputs for FUZZ_SECONDS each; what it finds
# stays in build/fuzz. `make fuzz-NAME` runs one of them.

FUZZ_SECONDS ?= 20
# 0: another one each time.
FUZZ_SEED ?= 0
FOUND = build/fuzz
FUZZ = $(patsubst tests/fuzz/fuzz_%.c,%,$(filter-out $(CRI_LEFT_OUT),$(wildcard tests/fuzz/fuzz_*.c)))

.PHONY: fuzz $(FUZZ:%=fuzz-%)

ifeq ($(SAN),)
fuzz $(FUZZ:%=fuzz-%):
	$(MAKE) SAN=address,undefined $@
else

$(O)/tests/fuzz/fuzz_%: $(O)/tests/fuzz/fuzz_%.o $(TEST_LIB)
	$(call say,LD $@)
	$(Q)$(CC) $(ALL_LDFLAGS) $(OWN_FIRST) -fsanitize=fuzzer -o $@ $(filter %.o,$^) $(TEST_FIRST) $(TEST_LIB) $(LIBS) $(FETCH_LIBS)

# In a recipe: count one failure, if somebody counts, and fail.
FUZZ_FAILED = tail -50 $(FOUND)/$*.log; [ -z "$$WHERRY_COUNTS" ] || echo "0 1 0" >>"$$WHERRY_COUNTS"; exit 1

$(FUZZ:%=fuzz-%): fuzz-%: $(O)/tests/fuzz/fuzz_%
	@mkdir -p $(FOUND)/found/$* tests/fuzz/corpus/$*
	@$< -runs=0 tests/fuzz/corpus/$* >$(FOUND)/$*.log 2>&1 || { $(FUZZ_FAILED); }
	@$< -max_total_time=$(FUZZ_SECONDS) -seed=$(FUZZ_SEED) -timeout=20 -rss_limit_mb=1024 \
	  -artifact_prefix=$(FOUND)/$*- $(FOUND)/found/$* tests/fuzz/corpus/$* \
	  >$(FOUND)/$*.log 2>&1 || { $(FUZZ_FAILED); }
	@echo "ok     fuzz/$* $$(tail -1 $(FOUND)/$*.log)"
	@[ -z "$$WHERRY_COUNTS" ] || echo "1 0 0" >>"$$WHERRY_COUNTS"

fuzz: $(FUZZ:%=fuzz-%)
endif
