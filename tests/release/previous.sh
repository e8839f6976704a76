# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by tests that need the previous release: builds its programs from the repository's history
# into $previous. Without the history the test is skipped. $previous_level and $current_level are the feature levels of
# that release and of this tree.
# $RELEASE: which release; the latest by default. A script about what changed in 0.10.0 sets it to 0.9.0.
# $WHERRY_PREVIOUS: a folder with programs to use instead, such as those of another distribution.

RELEASE=${RELEASE:-0.11.0}
# shellcheck disable=SC2034
case $RELEASE in
0.8.0) commit=22d5497 previous_level=8 ;;
0.9.0) commit=41d6a19 previous_level=9 ;;
0.10.0) commit=2e1982f previous_level=10 ;;
0.11.0) commit=495361f previous_level=11 ;;
*) echo "FAIL $name: unknown release '$RELEASE'"; exit 1 ;;
esac
[ "$previous_level" -ge 12 ] || LAB_PROFILES=${LAB_PROFILES:+${LAB_PROFILES/tailscale/}} # these do not work beside it
previous=${WHERRY_PREVIOUS:-$top/build/previous/$commit}
# shellcheck disable=SC2034
current_level=$(sed -n 's/.* LEVEL_KNOWN = \([0-9]*\);.*/\1/p' "$top/store/feature_level_of_state.c")

skip() {
    echo "skip $name: $*"
    exit 0
}
history() { git -c safe.directory='*' -C "$top" "$@" 2>/dev/null; }

# 0.8.0 can damage its heap while it stops under load, and then hangs. Kill it as systemd would, but before it
# counts as down.
stop_for_upgrade() { # stop_for_upgrade N
    [ "$RELEASE" = 0.8.0 ] && cmp -s "/proc/$(daemon_pid "$1")/exe" "$previous/wherry" && [ -z "${WHERRY_PREVIOUS:-}" ] ||
        { daemon_stop "$1"; return; }
    kill -TERM "$(daemon_pid "$1")"
    timeout 1 tail -s 0.02 --pid="$(daemon_pid "$1")" -f /dev/null || daemon_kill "$1"
}

previous_build() {
    local source=$top/build/previous/source makefile=Makefile
    [ "$previous_level" -ge 11 ] || makefile=$top/tests/release/previous.mk
    flock 9
    [ ! -d "$previous" ] || return 0
    rm -rf "$source" "$previous.new" && mkdir -p "$source" &&
        history archive "$commit" | tar -xC "$source" &&
        env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -C "$source" -s -j"$(nproc)" -f "$makefile" \
            TOP="$top" CC=clang-22 CFLAGS="-O0 -g0" WARN=-w PAGE=no wherry wherry-shim wherry-image &&
        mkdir "$previous.new" && mv "$source"/wherry{,-shim,-image} "$previous.new" &&
        rm -rf "$source" && mv "$previous.new" "$previous"
} 9>"$top/build/previous.lock"

[ -d "$previous" ] || history cat-file -e $commit || skip "this copy has no history with the release before"
[ -d "$previous" ] || [ "$RELEASE" != 0.8.0 ] || pkg-config --max-version=0.16 raft || skip "release 0.8.0 builds only with the libraft of Debian 12"
test_case "release $RELEASE is built" previous_build
[ $failed = 0 ] || exit 1
