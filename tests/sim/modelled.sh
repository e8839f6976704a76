#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Checks that the system simulation replaces exactly the functions in modelled.txt, and that no caller can bypass a model.
#
#   modelled.sh TEST-OBJECT... / REPLACEABLE-OBJECT... / OTHER-OBJECT...
#
# The last two are the product's. The replaceable ones are those of the listed sources: see tests/tests.mk.
set -o pipefail
list=tests/sim/modelled.txt
objects=()
for word; do [ "$word" = / ] || objects+=("$word"); done

nm -A -P --no-sort --defined-only "${objects[@]}" | awk -v list=$list -v arguments="$*" '
    function fail(text) { print list ": " text; failed = 1 }
    BEGIN {
        TEST = 0; OTHER = 2
        n = split(arguments, words)
        for (i = 1; i <= n; i++)
            if (words[i] == "/") part++
            else part_of[words[i]] = part + 0
        while ((getline <list) > 0) {
            if (/^#/ || !NF) continue
            if (/^ /) listed[$1] = source
            else if ((getline line <(source = $1)) < 0) fail(source " does not exist: correct its name")
        }
    }
    { object = substr($1, 1, length($1) - 1); is_global = $3 ~ /[TDBR]/ }
    part_of[object] == TEST { if (is_global) model[$2] = object; next }
    is_global { real[$2] = object; next }
    match($2, /\.(localalias|part|constprop|isra)/) { clone[object, substr($2, 1, RSTART - 1)] = $2 }
    END {
        for (name in model)
            if (name in real && !(name in listed))
                fail(model[name] " replaces " name " of " real[name] ": list it under its source file, or rename it if that is an accident")
        for (name in listed)
            if (!(name in real))
                fail("the product no longer exports " name ": rename or remove it, here and in its model")
            else if (!(name in model))
                fail("no model defines " name ", so the real one would run: define it in tests/sim/system, or remove it here")
            else if (part_of[real[name]] == OTHER)
                fail(name " is now in " real[name] ", where callers may inline it: list it under its new source file, not " listed[name])
            else if ((real[name], name) in clone)
                fail(real[name] " bypasses the model through " clone[real[name], name] ": give " name " __attribute__((noipa))")
        exit failed
    }' | sort >&2
