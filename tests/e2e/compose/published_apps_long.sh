#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Real programs with their published Compose files and entry scripts, on Docker and on three nodes. A client uses each after its
# first start, an update and a reboot, and on Wherry also after a drain and a restore. lib/published/lib.sh says how to add one.
#
#   PUBLISHED_APPS    a directory with the checkouts that --sources lists, each called OWNER+REPOSITORY
#   APPS, ENGINES     limit a run, as in APPS="gitea caddy" ENGINES=docker
#   LABS              how many labs run side by side: 3, or 1 if APPS is set
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/machines/lib.sh
. "$top/tests/e2e/lib/machines/lib.sh"
# shellcheck source=tests/e2e/lib/apps/lib.sh
. "$top/tests/e2e/lib/apps/lib.sh"
# shellcheck source=tests/e2e/lib/published/lib.sh
. "$top/tests/e2e/lib/published/lib.sh"
[ "${1:-}" != --sources ] || { grep -rhoP 'published \K\S+@\w+' "$recipes"/{apps,images} | sort -u; exit; }
[ -d "${PUBLISHED_APPS:-}" ] || { echo "skip published applications: set PUBLISHED_APPS to a directory"; exit; }
PUBLISHED_APPS=$(realpath "$PUBLISHED_APPS")
"$top/tests/differential/get_docker.sh" "$top/build/docker" || exit 1

# Each lab is a run of this script, and takes the next application that has no directory in $TAKEN_APPS yet.
if [ -z "${TAKEN_APPS:-}" ]; then
    taken=$(mktemp -d) || exit 1
    trap 'rm -r "$taken"' EXIT
    [ -z "${APPS:-}" ] || LABS=${LABS:-1}
    seq "${LABS:-3}" | xargs -P 0 -I % env "TAKEN_APPS=$taken" "LAB_SUFFIX=${LAB_SUFFIX:-}%" bash "$0"
    exit
fi

apps_begin published "${WHERRY%/*}" 9
LAB_PROFILES=systemd start_machine 4

# Applications look for updates and call their makers. The laptop is the LAN's router, and has no way out.
ip -n "$LAB-lan" link set p0 nomaster
ip -n "$LAB-9" route del default
ip -n "$LAB-9" address add "$PREFIX.254/24" dev eth0
in_host 9 sysctl -qw net.ipv4.ip_forward=1

mkdir "$LAB_DATA/backups"
engines=${ENGINES:-docker wherry}
[[ $engines != *docker* ]] || test_case "Docker starts" docker_boot
[[ $engines != *wherry* ]] ||
    test_case "the cluster has a backup target" client backup target set --key-out recovery.key --schedule off "$LAB_DATA/backups"
for application in ${APPS:-$(basename -s .sh "$recipes"/apps/*.sh)}; do
    mkdir "$TAKEN_APPS/$application" 2>/dev/null || continue
    for target in $engines; do run_app "$application" "$target"; done
done
finish
