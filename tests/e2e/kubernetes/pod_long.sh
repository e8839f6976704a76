#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Init containers, scratch directories, sidecars and the owners of volumes, checked from inside.
# shellcheck disable=SC2016 # commands for containers, and for eval
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin pod 2
load busybox 1 2
load nginx 1

idle="image: demo/busybox:1, init: true, command: [sleep, '9999']"
on() { echo "placement: {constraints: [node.hostname == n$1]}"; }
fast="update_config: {monitor: 100ms}"
gates=$LAB_RUN/gates
mkdir -p "$gates"

deploy() { local stack=$1; shift; w 1 deploy "$@" -f "$(compose "$stack")"; }
inside() { w 1 exec "$1" sh -c "$2"; }
is() { # is TEXT COMMAND...: its output, on one line
    local want=$1 got
    shift
    got=$("$@" | xargs)
    [ "$got" = "$want" ] || { echo "got '$got' instead of '$want'"; return 1; }
}
task_has() { tasks 1 "$1" | jq -e "map(select(.desired == \"run\")) | length > 0 and all($2)"; }
remove() { w 1 rm "$1" >/dev/null; }

# --- owners ---------------------------------------------------------------------------------------

owners() { # owners UID
    deploy own <<YAML
services:
  app:
    image: demo/busybox:1
    init: true
    command: [sleep, '9999']
    user: "$1"
    deploy: {$(on 1), $fast}
    volumes:
      - {type: volume, source: whole, target: /whole, x-wherry: {uid: $1, gid: 7, mode: "2770"}}
      - {type: volume, source: parts, target: /part, volume: {subpath: a/b}, x-wherry: {uid: $1}}
      - {type: volume, source: seen, target: /seen, read_only: true, x-wherry: {uid: $1}}
      - {type: volume, source: filled, target: /etc, x-wherry: {uid: $1}}
      - {type: volume, target: /anonymous, x-wherry: {mode: "0777"}}
volumes: {whole: , parts: , seen: , filled: }
YAML
}
modes() { inside own.app "stat -c %u:%g:%a $*"; }
test_case "a volume, a subpath and an anonymous volume get their owner and mode" owners 1001
test_case "as the container sees them" is "1001:7:2770 1001:0:755 0:0:777 1001:0:755" modes /whole /part /anonymous /etc
test_case "a read-only mount and the image's files keep theirs" is "0:0:755 0:0:644" modes /seen /etc/passwd
test_case "its user can write" inside own.app 'touch /whole/x /anonymous/x && chmod 00700 /whole'
test_case "another owner is deployed" owners 1002
test_case "only the empty volume follows" is "1001:7:700 1002:0:755" modes /whole /part
remove own

# --- steps, scratch directories and sidecars ------------------------------------------------------

