#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The ingress beside HAProxy with a static configuration: "bare" only forwards, "static" also chooses
# by host, sets the same headers, retries and logs, and "closing" also gives each request a new
# connection to the task, as the ingress does for a POST to a quiet site. All run on one member, in front of the same nginx,
# and take turns. The site is a host with one route, which is the cheapest case.
# Also: what an idle member takes with and without a site.
. "$(dirname "$0")/../e2e/lib.sh"
. "$top/tests/e2e/lib/ingress/lib.sh"
. "$top/tests/bench/lib.sh"
seconds=${BENCH_SECONDS:-5}
begin bench-ingress 1
trap 'kill $bare 2>/dev/null; lab_down' EXIT
samples_begin ingress
load nginx 1

site() { w 1 deploy -f "$(compose site <<<"services: {web: {image: demo/nginx:1, x-wherry: {ingress: $1}}}")" >/dev/null; }
site "[]" || exit 1
rss=$(memory_sum Rss "$(daemon_pid 1)") pss=$(memory_sum Pss "$(daemon_pid 1)")
site "{host: site.test, port: 80, allow-http: true}" && soon status_is 200 1 https://site.test/ || exit 1
ours=$(proxy_pid 1)
sample rss $(($(memory_sum Rss "$(daemon_pid 1)" "$ours") - rss))
sample pss $(($(memory_sum Pss "$(daemon_pid 1)" "$ours") - pss))

pem=$(echo "$LAB_RUN"/1/ingress/*.pem)
task=$(tell_proxy 1 "show servers state" | awk '$2 == "r0" && $4 ~ /:/ {print $5; exit}')
cat >"$LAB_RUN/bare.cfg" <<CONFIG
global
    maxconn 1000
ring access
    size 262144
defaults
    mode http
    timeout connect 5s
    timeout client 1m
    timeout server 1m
listen bare
    bind :8080
    bind :8443 ssl crt $pem
    server web $task:80
frontend static
    bind :9080
    bind :9443 ssl crt $pem
    bind :9444 ssl crt $pem
    log ring@access local0
    option httplog
    http-request del-header x-forwarded- -m beg
    http-request del-header Forwarded
    http-request set-header X-Forwarded-For %ci
    http-request set-header X-Real-IP %ci
    http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]
    use_backend closing if { dst_port 9444 }
    use_backend site if { req.hdr(host),field(1,:) -i site.test }
backend site
    retry-on conn-failure empty-response
    http-request disable-l7-retry unless METH_GET
    server web $task:80
backend closing
    option http-server-close
    server web $task:80
CONFIG
in_host 1 haproxy -D -f "$LAB_RUN/bare.cfg" -p "$LAB_RUN/bare" || exit 1
bare=$(cat "$LAB_RUN/bare")
# In the same cgroups, or the kernel shares out the processors differently.
for group in $(host_cgroup_dirs 1 | grep '/ingress$'); do echo "$bare" >"$group/cgroup.procs"; done

cat >"$LAB_RUN/wrk.lua" <<LUA
$(wrk_at 1)
function done(all, latency)
    local e = all.errors
    print(all.requests, all.requests / all.duration * 1e6, latency:percentile(99) / 1000,
          e.connect + e.read + e.write + e.status + e.timeout)
end
LUA
cat "$LAB_RUN/wrk.lua" - >"$LAB_RUN/post.lua" <<<'wrk.method, wrk.body = "POST", string.rep("x", 1000)'
measure() { # measure KEY URL PID [SCRIPT]
    local cpu requests rate p99 errors
    cpu=$(cpu_of "$3")
    read -r requests rate p99 errors < <(wrk -t1 -c32 -d"${seconds}s" -s "$LAB_RUN/${4:-wrk}.lua" "$2" | tail -1)
    [ "$errors" = 0 ] || { say "$2: $errors requests failed"; exit 1; }
    sample "$1" "$rate"
    sample "$1_p99" "$p99"
    sample "$1_cpu" $((($(cpu_of "$3") - cpu) * 1000000 / requests))
}
for round in $(seq "$rounds"); do
    say "round $round"
    measure http http://site.test/ "$ours"
    measure bare_http http://site.test:8080/ "$bare"
    measure static_http http://site.test:9080/ "$bare"
    measure https https://site.test/ "$ours"
    measure bare_https https://site.test:8443/ "$bare"
    measure static_https https://site.test:9443/ "$bare"
    measure post https://site.test/host "$ours" post
    measure static_post https://site.test:9443/host "$bare" post
    measure closing_post https://site.test:9444/host "$bare" post
done

rows() {
    for scheme in http https; do
        for peer in bare static; do
            target=$([ $peer != bare ] || echo "> 0.95 x")
            echo "$scheme|$scheme, 32 connections|requests/s|$target|${peer}_$scheme|$peer"
            echo "${scheme}_p99|$scheme, p99|ms||${peer}_${scheme}_p99|$peer"
            echo "${scheme}_cpu|$scheme, HAProxy's processor time a request|ns||${peer}_${scheme}_cpu|$peer"
        done
    done
    for peer in static closing; do
        echo "post|POST of 1 kB over https|requests/s||${peer}_post|$peer"
        echo "post_cpu|POST, HAProxy's processor time a request|ns||${peer}_post_cpu|$peer"
    done
    echo "rss|resident, more with a site|KiB|< 25 MB||"
    echo "pss|proportional (PSS), the same|KiB|||"
}
table
