# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# The assertions of all test scripts. Each prints what it found if it fails. Patterns are extended regular expressions,
# and a command's output includes its standard error.

# equal GOT WANTED: the two texts are the same.
equal() { [ "$1" = "$2" ] || { echo "got '$1', wanted '$2'"; return 1; }; }

# outputs TEXT COMMAND...: the command succeeds, and its output is exactly the text.
outputs() {
    local out
    out=$("${@:2}" 2>&1) || { echo "it failed with status $?: $out"; return 1; }
    [ "$out" = "$1" ] || { echo "got '$out', wanted '$1'"; return 1; }
}

# prints PATTERN COMMAND...: the command succeeds, and its output matches the pattern.
prints() {
    local out
    out=$("${@:2}" 2>&1) || { echo "it failed with status $?: $out"; return 1; }
    grep -qaE -- "$1" <<<"$out" || { echo "no '$1' in: $out"; return 1; }
}

# shows PATTERN COMMAND...: whatever its status, the output matches the pattern.
shows() {
    local out
    out=$("${@:2}" 2>&1)
    grep -qaE -- "$1" <<<"$out" || { echo "no '$1' in: $out"; return 1; }
}

# soon COMMAND...: the command, usually another assertion, succeeds within a minute.
soon() { wait_for 60 "$*" "$@" || { "$@"; return 1; }; }

# A bare "! COMMAND | grep" also passes when the command is broken. So each of the following, which check that something is
# absent or refused, names the way in which its command must end.

# lacks PATTERN COMMAND...: the command succeeds, and its output does not match the pattern.
lacks() {
    local out status
    out=$("${@:2}" 2>&1) || { echo "it failed with status $?: $out"; return 1; }
    grep -aE -- "$1" <<<"$out"
    status=$?
    [ $status = 1 ]
}

# has_but_lacks WANTED UNWANTED COMMAND...: whatever its status, the output matches the first pattern and not the second.
has_but_lacks() {
    local out
    out=$("${@:3}" 2>&1)
    grep -qaE -- "$1" <<<"$out" || { echo "it said: $out"; return 1; }
    exits 1 grep -aE -- "$2" <<<"$out"
}

# says PATTERN COMMAND...: the command fails, and its message matches the pattern.
says() {
    local pattern=$1 out
    shift
    if out=$("$@" 2>&1); then
        echo "it succeeded: $out"
        return 1
    fi
    grep -qE -- "$pattern" <<<"$out" || { echo "it said: $out"; return 1; }
}

# exits STATUS COMMAND...: the command ends with this status, such as grep's 1 for "no match" or curl's 7 for "refused".
exits() {
    local status=0
    "${@:2}" || status=$?
    [ $status = "$1" ] || { echo "it exited with status $status, not $1"; return 1; }
}

# allowing STATUS COMMAND...: the command succeeds or ends with this status, such as the 1 of "wherry status".
allowing() {
    local status=0
    "${@:2}" || status=$?
    [ $status = "$1" ] || return $status
}

# no_file_has -E|-F|-P PATTERN PATH...: the paths exist, and no file in them matches. The status of grep would not tell,
# because a running node deletes files while they are searched.
no_file_has() {
    local out
    [ $# -ge 3 ] && ls -d -- "${@:3}" >/dev/null || return 1
    out=$(LC_ALL=C grep -rlsa "$1" -e "$2" -- "${@:3}" 2>&1)
    [ -z "$out" ] || { echo "found in: $out"; return 1; }
}

# Bash calls this. A program that is not installed fails the script, even where a failure was expected.
command_not_found_handle() {
    echo "$1: command not found" >&2
    echo "FAIL ${BASH_SOURCE[1]:-}:${BASH_LINENO[0]}: command not found: $1" >>/proc/$$/fd/1
    [ -z "${WHERRY_COUNTS:-}" ] || echo "0 1 0" >>"$WHERRY_COUNTS"
    return 127
}
