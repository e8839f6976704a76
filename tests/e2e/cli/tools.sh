#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The tools that build and test Wherry: groups of sources, counted skips, negative checks, and the record of long tests.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin tools 0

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
test_case "files that do not clash are one group" equal "$(groups a/one.c a/two.c)" "one two"
test_case "a file's macros do not reach the next" lacks note compile one
test_case "two private variables of one name stay apart" equal "$(groups a/one.c a/same.c)" ""
test_case "so does a file that would shadow one" equal "$(groups a/one.c a/shadows.c)" ""
test_case "and one whose header has that name" equal "$(groups a/one.c a/calls.c)$(groups a/calls.c a/one.c)" ""
falls_back() {
    equal "$(groups a/waits.c a/own.c)" "waits own" && compile waits | grep "file by file" &&
        equal "$(nm -g -j build/group.o | xargs)" "own pause waits" && grep -w a/own.c build/group.d
}
test_case "a clash with a system header is compiled file by file" falls_back
echo 'int broken(void) { int unused; return 0; }' >>a/own.c
test_case "a warning is that of the single file" says '^a/own.c:3:.*unused' compile waits

# --- skips and negative checks --------------------------------------------------------------------

counted() { # counted STRICT SCRIPT-TEXT: the runner's status, and the sums of passed, failed and skipped cases
    local counts=$LAB_RUN/counts
    rm -f "$counts"
    echo "$2" >"$LAB_RUN/script.sh"
    STRICT=$1 WHERRY_COUNTS=$counts WHERRY_TIMES='' WHERRY_FAILURES='' WHERRY_SKIPS='' "$top/tests/run_scripts.sh" "$LAB_RUN/script.sh" >/dev/null
    awk -v status=$? '{p += $1; f += $2; s += $3} END {print status ":", p, f, s}' "$counts"
}
# shellcheck disable=SC2016 # the script expands it
passes='echo "2 0 0" >>"$WHERRY_COUNTS"'
test_case "a skipped case is counted" equal "$(counted 0 "echo 'skip a: no disk'; $passes")" "0: 2 0 1"
test_case "in CI it fails" equal "$(counted 1 "echo 'skip a: no disk'")" "1: 0 1 0"
test_case "unless it is expected" equal "$(counted 1 "echo 'skip a: requires client 23'")" "0: 0 0 1"
test_case "missing outside files are not expected" equal "$(counted 1 "echo 'skip a: set KUBERNETES_SAMPLE to a directory'")" "1: 0 1 0"
test_case "a script that says nothing fails" equal "$(counted 0 true)" "1: 0 1 0"
test_case "so does one that negates a missing command" \
    equal "$(counted 0 ". $top/tests/e2e/lib/assertions.sh; ! no-such-command; $passes")" "1: 2 1 0"
in_lab() { counted 0 ". $top/tests/e2e/lib.sh; begin inner 0; test_case first true; $1; finish"; } # in_lab COMMANDS
test_case "an ignored timeout fails its script" outputs "1: 1 1 0" in_lab '(wait_for 0 it false) 2>/dev/null'
test_case "in a case, it fails that case" outputs "1: 2 1 0" in_lab 'test_case a eval "wait_for 0 it false; true"; test_case b true'
test_case "a wait that may time out fails nothing" outputs "0: 1 0 0" in_lab 'succeeds_within 0 wait_for 0 it false'
test_case "a script that gives up has not passed" outputs "1: 1 1 0" in_lab 'exit 1'
test_case "prints fails with its command" says 'failed with status 1' prints a sh -c 'echo a; false'
test_case "outputs takes no part for the whole" says "got 'ab'" outputs a echo ab
test_case "lacks fails with its command" says 'failed with status 1' lacks secret false
test_case "and with a match" says 'a secret' lacks secret echo a secret
test_case "not fails for a program that is missing" exits 1 not env no-such-command

# --- the record of long tests ---------------------------------------------------------------------

mkdir -p "$LAB_RUN"/repository/{tests,docs,node} && cd "$LAB_RUN/repository" && cp "$top/tests/long.sh" tests/ || exit 1
# shellcheck disable=SC2016 # make expands it
printf 'long-%%:\n\t@echo ran $*$(CUTS); [ ! -e ../broken-$* ]\nby-make:\n\t@tests/long.sh run e\n' >Makefile
unset MAKEFLAGS
commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -q -m test; }
ran() { tests/long.sh "$@" 2>/dev/null | sed -n 's/^ran //p' | xargs; }
git init -q -b main && commit && touch ../broken-a
test_case "long tests go on after a failed part" outputs "a b" ran resume a b
commit && rm ../broken-a
test_case "a failed part prevents a release" says '^a +failed on this code' tests/long.sh verdict a b
test_case "so does one that never ran" says '^c +has no result' tests/long.sh verdict b c
test_case "only what has not passed runs again, a failed part last" outputs "c a" ran resume a b c
test_case "a run overwrites the part's result" outputs 1 grep -c '^a ' tests/long_results
test_case "results count only once they are committed" says 'commit tests/long_results' tests/long.sh verdict a b c
touch docs/page.md README.md tests/new.sh && commit
test_case "they outlast changes of the manual and the tests" tests/long.sh verdict a b c
sed -i '/^b /s/ 2[0-9]*-/ 2000-/' tests/long_results && touch node/node.c && commit
test_case "they do not outlast a change of the product" says '^a +passed on other code' tests/long.sh verdict a b c
test_case "then the stalest part runs first" outputs "b a" ran resume a b
touch uncommitted
test_case "uncommitted changes are always tested" outputs "d a b" ran resume a b d
rm uncommitted
test_case "and that run is not recorded" outputs d ran resume a b d
test_case "a variable of make shortens a run" prints '^ran e10' make by-make CUTS=10
test_case "that run is not recorded either" prints 'has no result' tests/long.sh status e
test_case "the environment cannot shorten a run" equal "$(CUTS=10 ran run e)" e
test_case "turns go round" equal "$(ran turn 4 a b c) $(ran turn 5 a b c) $(ran turn 6 a b c)" "b c a"

# Each of the three parts notes its priority, and ends only when it has seen the others begin.
# shellcheck disable=SC2016
printf 'long-x long-y long-z: long-%%:\n\t@cd %s; nice >began-$*; timeout 60 sh -c "until ls began-x began-y began-z; do sleep 0.1; done"\n' \
    "$LAB_RUN" >>Makefile && commit
in_lanes() { TMPDIR=$LAB_RUN WAITING="b f y" COMPUTING=z tests/long.sh "$@"; }
test_case "three lanes run at once" in_lanes resume x y z
test_case "the results of all are recorded" outputs 3 grep -c '^[xyz] *passed' tests/long_results
test_case "only what computes has a lower priority" equal "$(cat "$LAB_RUN"/began-[xyz] | xargs)" "$(nice) $(nice) $(nice -n 5 nice)"
sed -i -E '/^[yb] /s/[0-9]+$/45/' tests/long_results
test_case "the status adds up the time of a lane" prints '^the waiting lane took 1.5 hours' in_lanes status b x y z
printf 'long-f:\n\t@false\n' >>Makefile && commit
test_case "a failure in a clone fails the run" says 'the logs of f are in' in_lanes resume f g
test_case "release-tag asks for the verdict" says '^never +has no result' make -C "$top" release-tag LONG_PARTS=never
finish
