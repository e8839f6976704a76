#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh PACKAGE...: install those that are missing, for the targets of the Makefile.
#
# The machine is somebody's own, so nothing is removed, and no service is started, restarted or enabled. A package that
# conflicts with an installed one is left out, because that one usually does the same job.
set -u
here=$(cd "$(dirname "$0")" && pwd)
export DEBIAN_FRONTEND=noninteractive LC_ALL=C NEEDRESTART_SUSPEND=1 SYSTEMD_OFFLINE=1

# Docker's containerd.io provides runc, for example.
# shellcheck disable=SC2016
installed=$(dpkg-query -W -f '${db:Status-Status} ${Architecture} ${Package}, ${Provides}\n' |
    sed -nE "s/^installed (all|$(dpkg --print-architecture)) //p" | tr , '\n' | awk 'NF {print $1}')
missing=()
for package; do grep -qxF -- "$package" <<<"$installed" || missing+=("$package"); done
[ ${#missing[@]} != 0 ] || exit 0

log=$(mktemp) || exit 1
trap 'rm -f "$log"' EXIT
logged() { "$@" >"$log" 2>&1 </dev/null || { tail -30 "$log" >&2; return 1; }; }
simulate() { apt-get install -qs --no-install-recommends "$@" 2>/dev/null; }
removed_by() { simulate "$@" | awk '$1 == "Remv" {print $2}' | xargs; }

logged apt-get update -q || echo "note   apt could not update all of its package lists"

wanted=("${missing[@]}")
if [ -n "$(removed_by "${missing[@]}")" ]; then
    wanted=()
    for package in "${missing[@]}"; do
        removed=$(removed_by "$package")
        if [ -z "$removed" ]; then
            wanted+=("$package")
        else
            echo "note   $package is left out, because installing it would remove $removed"
        fi
    done
fi
[ ${#wanted[@]} != 0 ] || exit 0

echo "Installing $(simulate "${wanted[@]}" | grep -c '^Inst ') packages for: ${wanted[*]}" | fold -sw 100
# A policy-rc.d would apply to the whole machine, would stay if this is killed, and does not prevent enabling.
logged apt-get install -qy --no-install-recommends --no-remove -o DPkg::Lock::Timeout=300 -o DPkg::Options::=--force-confold \
    -o "DPkg::Path=$here/no-services:/usr/sbin:/usr/bin:/sbin:/bin" "${wanted[@]}"