mkdir -p "$LAB_RUN/projects/pod"
printf hush >"$LAB_RUN/projects/pod/key"
pod() { # pod VERSION
    deploy pod <<YAML
services:
  main:
    image: demo/busybox:1
    init: true
    command: [sh, -c, 'echo main >>/s/order; echo serving; until [ -e /s/exit ]; do sleep 0.2; done; rm /s/exit']
    user: "1000"
    restart: always # or an exit soon after the start would complete it
    read_only: true
    environment: {VERSION: "$1"}
    configs: [{source: note, target: /conf/deep/note}]
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1:81/order"], interval: 1s, start_period: 10m}
    deploy: {replicas: 2, update_config: {order: start-first, monitor: 100ms}}
    pre_start:
      - command: [sh, -c, 'echo "one:\$\$VERSION:\$\$(id -u):\$\$(cat /conf/deep/note)" >>/s/order; hostname -i >/s/address; echo first step']
        x-wherry: {scratch: [{name: other, target: /tmp/file}]}
      - image: demo/nginx:1
        environment: {OWN: own}
        x-wherry:
          name: render
          inherit: false
          entrypoint: [/bin/sh, -c, 'echo "two:\$\$VERSION:\$\$OWN:\$\$KEY:\$\$(cat /run/secrets/key):\$\$(id -u)" >>/x/order; nginx -v 2>/x/file; touch /m/made /own']
          secrets: [key, {source: key, x-wherry: {env: KEY}}]
          scratch: [{name: shared, target: /x}, {name: fast, target: /m, memory: true}]
    x-wherry:
      scratch:
        - {name: shared, target: /s}
        - {name: shared, target: /tmp/file, subpath: file, read_only: true}
        - {name: shared, target: /part, subpath: part}
        - {name: fast, target: /fast, memory: true, size: 1m, gid: 5}
        - {name: conf, target: /conf, read_only: true}
  side:
    image: demo/busybox:1
    init: true
    command: [sh, -c, 'cp /www/order /fast/seen; exec httpd -f -p 81 -h /www']
    network_mode: service:main
    deploy: {replicas: 2, $fast}
    x-wherry: {scratch: [{name: shared, target: /www}, {name: fast, target: /fast, memory: true}]}
configs: {note: {content: noted}}
secrets: {key: {file: ./key}}
YAML
}
order() { inside "pod.main.$1" 'cat /s/order'; }
test_case "a service that needs its sidecar to be healthy is deployed" pod 1
for slot in 1 2; do
    test_case "task $slot ran its steps in order, each with what is its own" is "one:1:1000:noted two::own:hush:hush:0 main" order $slot
    test_case "in its own network" inside pod.main.$slot '[ "$(cat /s/address)" = "$(hostname -i)" ]'
    test_case "its sidecar started after them" inside pod.side.$slot 'grep -q two /fast/seen && [ -e /fast/made ]'
    test_case "and has its partner's directory" is "$(inside pod.main.$slot 'hostname -i')" inside pod.side.$slot 'cat /www/address'
done
test_case "the main container has no secret or file of a step" inside pod.main.1 '[ ! -e /run/secrets/key ] && [ ! -e /own ] && [ "$({ env; tr "\0" "\n" </proc/1/environ; } | grep -cE "KEY|OWN")" = 0 ]'
test_case "a subpath can be a file that a step wrote" shows nginx inside pod.main.1 'cat /tmp/file'
test_case "or a new directory that every user can write" inside pod.main.1 'touch /part/x && [ -e /s/part/x ]'
test_case "one in memory has its size" says "No space" inside pod.main.1 'head -c 2000000 /dev/zero | dd of=/fast/big'
test_case "the log has the output of the steps" shows "first step" w 1 logs pod.main.1
test_case "steps are no restarts" task_has pod.main '.run == 1'
test_case "the same file plans as nothing to do" shows "No changes" w 1 plan -f "$LAB_RUN/projects/pod/compose.yaml"
inside pod.main.1 'touch /s/exit'
test_case "a restart keeps the directories and runs no step" soon is "one:1:1000:noted two::own:hush:hush:0 main main" order 1
soon task_has pod.main '.health == "healthy"' >/dev/null
test_case "a start-first update gives each new task a sidecar" pod 2
test_case "and new directories" is "one:2:1000:noted two::own:hush:hush:0 main" order 1
test_case "all is well" soon w 1 status
test_case "a step's image is pinned" eval 'w 1 inspect pod.main --json | jq -e ".. | .pre_start? // empty | .[1].image_digest | test(\"@sha256:\")"'
bundled() {
    w 1 bundle --no-packages -o "$LAB_DATA/pod.bundle" "$LAB_RUN/projects/pod/compose.yaml" &&
        tar -xOf "$LAB_DATA/pod.bundle" --wildcards '*images/0.tar' | tar -xO index.json | grep demo/nginx
}
test_case "and is in a bundle" bundled
test_case "an image that only a step uses is not pruned" eval 'w 1 image prune --all && w 1 image inspect demo/nginx:1'
node=$(tasks 1 pod.main.1 | jq -r '.[0].node[1:]')
host_kill "$node"
host_boot "$node"
test_case "after a reboot a step that fills memory runs again" soon inside pod.side.1 '[ -e /fast/made ] && [ "$(grep -c two /fast/seen)" = 2 ]'
remove pod
no_scratch() { ! compgen -G "$LAB_RUN/[12]/scratch/*" && ! compgen -G "$LAB_DATA/[12]/containers/*"; }
test_case "the directories go with the tasks" soon no_scratch

