# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What the tests of builds share. Source it after begin.
export XDG_CACHE_HOME=$LAB_RUN/cache XDG_CONFIG_HOME=$LAB_RUN/config
idle='command: [sleep, "100000"], stop_grace_period: 1ms, x-wherry: {drain: 0s}'
shown=$LAB_RUN/out

# project NAME BUILD [KEYS]: enter a project with the service web; standard input is its Dockerfile
project() {
    cd "$(dirname "$(compose "$1" <<<"services: {web: {build: $2, $idle${3:+, $3}}}")")" && cat >Dockerfile
}

shows() { # shows PATTERN COMMAND...: succeeds, and its output, kept in $shown, has the pattern
    "${@:2}" >"$shown" 2>&1 || { cat "$shown"; return 1; }
    showed "$1"
}

showed() { grep -qE -- "$1" "$shown" || { cat "$shown"; return 1; }; }

holds() { # holds SERVICE FILE TEXT
    diff <(echo "$3") <(w 1 exec "$1" cat "$2" </dev/null)
}

task_of() { tasks 1 "$1" | jq '.[] | select(.desired == "run") | .id'; }

no_traces() { # no_traces HOST
    [ ! -e "$LAB_DATA/$1/builds/work" ] && [ ! -e "$LAB_RUN/$1/build" ] && lacks '/build$' allowing 1 host_cgroup_dirs "$1"
}
