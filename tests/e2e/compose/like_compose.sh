#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What users of Docker Compose count on: names in containers, the networks of other projects, and
# commands in the project's directory.
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
begin like 0

# The node has a search domain, and a router that knows it.
host_net 1
setpriv --pdeathsig TERM nsenter --net="/run/netns/$LAB-1" dnsmasq -k -C /dev/null -u root -g root --pid-file= --no-resolv --no-hosts \
    --bind-interfaces --listen-address=127.0.0.2 --local=/#/ --host-record=nas.home.arpa,192.0.2.7 --host-record=bare,192.0.2.8 &
router=$!
printf 'nameserver 127.0.0.2\nsearch corp.test home.arpa\n' >"$LAB_RUN/resolv.conf"
cat >"$LAB_RUN/daemon" <<END
#!/bin/sh
exec unshare -m --propagation slave sh -c 'mount --bind "\$0" /etc/resolv.conf && exec "\$@"' \
    "$LAB_RUN/resolv.conf" "$WHERRY" "\$@"
END
chmod +x "$LAB_RUN/daemon"
WHERRY=$LAB_RUN/daemon daemon_start 1
cluster_form 1
load busybox 1

shop=$(dirname "$(compose shop <<'YAML'
x-sleeper: &sleeper {image: "demo/busybox:1", command: sleep 9999 &, stop_grace_period: 0s}
services:
  cache:
    <<: *sleeper
    container_name: the-cache
    command: # httpd takes no names
      - sh
      - -c
      - |
        address() { ping -c1 -w1 $$1 | sed -n '1s/.*(\(.*\)).*/\1/p'; }
        httpd -p $$(address the-cache):81 -h /etc && exec httpd -f -p $$(address cache):80 -h /etc
  web:
    <<: *sleeper
    environment: {A: file, B: file}
    ports: ["8080:80"]
    depends_on: [cache]
    volumes: ["./note:/note:ro", "data:/data"]
    secrets: [certs]
  picky: {<<: *sleeper, dns_search: corp.test}
volumes: {data: }
secrets: {certs: {file: certs}}
YAML
)")
mkdir "$shop/certs"
echo key >"$shop/certs/key.pem"
echo note >"$shop/note"
echo "# put your changes here" >"$shop/compose.override.yaml"
blog=$(compose blog <<'YAML'
services:
  web: {image: "demo/busybox:1", command: [sh, -c, "exec sleep 9999", "&&", x], stop_grace_period: 0s, network_mode: shop_default}
YAML
)

in_shop() { (cd "$shop" && w 1 "$@"); }
prints() { # prints TEXT COMMAND...
    local wanted=$1 got
    shift
    got=$("$@") && [ "$got" = "$wanted" ] && return
    echo "it printed: $got"
    return 1
}
exits_with() { # exits_with STATUS PATTERN ARGUMENT...
    local wanted=$1 pattern=$2 out
    shift 2
    out=$(in_shop "$@" 2>&1)
    [ $? = "$wanted" ] && grep -E -- "$pattern" <<<"$out" && return
    echo "it said: $out"
    return 1
}
resolves() { w 1 exec "$1" sh -c "ping -c1 -w1 $2 2>&1; true" | grep -F "($3)"; } # resolves TASK NAME ADDRESS

test_case "a project with an empty override file is deployed" in_shop deploy
test_case "a server can listen on its service's name" w 1 exec shop.web wget -qO- http://cache/hostname
test_case "a server can listen on its container_name" w 1 exec shop.web wget -qO- http://the-cache:81/hostname
test_case "a short name is found in the node's search domains" resolves shop.web nas 192.0.2.7
test_case "a short name is found without a domain" resolves shop.web bare 192.0.2.8
test_case "dns_search replaces the node's search domains" not resolves shop.picky nas 192.0.2.7
test_case "a secret may be a directory" prints key w 1 exec shop.web cat /run/secrets/certs/key.pem