# --- a step that hangs, fails, or loses its daemon or its node ------------------------------------

gated() { # gated VERSION: step 2 waits for a file, and exits with what is in it
    deploy gate -d <<YAML
services:
  app:
    image: demo/busybox:1
    init: true
    command: [sh, -c, 'trap "sleep 1; echo stop$1 >>/data/log; exit" TERM; echo main$1 >>/data/log; sleep 9999 & wait']
    volumes: [data:/data]
    deploy: {$(on 2), update_config: {order: stop-first, monitor: 100ms}}
    pre_start:
      - {command: [sh, -c, 'echo one$1 >>/data/log'], per_replica: true}
      - command: [sh, -c, 'echo two$1 >>/data/log; until [ -s /g/code ]; do sleep 0.2; done; c=\$\$(cat /g/code); rm /g/code; exit \$\$c']
        per_replica: true
        x-wherry: {name: wait, volumes: ["$gates:/g"]}
volumes: {data: }
YAML
}
data_log() { cat "$LAB_DATA/2/volumes/gate_data/log"; }
waits() { soon task_has gate.app '.state == "starting" and .reason == "pre_start_running" and (.message | contains("2 of 2 (wait)"))'; }
gated 1 >/dev/null
test_case "a step that hangs is named" waits
test_case "by ps" shows 'pre_start 2 of 2 \(wait\)' w 1 ps gate
test_case "by why" shows 'pre_start 2 of 2 \(wait\)' w 1 why gate.app
test_case "exec enters it" inside gate.app '[ -d /g ]'
daemon_kill 2
daemon_start 2
test_case "it goes on through a kill of the daemon" eval 'caught_up 2 && waits && is "one1 two1" data_log'
echo 3 >"$gates/code"
test_case "after a failure only that step runs again" soon is "one1 two1 two1" data_log
echo 3 >"$gates/code"
test_case "status names a step that keeps failing" soon unwell 'pre_start 2 of 2 \(wait\): exited with code 3' 1
soon is "one1 two1 two1 two1" data_log
daemon_kill 2
echo 0 >"$gates/code"
soon test ! -e "$gates/code"
daemon_start 2
test_case "one that ended without a daemon does not run again" soon is "one1 two1 two1 two1 main1" data_log
: >"$LAB_DATA/2/volumes/gate_data/log"
gated 2 >/dev/null
test_case "in a stop-first update the steps wait until the old task is gone" soon is "stop1 one2 two2" data_log
host_kill 2
host_boot 2
test_case "after a reboot they start over" soon is "stop1 one2 two2 one2 two2" data_log
echo 0 >"$gates/code"
test_case "and the service starts" soon running_is 1 gate.app 1
gated 3 >/dev/null
waits >/dev/null
test_case "a task is removed in the middle of a step" eval 'remove gate && soon no_scratch'

test_case "a deploy names the step that failed" says 'pre_start 1 of 1: exited with code 4' deploy bad <<YAML
services: {app: {$idle, restart: "no", pre_start: [{command: [sh, -c, 'echo broken; exit 4']}]}}
YAML
test_case "and its log says why" shows broken w 1 logs bad.app
remove bad
test_case "a step's image that nobody has is named" eval 'deploy absent -d <<<"services: {app: {$idle, pull_policy: never, pre_start: [{image: demo/absent:1}]}}" && soon shows demo/absent w 1 ps absent'
remove absent

# --- once for all, jobs and sleep -----------------------------------------------------------------

