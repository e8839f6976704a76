#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# module_names.sh: a header that was added since 0.8.0 must declare a function that begins with its name, so that a call
# tells where it lives. NAME_internal.h is for what the files of one module share.
cd "$(dirname "$0")/.." || exit 2
# Their functions have the names of the system's or the CRI's calls, are implemented in a file of 0.8.0, or are called in
# nearly every handler of the API.
EXCEPTIONS='deploy/macos/darwin|runtime/cri/service/runtime_info|runtime/cri/stats/stats|base/container/option_syntax'
EXCEPTIONS+='|runtime/container/lifecycle/state|runtime/net/dial_local_port|node/cluster/call/call'

files=$(tests/new_files.sh 22d5497)
case $? in
0) ;;
3) exit 0 ;;
*) exit 2 ;;
esac
# shellcheck disable=SC2016 # an awk program
grep '\.h$' <<<"$files" | grep -vE "^tests/|_internal\.h$|^($EXCEPTIONS)\.h$" | xargs awk '
    function judge() { if (has_function && !is_named) { print file ": no function begins with " name; status = 1 } }
    FNR == 1 { judge(); file = name = FILENAME; gsub(/.*\/|\.h$/, "", name); has_function = is_named = 0 }
    /^[a-z]/ && !/^typedef/ && /(^|[ *])[a-z][a-z0-9_]*\([^*]/ { has_function = 1; if ($0 ~ "(^|[ *])" name "[_(]") is_named = 1 }
    END { judge(); exit status }'
