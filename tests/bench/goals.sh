#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the benchmarks that have goals, one after the other, and prints each result beside its goal. Their own tables go to
# build/bench/NAME.log. Without Nomad (see nomad.sh) or dockerd, the rows that compare with them stay empty.
#
#   goals.sh [NAME...]    only these of: network transfer proxies nomad swarm sleep stalls growth. The table has the earlier results of the rest.
# shellcheck source=tests/bench/lib.sh
. "$(dirname "$0")/lib.sh"
out=$top/build/bench
cd "$top/tests/bench" && mkdir -p "$out" || exit 2

run() {
    case $1 in
    network | transfer | proxies) BENCH_ROUNDS=${BENCH_ROUNDS:-3} BENCH_SECONDS=2 "./$1.sh" ;;
    nomad) ! command -v "${NOMAD:-nomad}" || ./nomad.sh ;;
    swarm) [ ! -x /usr/sbin/dockerd ] || BENCH_SECONDS=30 ./swarm.sh idle ;;
    sleep) BENCH_SECONDS=10 ./sleep_density.sh ;;
    growth) ./growth.sh ;;
    stalls) BENCH_ROUNDS=${BENCH_ROUNDS:-7} ./bench.sh --stalls ;;
    *) echo "no such benchmark" && false ;;
    esac
}

# median FILE:KEY, or FILE:KEY,FILE:KEY for the lesser of two. Prints nothing without samples.
median() {
    local source
    for source in ${1//,/ }; do
        samples=$out/${source%:*}.samples
        [ ! -e "$samples" ] || percentile "${source#*:}" 50
    done | sort -g | head -1
}

# What, the samples, those that they are divided by, and the goal.
rows() {
    cat <<'ROWS'
Requests through the tunnel, a new connection for each, against Swarm|network:tunnel_new_ratio||>= 1.1
The same on open connections|network:tunnel_http_ratio||>= 1.1
Encrypted network against bare WireGuard: bytes|network:encrypted_tcp_ratio||>= 0.9
The same: requests|network:encrypted_http_ratio||>= 0.85
Out of exec through another node, against socat over TLS|transfer:exec_far_tls_ratio||>= 0.8
Out of exec on one node, against docker exec|transfer:exec_near_docker_exec_ratio||>= 1
POSTs through the ingress, against Traefik|proxies:wherry_post|proxies:traefik_post|>= 1.2
POSTs through the ingress, against Caddy|proxies:wherry_post|proxies:caddy_post|>= 1.2
GETs through the ingress, against Traefik|proxies:wherry_get|proxies:traefik_get|>= 2
GETs through the ingress, against Caddy|proxies:wherry_get|proxies:caddy_get|>= 2
Deploying the 1,000th site, against the first|growth:last_deploy|growth:first_deploy|<= 1.5
Deploy 30 replicas: times faster than Nomad|versus-nomad:deploy|versus-wherry:deploy|>= 5
Update them: times faster than Nomad|versus-nomad:update|versus-wherry:update|>= 5
Idle node: times less proportional memory than the better peer|versus-nomad:idle_pss,swarm:idle_pss|versus-wherry:idle_pss|>= 15
Idle node: times less CPU time than the better peer|versus-nomad:idle_cpu,swarm:idle_cpu|versus-wherry:idle_cpu|>= 15
A visit to a sleeping site: p99 against the median|sleep-density:visit_p99|sleep-density:visit|<= 3
Longest stall of the event loop with 1,000 services, in ms|wherry:stall_load||<= 20
ROWS
}

status=0
[ $# -gt 0 ] || { rm -f "$out"/*.samples; set -- network transfer proxies nomad swarm sleep stalls growth; }
for name; do
    say "$name"
    run "$name" >"$out/$name.log" 2>&1 || { status=1; tail -5 "$out/$name.log" >&2; }
done
echo "| | Result | Goal | Met |"
echo "| --- | --: | --: | --- |"
while IFS='|' read -r what ours base goal; do
    awk -v what="$what" -v ours="$(median "$ours")" -v base="$(if [ -n "$base" ]; then median "$base"; else echo 1; fi)" -v goal="$goal" 'BEGIN {
        if (ours == "" || base + 0 == 0) { printf "| %s | | %s | not measured |\n", what, goal; exit }
        x = ours / base; limit = substr(goal, 4) + 0
        printf "| %s | %.*f | %s | %s |\n", what, x < 10 ? 2 : 0, x, goal, (goal ~ /^>/ ? x >= limit : x <= limit) ? "yes" : "no" }'
done < <(rows)
exit $status
