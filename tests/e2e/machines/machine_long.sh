#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Bare Debian machines get the release before from a laptop, and "wherry upgrade" brings this one under load. Then a
# bundle, a jump host, a firewall and a password for sudo.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/machines/lib.sh"
name=machinelong bare=$top/build/bare
. "$top/tests/release/previous.sh"
"$top/tests/e2e/lib/machines/bare.sh" "$bare" && XZ_OPT=-0 flock "$top/build/deb.lock" make -sC "$top" OPTIMIZED=0 tarball >/dev/null || exit 1
"$top/deploy/demo/images.sh" "$images" notes >/dev/null || exit 1
machines_begin $name
version=$("$WHERRY" version | cut -d' ' -f2)
mkdir "$home/previous" "$home/www" "$home/shop"
cp "$previous"/wherry{,-shim,-image} "$home/previous"
cp "$top/build/wherry-$version-linux-$(dpkg --print-architecture).tar.xz" "$home/www/wherry.tar.xz"

# The laptop stands in for Debian's mirror.
libraries=$(sh -c '. "$0/common.sh"; . "$0/local.sh"; packages_of "$@"' "$top/cli/machine" "$previous"/wherry{,-image})
apt_repository "$home/www/debian" "$libraries, crun, ca-certificates" || exit 1
on 9 busybox httpd -h /root/www
for n in 1 2 3; do
    machine_up $n n$n "$bare"
    on $n sh -c "echo 'deb [trusted=yes] http://$PREFIX.9/debian ./' >/etc/apt/sources.list"
done
cat >"$home/shop/compose.yaml" <<'YAML'
services:
  many: &web
    image: demo/nginx:1
    pull_policy: never
    ports: ["8080:80"]
    healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1/"], interval: 2s}
    deploy: {replicas: 3}
  one: {<<: *web, ports: ["8081:80"], deploy: {replicas: 1}}
  notes: {image: "demo/notes:1", pull_policy: never}
YAML
test_case "a dry run checks a bare machine" prints 'can become node n1' laptop machine add --dry-run --from previous "$PREFIX.1"
test_case "and installs nothing" lacks . on 1 find /layers/usr -type f
begun=$SECONDS
test_case "three bare machines become a cluster" laptop machine add --minimal --from previous "$PREFIX".{1,2,3}
test_case "which runs an application" on 9 sh -c "wherry image load $images/nginx.tar && wherry image load $images/notes.tar && wherry deploy -f shop/compose.yaml"
echo "     From three bare machines to a deployed application: $((SECONDS - begun)) s"
test_case "the release before is exported" prints "host: $PREFIX.3" laptop machine export

# --- upgrade --------------------------------------------------------------------------------------
runs() { [ "$(laptop node ls --format '{version}' | sort -u)" = "$1" ]; }
ids() { laptop ps "$1" --json | jq -c '[.[] | select(.desired == "run") | .id]'; }
laptop exec shop.notes sh -c 'echo kept >/data/note'
many=$(ids shop.many) one=$(ids shop.one) clients=()
for target in 1:8080 2:8080 3:8081; do
    echo 'function delay() return 10 end' >"$LAB_RUN/$target.lua"
    wrk -t1 -c2 -d1h --timeout 30s -H 'Connection: close' -s "$LAB_RUN/$target.lua" "http://$PREFIX.$target/" >"$LAB_RUN/$target.wrk" &
    clients+=($!)
