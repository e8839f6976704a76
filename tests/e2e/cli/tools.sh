#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tools that build and test Wherry: groups of sources, counted skips, negative checks, and the record of long tests.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin tools 0
is() { [ "$1" = "$2" ] || { echo "'$1' is not '$2'"; return 1; }; }

# --- groups of sources ----------------------------------------------------------------------------

mkdir -p "$LAB_RUN"/tree/{a,build/groups/a} && cd "$LAB_RUN/tree" || exit 1
groups() { awk -v out=build/groups -f "$top/deploy/compile/groups.awk" "$@" | sed 's/^GROUP_OF_a\/\(.*\)\.c := .*/\1/' | xargs; }
compile() { "$top/deploy/compile/group.sh" "build/groups/a/$1.c" build/group.o gcc -I. -MMD -Wall -Werror; }
printf 'static int count;\n#define STEP 1\nint one(void) { return count += STEP; }\n' >a/one.c
printf 'int two(int STEP) { return STEP; }\n' >a/two.c
printf 'static int count;\nint same(void) { return count; }\n' >a/same.c
printf 'int shadows(int count) { return count; }\n' >a/shadows.c
printf 'int count(void);\n' >a/count.h
printf '#include "a/count.h"\nint calls(void) { return count(); }\n' >a/calls.c
printf 'static int pause(void) { return 1; }\nint own(void) { return pause(); }\n' >a/own.c
printf '#include <unistd.h>\nint waits(void) { return pause(); }\n' >a/waits.c
test_case "files that do not clash are one group" is "$(groups a/one.c a/two.c)" "one two"
test_case "a file's macros do not reach the next" lacks note compile one
test_case "two private variables of one name stay apart" is "$(groups a/one.c a/same.c)" ""
test_case "so does a file that would shadow one" is "$(groups a/one.c a/shadows.c)" ""
test_case "and one whose header has that name" is "$(groups a/one.c a/calls.c)$(groups a/calls.c a/one.c)" ""
falls_back() {
    is "$(groups a/waits.c a/own.c)" "waits own" && compile waits | grep "file by file" &&
        is "$(nm -g -j build/group.o | xargs)" "own pause waits" && grep -w a/own.c build/group.d
}
test_case "a clash with a system header is compiled file by file" falls_back
echo 'int broken(void) { int unused; return 0; }' >>a/own.c
test_case "a warning is that of the single file" says '^a/own.c:3:.*unused' compile waits

# --- skips and negative checks --------------------------------------------------------------------

counted() { # counted STRICT SCRIPT-TEXT: the runner's status, and the sums of passed, failed and skipped cases
    local counts=$LAB_RUN/counts
    rm -f "$counts"
    echo "$2" >"$LAB_RUN/script.sh"
    STRICT=$1 WHERRY_COUNTS=$counts WHERRY_TIMES='' WHERRY_FAILURES='' "$top/tests/run_scripts.sh" "$LAB_RUN/script.sh" >/dev/null
    awk -v status=$? '{p += $1; f += $2; s += $3} END {print status ":", p, f, s}' "$counts"
}
# shellcheck disable=SC2016 # the script expands it
passes='echo "2 0 0" >>"$WHERRY_COUNTS"'
test_case "a skipped case is counted" is "$(counted 0 "echo 'skip a: no disk'; $passes")" "0: 2 0 1"
test_case "in CI it fails" is "$(counted 1 "echo 'skip a: no disk'")" "1: 0 1 0"
test_case "unless it is expected" is "$(counted 1 "echo 'skip a: set KUBERNETES_SAMPLE to a directory'")" "0: 0 0 1"
test_case "a script that says nothing fails" is "$(counted 0 true)" "1: 0 1 0"
test_case "so does one that negates a missing command" \
    is "$(counted 0 ". $top/tests/e2e/lib/assertions.sh; ! no-such-command; $passes")" "1: 2 1 0"
test_case "lacks fails with its command" says 'failed with status 1' lacks secret false
test_case "and with a match" says 'a secret' lacks secret echo a secret
test_case "not fails for a program that is missing" exits 1 not env no-such-command

# --- the record of long tests ---------------------------------------------------------------------

mkdir -p "$LAB_RUN/repository/tests" && cd "$LAB_RUN/repository" && cp "$top"/tests/{long.sh,cpu_time.py} tests/ || exit 1
# shellcheck disable=SC2016 # make expands it
printf 'long-%%:\n\t@echo ran $*; [ $* != "$$BROKEN" ]\n' >Makefile
commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test; }
ran() { MAKE=make MAKEFLAGS='' WHERRY_TIMES='' tests/long.sh "$@" 2>/dev/null | sed -n 's/^ran //p' | xargs; }
git init -q -b main && commit
test_case "long tests go on after a failed part" is "$(BROKEN=a ran resume a b)" "a b"
test_case "only what has not passed runs again, a failed part last" is "$(ran resume a b c)" "c a"
commit && ran run a >/dev/null && commit
test_case "after a commit the stalest part runs first" is "$(ran resume a b c)" "b c a"
touch uncommitted
test_case "uncommitted changes are always tested" is "$(ran resume a b d)" "d a b"
rm uncommitted
test_case "and that run is not remembered" is "$(ran resume a b d)" "d"
test_case "turns go round" is "$(ran turn 4 a b c) $(ran turn 5 a b c) $(ran turn 6 a b c)" "b c a"
finish
