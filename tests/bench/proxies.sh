#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The ingress beside Traefik and Caddy with their default settings. All three run on one node in one cgroup, and take
# turns in front of the same tasks: nginx, and a server that closes one connection in twenty without announcing it.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"
# shellcheck source=tests/e2e/lib/ingress/lib.sh
. "$top/tests/e2e/lib/ingress/lib.sh"
# shellcheck source=tests/bench/lib.sh
. "$top/tests/bench/lib.sh"
seconds=${BENCH_SECONDS:-5}
PATH=$PATH:$top/build/proxies/bin
{ command -v traefik && command -v caddy; } >/dev/null || micromamba create -q -y -p "$top/build/proxies" -c conda-forge traefik caddy >&2 ||
    { say "put traefik and caddy on PATH"; exit 1; }
begin bench-proxies 1
declare -A port=([wherry]=443 [traefik]=8443 [caddy]=9443) process task
trap 'kill "${process[traefik]}" "${process[caddy]}" 2>/dev/null; lab_down' EXIT
samples_begin proxies
load nginx 1
load busybox 1
libraries=$(for folder in /usr /lib /lib64; do [ ! -e $folder ] || echo -n "$folder:$folder:ro, "; done)
w 1 deploy -f "$(compose sites <<YAML
services:
  fast: {image: demo/nginx:1, x-wherry: {ingress: {host: fast.test, port: 80}}}
  rude:
    image: demo/busybox:1
    command: sh -c 'exec /usr/bin/python3 -S /app.py >/dev/null'
    environment: {VERSION: v1}
    volumes: [$libraries "$top/tests/e2e/lib/ingress/app.py:/app.py:ro"]
    x-wherry: {ingress: {host: rude.test, port: 80}}
YAML
)" >/dev/null || exit 1
for site in fast rude; do
    soon status_is 200 1 "https://$site.test/" || exit 1
    task[$site]=$(tell_proxy 1 "show servers state" | awk -v name="^sites.$site" '$4 ~ name {print $5; exit}')
done

pem=$LAB_RUN/peers.pem
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=peers -addext subjectAltName=DNS:fast.test,DNS:rude.test \
    -keyout "$pem" -out "$pem" 2>/dev/null || exit 1
cat >"$LAB_RUN/traefik.yaml" <<YAML
tls: {certificates: [{certFile: $pem, keyFile: $pem}]}
http:
  routers:
$(for site in fast rude; do echo "    $site: {rule: 'Host(\"$site.test\")', service: $site, tls: {}}"; done)
  services:
$(for site in fast rude; do echo "    $site: {loadBalancer: {servers: [{url: 'http://${task[$site]}'}]}}"; done)
YAML
{
    printf '%s\n' "{" "admin off" "auto_https off" "ocsp_stapling off" "persist_config off" "}"
    for site in fast rude; do printf '%s\n' "https://$site.test:${port[caddy]} {" "tls $pem $pem" "reverse_proxy ${task[$site]}:80" "}"; done
} >"$LAB_RUN/Caddyfile"

start_peer() { # start_peer PROGRAM ARGUMENT...
    local group
    HOME=$LAB_RUN nsenter --net="/run/netns/$LAB-1" "$@" >"$LAB_RUN/$1.out" 2>&1 &
    process[$1]=$!
    for group in $(host_cgroup_dirs 1 | grep '/ingress$'); do echo $! >"$group/cgroup.procs"; done
    soon status_is 200 1 "https://fast.test:${port[$1]}/" || exit 1
}
process[wherry]=$(proxy_pid 1)
start_peer traefik --global.checknewversion=false --global.sendanonymoususage=false "--entrypoints.https.address=:${port[traefik]}" \
    "--providers.file.filename=$LAB_RUN/traefik.yaml"
start_peer caddy run --config "$LAB_RUN/Caddyfile"

cat >"$LAB_RUN/get.lua" <<LUA
$(wrk_at 1)
function done(all)
    local e = all.errors
    print(all.requests, all.requests / all.duration * 1e6, e.connect + e.read + e.write + e.status + e.timeout)
end
LUA
cat "$LAB_RUN/get.lua" - >"$LAB_RUN/post.lua" <<<'wrk.method, wrk.body = "POST", string.rep("x", 1000)'
load_on() { wrk -t1 -c32 -d"${seconds}s" --timeout 10s -s "$LAB_RUN/$2.lua" "https://$3.test:${port[$1]}$4" | tail -1; } # load_on PROXY SCRIPT SITE PATH

for round in $(seq "$rounds"); do
    say "round $round"
    for method in get post; do
        for proxy in wherry traefik caddy; do
            cpu=$(cpu_of "${process[$proxy]}")
            read -r requests rate failed < <(load_on $proxy $method fast /host)
            [ "$failed" = 0 ] || { say "$failed requests through $proxy failed"; exit 1; }
            sample ${proxy}_$method "$rate"
            sample ${proxy}_${method}_cpu $((($(cpu_of "${process[$proxy]}") - cpu) * 1000 / requests))
        done
    done
    for proxy in wherry traefik caddy; do
        read -r requests rate failed < <(load_on $proxy post rude /drop/20)
        sample ${proxy}_failed $((failed * 100000 / requests))
    done
done

rows() {
    for peer in traefik caddy; do
        for method in get post; do
            echo "wherry_$method|${method^^} over https, 32 connections|requests/s||${peer}_$method|$peer"
            echo "wherry_${method}_cpu|${method^^}, the proxy's CPU time for each|µs||${peer}_${method}_cpu|$peer"
        done
        echo "wherry_failed|POSTs that fail if the server closes unannounced|of 100,000||${peer}_failed|$peer"
    done
}
table ""