test_case "an admin's stack joins the network of another" w 1 deploy -f "$blog"
test_case "a name may end in its network" w 1 exec blog.web wget -qO- http://cache.shop_default/hostname
sed -i 's|\[sh, .*x\]|sh -c "exec sleep 9999" \&\& x|' "$blog"
test_case "a service that runs with shell operators as arguments is not replaced" w 1 plan --exit-code -f "$blog"
reverse_name() {
    w 1 container run -d --name one --network shop_default --stop-timeout 0 demo/busybox:1 sleep 9999 &&
        w 1 exec blog.web sh -c 'nslookup "$(ping -c1 one.shop_default | sed -n "1s/.*(\(.*\)).*/\1/p")"' | grep 'name = one.shop_default'
}
test_case "the address of a container has the name CONTAINER.NETWORK" reverse_name

test_case "elsewhere a name of two stacks is ambiguous" says ambiguous w 1 logs web
test_case "logs means the service of the working directory" in_shop logs web
test_case "exec means the service of the working directory" prints note in_shop exec web cat /note
w 1 exec shop.web sh -c 'echo kept >/data/file'
test_case "run takes a service's environment, mounts, secrets and networks" prints "file option note kept key cache-1" \
    in_shop run --rm -e B=option web sh -c 'echo $A $B $(cat /note /data/file /run/secrets/certs/key.pem; wget -qO- cache/hostname)'
test_case "run of a service exits with the command's status" exits_with 7 "" run --service web sh -c 'exit 7'
only_its_services() { [ "$(w 1 ls --json shop | jq length)" = 3 ] && in_shop plan --exit-code; }
test_case "run of a service leaves the stack as it was" wait_for 10 "the jobs' removal" only_its_services
test_case "run of a service refuses an option that it would drop" exits_with 2 "running a service accepts only" run --memory 1g web true
interrupted() {
    local pid
    w 1 stop shop.cache || return 1
    (cd "$shop" && exec "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" run web true 2>"$LAB_RUN/waits") &
    pid=$!
    wait_for 10 "the job" grep -q "waits for" "$LAB_RUN/waits"
    kill -TERM "$pid"
    wait "$pid"
    [ $? = 143 ] && w 1 start shop.cache && wait_for 10 "its removal" only_its_services
}
test_case "a run that is interrupted while it waits does not start later" interrupted
docker_stack_services() {
    curl -fsSG --unix-socket "$LAB_RUN/1/docker.sock" --data-urlencode 'filters={"label":["com.docker.stack.namespace=shop"]}' http://localhost/services
}
outlasts_prune() {
    local run status
    in_shop run web sh -c 'echo half; until [ -e /data/go-on ]; do sleep 0.1; done; echo whole' >"$LAB_RUN/one-off" 2>&1 &
    run=$!
    soon grep half "$LAB_RUN/one-off" && in_shop deploy --prune && has_but_lacks shop_web web-run docker_stack_services
    status=$?
    w 1 exec shop.web touch /data/go-on && wait "$run" && grep whole "$LAB_RUN/one-off" && equal "$status" 0
}
test_case "a run outlasts a prune, and Docker's client would not prune it either" outlasts_prune
w 1 image tag demo/busybox:1 web >/dev/null
test_case "an image with a service's name runs as an image" exits_with 1 "add --service" run --rm web test -e /note
test_case "run as an unknown user fails" exits_with 125 "user 'ghost' is not in" run --rm -u ghost demo/busybox:1 true
frees_its_volume() {
    for _ in 1 2 3 4 5; do w 1 run --rm -v scratch:/d demo/busybox:1 touch /d/x && w 1 volume rm scratch || return 1; done
}
test_case "run --rm returns when its volume is free" frees_its_volume
test_case "run of a directory exits with 126" exits_with 126 "" run --rm demo/busybox:1 /etc
kill "$router"
finish