test_case "three replicas with a step that is not per replica are deployed" deploy once <<YAML
services:
  app:
    {$idle, deploy: {replicas: 3}, volumes: ["$gates:/g"], x-wherry: {affinity: false},
     pre_start: [{command: [sh, -c, 'sleep 2; echo once >>/g/once']}, {command: [sh, -c, 'echo each >>/g/once'], per_replica: true}]}
YAML
test_case "it ran once, before all others" is "once each each each" cat "$gates/once"
remove once

test_case "a job and a sleeper have steps" deploy more <<YAML
services:
  job:
    image: demo/busybox:1
    command: [cat, /s/x]
    deploy: {mode: replicated-job}
    pre_start: [{command: [sh, -c, 'echo prepared >/s/x']}]
    x-wherry: {scratch: [{name: s, target: /s}]}
  cold:
    image: demo/busybox:1
    init: true
    command: [httpd, -f, -h, /s]
    ports: ["8080:80"]
    volumes: [/anonymous]
    pre_start: [{command: [sh, -c, 'sleep 2; echo step | tee /anonymous/x >>/s/index.html']}]
    x-wherry: {sleep: {after: 1s, mode: stop}, scratch: [{name: s, target: /s}]}
  mapped:
    {$idle, userns_mode: auto, user: "5", pre_start: [{command: [touch, /v/x, /s/x]}],
     volumes: [{type: volume, source: v, target: /v, x-wherry: {uid: 5}}], x-wherry: {single: true, scratch: [{name: s, target: /s}]}}
volumes: {v: }
YAML
test_case "the job reads what its step wrote" soon shows prepared w 1 logs more.job
test_case "the sleeper falls asleep" soon shows 'sleeping' w 1 ps more.cold
test_case "and wakes without a step" is step curl -sS -m 60 "http://$PREFIX.1:8080/"
test_case "a step shares the service's anonymous volume" is step inside more.cold 'cat /anonymous/x'
test_case "owners are the container's in a user namespace" is "5 5 5" inside more.mapped 'stat -c %u /v /v/x /s/x'

# --- what limits a service limits its steps -------------------------------------------------------

reach() { # reach RULE: the step asks for the sleeper's published port
    deploy "out-$1" <<<"services: {app: {$idle, restart: 'no', x-wherry: {egress: $1},
        pre_start: [{command: [timeout, '20', wget, -qO-, 'http://$PREFIX.1:8080/']}]}}"
}
test_case "a step connects where its service may" reach any
test_case "and nowhere else" says "pre_start 1 of 1: exited" reach none

token=$(w 1 token create ci --role deployer --json | jq -r ".[0].token")
as_deployer() { # as_deployer STEP-KEYS
    in_host 1 "$WHERRY" -H "$PREFIX.1" --token "$token" deploy -f "$(compose low <<<"services: {app: {$idle, pre_start: [{command: ['true'], $1}]}}")"
}
test_case "a deployer may have a step" as_deployer "user: '0'"
test_case "but not a privileged one" says "privileged: true in pre_start" as_deployer "privileged: true"
test_case "nor one with another capability" says "cap_add.* in pre_start" as_deployer "x-wherry: {cap_add: [SYS_ADMIN]}"
test_case "nor one with a host path" says "mounts host path" as_deployer "x-wherry: {volumes: ['$gates:/g']}"

for target in /s/big /big; do
    stack=disk${target//\//-}
    w 1 quota set "$stack" disk=20m >/dev/null
    deploy "$stack" -d >/dev/null <<<"services: {app: {$idle, x-wherry: {scratch: [{name: s, target: /s}]},
        pre_start: [{command: [sh, -c, 'for i in \$\$(seq 200); do head -c 1000000 /dev/zero >>$target; sleep 0.5; done']}]}}"
    test_case "a disk quota stops a step that fills $target" soon task_has "$stack.app" '.reason == "disk_quota" and .state == "waiting"'
    remove "$stack"
done
finish