done
url=http://$PREFIX.9/wherry.tar.xz sum=$(sha256sum <"$home/www/wherry.tar.xz" | cut -c1-64)
mkdir "$home/broken"
cp "${WHERRY%/*}"/wherry-{shim,image} "$home/broken"
printf '#!/bin/sh\n[ "$1" = version ] && echo wherry 99\n' >"$home/broken/wherry"
chmod +x "$home/broken/wherry"
test_case "a release that does not start goes back" says 'all nodes are running their previous version' laptop upgrade --from broken
test_case "to $RELEASE" runs "$RELEASE"
test_case "a URL needs a checksum" says 'requires a checksum' laptop upgrade --from "$url"
test_case "the upgrade from a URL" laptop upgrade --from "$url" --sha256 "$sum"
test_case "all run this release" runs "$version"
kill -INT "${clients[@]}"
wait "${clients[@]}"
echo "     Requests meanwhile: $(awk '/requests in/ {n += $1} END {print n}' "$LAB_RUN"/*.wrk)"
none_failed() { [ "$(cat "$LAB_RUN"/*.wrk | grep -cE '[0-9]{3} requests in')" = 3 ] && ! grep -E 'errors|Non-2xx' "$LAB_RUN"/*.wrk; }
test_case "no request failed" none_failed
test_case "replicas ran on" [ "$(ids shop.many)" = "$many" ]
test_case "so did the only replica of a service" equal "$(ids shop.one)" "$one"
restart_and_read() { laptop restart shop.notes >/dev/null && laptop exec shop.notes cat /data/note; }
test_case "the data in a VOLUME survives the upgrade and the next restart" prints '^kept$' restart_and_read
test_case "an older release is refused" says 'is older' laptop upgrade --from previous n1
test_case "the cluster is removed" laptop machine rm --yes n1 n2 n3

# --- a bundle, for a machine without a mirror or a route ------------------------------------------
machine_up 4 far "$bare"
on 4 ip route del default
test_case "a bundle is written without a cluster" "$WHERRY" -H "unix://$LAB_RUN/none" bundle -o "$home/shop.bundle" \
    --images "$images/nginx.tar" --images "$images/notes.tar" "$home/shop/compose.yaml"
test_case "it brings all that a bare machine needs" laptop --context far machine add --bundle shop.bundle "$PREFIX.4"
test_case "and serves" wait_for 10 "the site" on 9 curl -fsS -m 2 "http://$PREFIX.4:8081/"
test_case "a second time it changes nothing" prints 'Nothing to do' laptop machine add --bundle shop.bundle

# --- a machine behind a jump host and ufw, whose sudo wants a password ----------------------------
machine_up 5 walled
on 5 sh -c "echo 'ops ALL=(ALL) ALL' >/etc/sudoers; echo ops:sesame | chpasswd; sed -i 's/^IPT_SYSCTL=.*//' /etc/default/ufw
    ufw logging off; ufw allow 22/tcp; ufw --force enable" >/dev/null 2>&1
on 9 ip route add unreachable "$PREFIX.5"
printf 'Host walled\n HostName %s\n ProxyJump %s\n' "$PREFIX.5" "$PREFIX.1" >>"$home/.ssh/config"
typing() { # the password, on a terminal, when it is asked for
    : >"$home/screen"
    on 9 sh -c "{ timeout 120 sh -c 'until grep -q Password screen; do sleep 0.2; done'; sleep 1; echo sesame; } | timeout --foreground 600 script -qefc 'wherry $*' screen"
}
test_case "without a terminal nobody is asked" says 'sudo requires a password' laptop --context walled machine add ops@walled
test_case "with one it is added, through ssh alone" prints 'has 1 node' typing --context walled machine add --open-firewall ops@walled
test_case "the firewall is open" prints 7400/tcp on 5 ufw status
test_case "the ports of replicated volumes are open too" prints 17400:17655/tcp on 5 ufw status
test_case "the password is not shown or kept" no_file_has -F sesame "$home/screen" "$home/.config"
on 5 sh -c "echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers"
test_case "a witness joins through it" laptop machine add --witness --from www/wherry.tar.xz "$PREFIX.2"
laptop machine export | sed 's/^  walled:/&\n    runtime: runc/' >"$home/cluster.yaml"
on 5 wherry lock on >/dev/null
test_case "another runtime, in a locked cluster" prints 'oci-runtime runc' laptop machine apply
test_case "the member has it, and is open again" prints '^on runc' on 5 wherry status --format '{lock} {oci_runtime}'
sed -i s/runc/none/ "$home/cluster.yaml"
test_case "options that do not work are taken back" says 'restored the previous options' laptop machine apply
test_case "both are removed" laptop machine rm --yes walled n2
test_case "and the firewall is closed again" lacks 740 on 5 ufw status
finish
