# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Patroni's demo: three PostgreSQL servers and three of etcd, which all announce the address of their own host name.
# A server exits if another has got its old address, so each needs a restart policy.
# HAProxy is left out, because Debian lacks the program that configures it. The client finds the primary by itself.

# Live volumes are saved one after the other, and a replica that is ahead of its primary never follows it again.
backs_up_live=no

prepare() {
    local files service
    files=$(published patroni/patroni@28f00cc1) && cp -r "$files"/docker{,-compose.yml} . || return 1
    {
        printf '%s\n' services: '  haproxy: {profiles: [unused]}'
        for service in {etcd,patroni}{1,2,3}; do echo "  $service: {restart: always, volumes: ['$service:/home/postgres']}"; done
        echo volumes: && printf '  %s: {}\n' {etcd,patroni}{1,2,3}
    } >docker-compose.override.yml
}

run_sql() { inside etcd1 psql "password=postgres connect_timeout=5 $1" -Atc "$2"; }
write() { run_sql 'host=patroni1,patroni2,patroni3 target_session_attrs=primary' "create table content$1 as select 'text $1'"; }

has() {
    local server
    for server in patroni{1,2,3}; do outputs "text $1" run_sql "host=$server" "select * from content$1" || return 1; done
}
