#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A package update replaces programs and libraries under running processes. That happens on an overlay which only the nodes have as /usr.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
begin updates 0
root=$LAB_DATA/2/machine # the lab unmounts what is below a node's directory
mkdir -p "$root" && mount -t tmpfs updates "$root" && mkdir "$root"/{upper,work,usr} &&
    mount -t overlay -o "lowerdir=/usr,upperdir=$root/upper,workdir=$root/work" updates "$root/usr" || exit 1
install /dev/stdin "$root/daemon" <<SCRIPT
#!/bin/sh
exec unshare --mount --propagation slave sh -c 'mount --bind "$root/usr" /usr && exec "\$@"' sh "${WHERRY_DAEMON:-$WHERRY}" "\$@"
SCRIPT
WHERRY_DAEMON=$root/daemon
host_up 1 && host_up 2 && cluster_form 1 2 && encrypt on || exit 1
load nginx 1 2
w 1 deploy -f "$(compose blog <<<'services: {web: {image: demo/nginx:1, deploy: {placement: {constraints: [node.hostname==n2]}}, x-wherry: {ingress: blog.test:80, failover: 10m}}}')" >/dev/null
for n in 1 2; do soon status_is 200 $n https://blog.test/; done

haproxy=$(readlink "/proc/$(proxy_pid 1)/exe")
cp "$haproxy" "$root/haproxy"
update() { install "${2:-$1}" "$root$1.new" && mv "$root$1.new" "$root$1"; } # update FILE [NEW-CONTENT]
is_current() { lacks 'r-xp.* /usr/.*deleted' cat "/proc/$(proxy_pid "$1")/maps"; }
are_current_when_asked() { w 1 status && is_current 1 && is_current 2; }
restarts() { w 1 status --json | jq -r '.[0].findings[] | select(.reason == "restart_needed") | "\(.level) \(.about) \(.text): \(.advice)"'; }
keep_asking() { until [ -e "$LAB_RUN/stop" ] || [ ! -d "$LAB_RUN" ]; do ask 1 https://blog.test/ -o /dev/null -w '%{http_code}\n'; sleep 0.2; done; }
ask_on_open_connection() { printf 'GET / HTTP/1.1\r\nHost: blog.test\r\n\r\n' >&$open && timeout 60 grep -m1 ^HTTP/ <&$open; }

keep_asking >"$LAB_RUN/codes" 2>&1 &
asker=$!
daemon_stop 1
exec {open}<>"/dev/tcp/$PREFIX.1/80"
ask_on_open_connection >/dev/null
update "$haproxy"
test_case "HAProxy runs from a replaced file" says deleted is_current 1
daemon_start 1
test_case "a daemon that starts reloads it" soon is_current 1
test_case "a connection from before is still served" ask_on_open_connection
exec {open}>&-
test_case "a running daemon reloads it too" soon are_current_when_asked

update "$(awk '/libcrypto/ {print $6; exit}' "/proc/$(proxy_pid 1)/maps")"
test_case "so it does after the update of a library" soon are_current_when_asked
test_case "the daemon's own restart is only a note" soon prints "^note n2 its daemon.*systemctl restart" restarts

pid=$(proxy_pid 1)
printf '#!/bin/sh\nexec %s -f %s "$@"\n' "$root/haproxy" "$haproxy.cfg" >"$root/refusing"
echo removed-keyword >"$root$haproxy.cfg"
update "$haproxy" "$root/refusing"
test_case "status reports an HAProxy that refuses its configuration" soon prints "^warning n1 its old HAProxy still serves.*unknown keyword" restarts
w 1 deploy -f "$(compose news <<<'services: {web: {image: demo/nginx:1, x-wherry: {ingress: news.test:80}}}')" >/dev/null
test_case "the old one takes a new site" soon status_is 200 1 https://news.test/
test_case "in the same process" outputs "$pid" proxy_pid 1
printf '#!/bin/sh\nexec %s "$@"\n' "$root/haproxy" >"$root/wrapper"
update "$haproxy" "$root/wrapper"
test_case "a working one ends the warning, even behind a wrapper" soon are_current_when_asked
pid=$(proxy_pid 1)
touch "$LAB_RUN/stop"
wait $asker
test_case "no request has failed" outputs 200 sort -u "$LAB_RUN/codes"

update "$(realpath "$(command -v wireguard-go)")"
test_case "status says how to restart wireguard-go" soon prints "^note n1 its WireGuard process.*'kill [0-9]+'" restarts
kill "$(restarts | sed -n "s/^note n1.*'kill \([0-9]*\)'.*/\1/p")"
test_case "which ends the note" soon has_but_lacks "n2 its WireGuard" "n1 its WireGuard" restarts
test_case "and the tunnel comes back" soon w 1 network check
test_case "the wrapper has caused no further reload" outputs "$pid" proxy_pid 1
finish
