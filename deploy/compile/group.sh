#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# group.sh GROUP OBJECT COMPILER [OPTION...]: compile a file that groups.awk wrote.
#
# If the compiler has anything to say, the group's sources are compiled one by one and linked into OBJECT. So messages
# are those of the single file, and files that clash only in a group do not stop the build.
group=$1 object=$2
shift 2
mkdir -p "${object%/*}"
said=$("$@" -c -o "$object" "$group" 2>&1) && [ -z "$said" ] && exit 0

parts=$(mktemp -d) || exit 1
trap 'rm -rf "$parts"' EXIT
n=0
sed -n 's/^#include "\(.*\)"$/\1/p' "$group" | while read -r source; do
    n=$((n + 1))
    "$@" -MT "$object" -c -o "$parts/$n.o" "$source" || exit 1
    echo "$source:" >>"$parts/$n.d"
done || exit 1
cat "$parts"/*.d >"${object%.o}.d"
echo "  note: the group of ${group#build/groups/} was compiled file by file: $(echo "$said" | grep -m1 -E 'error|warning')"
# The compiler knows the linker for its architecture.
[ "$1" != ccache ] || shift
case $2 in --target=*) target=$2 ;; *) target= ;; esac
"$1" ${target:+"$target"} -r -nostdlib -o "$object" "$parts"/*.o
