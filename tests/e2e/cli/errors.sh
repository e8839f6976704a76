#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What people do wrong, as they type it, and what they are told: the thing, the reason, what to do.
. "$(dirname "$0")/../lib.sh"

# type_in PROMPT COMMAND: "a#" and "b#" are root on hosts 1 and 2, "user$" is somebody else on host 1,
# "laptop$" a machine without a daemon, with contexts of its own.
type_in() {
    local host=1 as=()
    cd "$LAB_RUN/files" || return
    export PATH=$LAB_RUN/bin:$PATH HOME=$LAB_RUN/home
    unset WHERRY_HOST WHERRY_TOKEN WHERRY_CONTEXT XDG_CONFIG_HOME
    [ "$1" != "b#" ] || host=2
    [ "$1" != 'user$' ] || as=(setpriv --reuid=65534 --regid=65534 --clear-groups)
    [ "$1" = 'laptop$' ] || export WHERRY_HOST=unix://$LAB_RUN/$host/wherry.sock
    in_host $host "${as[@]}" bash -c "$2" </dev/null
}

is_told() { # is_told STATUS ANSWER N: the N-th command ended so, and its output has ANSWER, a pattern of the shell
    local out status
    out=$(cat "$LAB_RUN/out.$3") status=$(cat "$LAB_RUN/status.$3")
    # shellcheck disable=SC2053
    [ "$status" = "$1" ] && [[ $out == *$2* ]] || { echo "status $status, not $1; it said: $out"; return 1; }
}

# mistakes AT-ONCE: rows of "situation | prompt command | exit status | answer", so many of them at a time
mistakes() {
    local rows row n=0 what typed status answer pids=()
    mapfile -t rows
    for row in "${rows[@]}"; do
        IFS='|' read -r what typed status answer <<<"$row"
        read -r prompt typed <<<"$typed"
        (type_in "$prompt" "$typed" >"$LAB_RUN/out.$n" 2>&1; echo $? >"$LAB_RUN/status.$n") &
        pids+=($!) n=$((n + 1))
        [ $((n % $1)) -ne 0 ] || { wait "${pids[@]}"; pids=(); }
    done
    [ ${#pids[@]} -eq 0 ] || wait "${pids[@]}"
    for n in "${!rows[@]}"; do
        IFS='|' read -r what typed status answer <<<"${rows[n]}"
        read -r status <<<"$status"
        read -r answer <<<"$answer"
        test_case "${what%"${what##*[! ]}"}" is_told "$status" "$answer" "$n"
    done
}

garbage() { # into every entrance
    local k
    for k in 1 2 3 4 5; do
        head -c 100000 /dev/urandom | timeout 2 socat -u - "UNIX-CONNECT:$LAB_RUN/1/wherry.sock"
        head -c 100000 /dev/urandom | timeout 2 socat -u - "TCP:$PREFIX.1:7400"
        head -c 100000 /dev/urandom | timeout 2 socat -u - "TCP:$PREFIX.1:7401"
    done 2>/dev/null
    w 1 ls >/dev/null && daemon_alive 1
}

begin errors 0
export PREFIX
mkdir -p "$LAB_RUN"/{bin,home,files/folder}
cp "$WHERRY" "$LAB_RUN/bin/wherry" # where anybody may start it
cd "$LAB_RUN/files" || exit 1
while IFS='|' read -r file content; do printf '%b\n' "$content" >"${file// /}"; done <<'FILES'
app.yaml         |services:\n  web:\n    image: demo/busybox:1\n    command: [sleep, "1000"]\n    stop_grace_period: 1s\n  every: {image: demo/busybox:1, command: [sleep, "1000"], stop_grace_period: 1s, deploy: {mode: global}}
settings         |[deploy]\ntimeot = 5m
tabs.yaml        |services:\n\tweb:\n\t\timage: demo/busybox:1
indent.yaml      |services:\n  web:\n    image: demo/busybox:1\n   ports: ["80:80"]
flat.yaml        |services:\nweb:\n  image: demo/busybox:1
key.yaml         |services:\n  web:\n    imge: demo/busybox:1
twice.yaml       |services:\n  web: {image: a, ports: ["8080:80"]}\n  api: {image: a, ports: ["8080:81"]}
upper.yaml       |services:\n  web: {image: Demo/Busybox}
build.yaml       |services:\n  web: {build: .}
size.yaml        |services:\n  web: {image: a, mem_limit: 10 megs}
limit.yaml       |services:\n  web: {image: a, mem_limit: 512}
duration.yaml    |services:\n  web: {image: a, stop_grace_period: 5 min}
secret.yaml      |services:\n  web: {image: a, secrets: [db]}
external.yaml    |services:\n  web: {image: a, secrets: [db]}\nsecrets:\n  db: {external: true}
volume.yaml      |services:\n  web: {image: a, volumes: ["data:/data"]}
folder.yaml      |services:\n  web: {image: a, volumes: [{type: bind, source: ./nowhere, target: /data, bind: {create_host_path: false}}]}
variable.yaml    |services:\n  web: {image: "a:${TAG}"}
manifest.yaml    |apiVersion: v1\nkind: Pod
constraint.yaml  |services:\n  web: {image: a, deploy: {placement: {constraints: ["node.labels.zone = a"]}}}
moon.yaml        |services:\n  web: {image: demo/busybox:1, deploy: {placement: {constraints: ["node.labels.zone == moon"]}}}
memory.yaml      |services:\n  web: {image: demo/busybox:1, deploy: {resources: {reservations: {memory: 9000g}}}}
registry.yaml    |services:\n  web: {image: "127.0.0.1:5999/no/such:1"}
tag.yaml         |services:\n  web: {image: "$HUB/shop:1"}
program.yaml     |services:\n  web: {image: demo/busybox:1, command: [slep, "1"], restart: "no"}
taken.yaml       |services:\n  web: {image: demo/busybox:1, ports: ["9090:80"]}
home.yaml        |services:\n  db: {image: demo/busybox:1, command: [sleep, "1000"], stop_grace_period: 1s, volumes: ["data:/data"], deploy: {placement: {constraints: [node.hostname == n2]}}}\nvolumes: {data: }
FILES

networks=$(seq -s, -f 'n%g' 33)
echo "{services: {web: {image: demo/busybox:1, networks: [$networks]}}, networks: {$networks}}" >networks.yaml

host_net 1
mkdir -p "$LAB_RUN/1"
mistakes 4 <<'TABLE'
nothing typed                    | a# wherry                                 | 2 | Usage: wherry
a slip in a command              | a# wherry deplyo                          | 2 | unknown command 'deplyo' (did you mean 'wherry deploy'?)
a slip below a command           | a# wherry node drian n1                   | 2 | 'node drian' (did you mean 'wherry node drain'?)
no such command                  | a# wherry frobnicate                      | 2 | unknown command 'frobnicate' (see 'wherry help')
a word of Compose                | a# wherry up -d                           | 2 | use 'wherry deploy' to run a Compose file
… and another                    | a# wherry down                            | 2 | use 'wherry rm STACK' to remove a stack
Compose by name                  | a# wherry docker compose up               | 2 | use 'wherry deploy' to run a Compose file
Docker by name                   | a# wherry docker ps                       | 2 | did you mean 'wherry ps'?
Swarm's services                 | a# wherry service ls                      | 2 | did you mean 'wherry ls'?
Swarm's stacks                   | a# wherry stack deploy -c x.yaml app      | 2 | did you mean 'wherry deploy -f FILE STACK'?
Swarm's beginning                | a# wherry swarm init                      | 2 | did you mean 'wherry cluster init'?
Swarm's drain                    | a# wherry node update --availability drain n1 | 2 | 'wherry node drain'
Kubernetes' list                 | a# wherry get pods                        | 2 | did you mean 'wherry ps'?
Kubernetes by name               | a# wherry kubectl get nodes               | 2 | did you mean 'wherry node ls'?
Kubernetes' deploy               | a# wherry apply -f x.yaml                 | 2 | did you mean 'wherry deploy -f FILE'?
Nomad's jobs                     | a# wherry job status                      | 2 | did you mean 'wherry job ls'?
a node added as a node           | a# wherry node add root@192.0.2.4         | 2 | did you mean 'wherry machine add'?
a token revoked by that word     | a# wherry token revoke ann                | 2 | did you mean 'wherry token rm'?
a token without a node           | laptop$ WHERRY_TOKEN=x wherry ls          | 7 | no node to connect to: set WHERRY_HOST
an ssh address for a node        | laptop$ wherry -H root@$PREFIX.1 ls       | 2 | invalid node address*expected ADDRESS
a volume's archive as a backup   | a# cp app.yaml d.tar; wherry restore d.tar | 10 | run 'wherry volume import VOLUME d.tar'
a build                          | a# wherry build .                         | 2 | builds Compose services, not a directory
a slip in an option              | a# wherry ls --jsn                        | 2 | did you mean --json?
… where commands may follow      | a# wherry token --til 5m                  | 2 | did you mean --ttl?
a long option with one dash      | a# wherry ls -json                        | 2 | did you mean --json?
no such option                   | a# wherry deploy --frobnicate 3           | 2 | unknown option --frobnicate (see 'wherry help deploy')
an option of Swarm               | a# wherry deploy --replicas 3             | 2 | option --replicas is not supported: use 'wherry scale SERVICE=NUMBER'
… of Docker, near to one of ours | a# wherry container run --ip 10.0.0.9 x   | 2 | option --ip is not supported: addresses are assigned automatically
a word of Consul                 | a# wherry leader                          | 2 | did you mean 'wherry node ls'?
an option without its value      | a# wherry deploy -f                       | 2 | option -f requires a value: FILE
a word too few                   | a# wherry exec web                        | 2 | usage: wherry exec
a word too many                  | a# wherry node pause n1 n2                 | 2 | unexpected argument 'n2'; usage: wherry node pause
a duration with a blank          | a# wherry deploy --timeout '5 min'        | 2 | such as 30s, 5m, 1h30m or 30d, not '5 min'
a duration without a unit        | a# wherry deploy --timeout 30             | 2 | such as 30s*not '30'
a day of the week                | a# wherry logs --since wednesday web      | 2 | a time such as 10m (ago)*not 'wednesday'
no number                        | a# wherry logs -n all web                 | 2 | option -n requires a number, not 'all'
a slip in the settings           | a# WHERRY_CONFIG=settings wherry ls       | 2 | settings:2:1: unknown key 'timeot' (did you mean 'timeout'?)
no daemon                        | a# wherry ls                              | 7 | cannot connect to the daemon*start it with 'wherry node run'
a daemon that is to call one     | a# wherry node -H 192.0.2.1               | 2 | runs the daemon and does not connect to a node
a daemon without root            | user$ wherry node                         | 6 | must run as root: try 'sudo wherry node'
the file is not there            | a# wherry deploy -f no/such.yaml          | 3 | no/such.yaml: no such file
no file at all                   | a# wherry deploy                          | 3 | compose.yaml: not found*specify the file with -f
the file without -f              | a# wherry deploy app.yaml                 | 2 | to specify a file, use -f app.yaml
a folder                         | a# wherry deploy -f folder                | 2 | folder: is a directory; specify a file in it
tabs                             | a# wherry deploy -f tabs.yaml             | 2 | tabs.yaml:2:2: *indented with a tab; use spaces
wrong indentation                | a# wherry deploy -f indent.yaml           | 2 | indent.yaml:4:4: *indentation
no indentation                   | a# wherry deploy -f flat.yaml             | 2 | flat.yaml:1:1: services: *indent its contents below it
an unknown key                   | a# wherry deploy -f key.yaml              | 2 | key.yaml:3:5: services.web: unknown key 'imge' (did you mean 'image'?)
a port twice                     | a# wherry deploy -f twice.yaml            | 2 | services.api.ports: port 8080/tcp is already published by service 'web'
an image in upper case           | a# wherry deploy -f upper.yaml            | 2 | invalid image name 'Demo/Busybox': must be lowercase
an image to build                | a# wherry deploy -f build.yaml            | 3 | Dockerfile not found
a size in words                  | a# wherry deploy -f size.yaml             | 2 | size.yaml:2:*'10 megs' must be a size
a size without a unit            | a# wherry deploy -f limit.yaml            | 2 | '512' is below the 6 MiB minimum for a container; add a unit, as in 512m
a duration in words              | a# wherry deploy -f duration.yaml         | 2 | '5 min' must be a duration with a unit, such as 10s
an undeclared secret             | a# wherry deploy -f secret.yaml           | 2 | undefined secret 'db'; declare it under the top-level secrets:
an undeclared volume             | a# wherry deploy -f volume.yaml           | 2 | undefined volume 'data'; declare it under the top-level volumes:
a variable that is not set       | a# wherry deploy -f variable.yaml         | 2 | variable 'TAG' is not set*invalid image name 'a:'
a constraint that is none        | a# wherry deploy -f constraint.yaml       | 2 | expected == or !=, as in "node.labels.zone == a"
a manifest of Kubernetes         | a# wherry deploy -f manifest.yaml         | 2 | manifest.yaml:1:1: Pod: 'metadata.name' is required
a name that is none              | a# wherry deploy -f app.yaml 'My App'     | 2 | invalid stack name 'My App'
another machine without a token  | laptop$ wherry -H $PREFIX.1 ls            | 6 | requires a token*'wherry token create'
a URL for an address             | laptop$ wherry -H http://$PREFIX.1 ls     | 2 | invalid node address*expected ADDRESS
a context that is not there      | laptop$ wherry --context home ls          | 3 | no such context: home*create it with 'wherry login ADDRESS --name home'
TABLE

ip netns del "$LAB-1"
ip -n "$LAB-lan" link del p1 2>/dev/null
host_up 1
host_up 2
mistakes 4 <<'TABLE'
no cluster yet                   | a# wherry ls                              | 7 | run 'wherry cluster init' to create one
no root                          | user$ wherry ls                           | 6 | permission denied; run as root or as a user in the wherry group
leaving no cluster               | a# wherry leave                           | 3 | this node is not part of a cluster
TABLE
test_case "init" w 1 init
load busybox 1 2
join=$(w 1 token -q) call=$(w 1 token create -q admin) gone=$(w 1 token create --ttl 1s -q gone)
export join call gone
test_case "an app" w 1 deploy -f app.yaml app
test_case "a viewer" type_in 'laptop$' "wherry login $PREFIX.1 --name home --token $(w 1 token create --role viewer -q view)"
shop=$(w 1 token create --role deployer --stack shop -q)
export shop
export HUB=$PREFIX.254:5055
registry_start "$HUB"
w 1 registry set "$HUB" --plain-http
nsenter --net="/run/netns/$LAB-1" socat TCP-LISTEN:9090,fork - &
squatter=$!

mistakes 1 <<'TABLE'
join without a token             | b# wherry join $PREFIX.1                  | 2 | a join token is required: run 'wherry token' on any node
… with the token as a word       | b# wherry join $PREFIX.1 $join            | 2 | pass the token with --token
… with half a token              | b# wherry join $PREFIX.1 --token ${join%????} | 2 | 103 characters, expected 107; check that you copied all of it
… with what is no token          | b# wherry join $PREFIX.1 --token secret   | 2 | invalid token: it must start with 'wherry1-'
… with another token             | b# wherry join $PREFIX.1 --token ${join%????}0000 | 6 | invalid for this cluster or has expired; get a new one with 'wherry token'
… with a token for calls         | b# wherry join $PREFIX.1 --token $call    | 2 | an API token, not a join token; run 'wherry token' on a cluster node
… itself                         | b# wherry join $PREFIX.2 --token $join    | 2 | is this node's own address: specify the address of a node in the cluster
… a URL                          | b# wherry join http://$PREFIX.1:7400 --token $join | 2 | invalid address 'http://*': use 10.
… at the port of Swarm           | b# wherry join $PREFIX.1:2377 --token $join | 7 | connection refused; is 'wherry node run' running there on that port (the default is 7400)?
… at the port for calls          | b# wherry join $PREFIX.1:7401 --token $join | 9 | nodes join on port 7400
TABLE
mistakes 4 <<'TABLE'
init twice                       | a# wherry init                            | 4 | is already part of cluster*to add another node, get a join token with 'wherry token'
join from within                 | a# wherry join $PREFIX.2 --token $join    | 4 | is already part of cluster*run 'wherry node leave' first
login with a token for joining   | laptop$ wherry login $PREFIX.1 --token $join | 6 | a join token, not an API token*'wherry token create'
login with an expired token      | laptop$ wherry login $PREFIX.1 --token $gone | 6 | was revoked; ask an admin for a new one
a viewer who changes something   | laptop$ wherry scale app.web=2            | 6 | requires the deployer role, but the token has the viewer role
a slip in a context              | laptop$ wherry context use hmoe           | 3 | no such context: hmoe (did you mean 'home'?)
Docker's template                | a# wherry ps --format '{{.Names}}'        | 2 | write fields as {name}
a slip in a field                | a# wherry ps --format '{nmae}'            | 2 | unknown field 'nmae' (did you mean 'name'?)
a slip in a service              | a# wherry ps app.wbe                      | 3 | no such service: app.wbe (did you mean 'app.web'?)
a slip in a stack                | a# wherry rm ap                           | 3 | no such stack: ap (did you mean 'app'?)
… in one of two                  | a# wherry rm ap sop                       | 3 | no such stack: ap (did you mean 'app'?)*no such stack: sop
a volume and a file of several   | a# wherry volume rm no1 no2               | 3 | no such volume: no1 on n1*no such volume: no2 on n1
… to be loaded                   | a# wherry image load no1.tar no2.tar      | 3 | no1.tar*no2.tar
a name with an underscore        | a# wherry container run -d --name my_DB demo/busybox:1 | 2 | at most 30 characters from a-z, 0-9 and -, such as 'my-db'
a service for a stack            | a# wherry rm web                          | 3 | no such stack: web (did you mean 'app.web'?)
stop what is not there           | a# wherry stop shop                       | 3 | no such stack or service: shop (see 'wherry ls')
a task that is not there         | a# wherry exec app.web.7 sh               | 3 | no such task: app.web.7 (see 'wherry ps')
logs of a task that is not there | a# wherry logs app.web.7                  | 3 | no such task: app.web.7 (see 'wherry ps')
a program that is not there      | a# wherry exec app.web bsh                | 127 | `bsh` not found
a stack where a task is meant    | a# wherry exec app sh                     | 3 | did you mean 'app.
scale without a number           | a# wherry scale app.web                   | 2 | expected SERVICE=NUMBER, such as app.web=3
… without the =                  | a# wherry scale app.web 3                 | 2 | missing '=': use app.web=3
… below nothing                  | a# wherry scale app.web=-1                | 2 | invalid replica count '-1': expected 0 to 10000
… of a stack                     | a# wherry scale app=3                     | 2 | 'app' is a stack: specify one of its services, as in app.SERVICE
… of a global service            | a# wherry scale app.every=3               | 2 | it is global and runs one task on every node
a token with a line break        | laptop$ WHERRY_TOKEN=$call$'\n' wherry -H $PREFIX.1 ls | 0 | app.web
a viewer for a mistyped stack    | a# wherry token create --role viewer --stack ap | 0 | stack ap does not exist yet
a rollback to nothing            | a# wherry rollback app.web                | 3 | has no previous revision
a member that is not there       | a# wherry node drain n9                   | 3 | no such node: n9 (see 'wherry node ls')
the last member removed          | a# wherry node rm n1                      | 2 | n1 is the last node in the cluster; to delete the cluster
the last member leaves           | a# wherry leave                           | 2 | the last node cannot leave the cluster; to delete the cluster
a secret that is not there       | a# wherry deploy -f external.yaml         | 3 | secret db not found: create it first with 'wherry secret create db FILE'
a folder that is missing         | a# wherry deploy -f folder.yaml           | 3 | mounts ./nowhere, which does not exist; create it
no filter                        | a# wherry ps --filter colour=red          | 2 | unknown field 'colour'; valid fields: id, name
a volume that is not there       | a# wherry volume rm data                  | 3 | no such volume: data on n1 (see 'wherry volume ls')
an image that is not there       | a# wherry image rm nginx                  | 3 | is not on this node (see 'wherry image ls')
a registry that is not there     | a# wherry deploy -f registry.yaml registry --timeout 5s | 8 | 127.0.0.1:5999: Connection refused
an image that it has not         | a# wherry deploy -f tag.yaml tag          | 3 | has no image */shop:1; if it is private, run 'wherry image registry login
a program that the image has not | a# wherry deploy -f program.yaml program  | 1 | executable file `slep` not found
a constraint nobody meets        | a# wherry deploy -f moon.yaml moon --timeout 5s | 8 | the only node is not suitable: it does not meet the constraints*run 'wherry why'
more memory than there is        | a# wherry deploy -f memory.yaml memory --timeout 5s | 8 | the only node is not suitable: it has insufficient memory
a port that another program has  | a# wherry deploy -f taken.yaml taken      | 5 | port 9090/tcp is in use by socat*on n1: publish different ports, or stop what is using them
a plan with too many networks    | a# wherry plan -f networks.yaml many      | 2 | service many.web: too many networks*33 addresses*limit 32
a deploy with too many networks  | a# wherry deploy -f networks.yaml many    | 2 | service many.web: too many networks*33 addresses*limit 32
a limited token without name:    | laptop$ wherry -H $PREFIX.1 --token $shop deploy -f app.yaml | 6 | named after its directory*stack 'files'; it is limited to shop
the web UI with a limited token  | laptop$ wherry -H $PREFIX.1 --token $shop ui | 0 | Ask an admin to run 'wherry ui publish'
a restore with swapped arguments | a# wherry volume restore app.yaml folder  | 2 | did you mean 'wherry volume import folder app.yaml'?
a restore of a directory         | a# wherry volume restore new folder       | 2 | folder is a directory, not a tar archive
a backup over a file             | a# wherry backup app.yaml                 | 4 | app.yaml already exists: choose another name, or use --force to overwrite it
a backup into no folder          | a# wherry backup no/such.backup           | 3 | cannot create no/such.backup: no such directory
a restore of something else      | b# wherry restore app.yaml                | 10 | app.yaml: not a Wherry backup
a restore into a cluster         | a# wherry backup b && wherry restore b    | 4 | a backup can only be restored on a node that is not in a cluster
an archive that is none          | a# wherry image load app.yaml             | 10 | archive
TABLE
kill "$squatter"
test_case "a refused restore creates no volume" lacks 'app.yaml|new' w 1 volume ls -q
w 1 registry set 127.0.0.1:5998 --mirror "http://$HUB"
for tag in typo other; do echo "services: {web: {image: '127.0.0.1:5998/shop:$tag'}}" >"$tag.yaml"; done
w 1 plan -f typo.yaml typo &>/dev/null
test_case "a mirror that lacks one image is asked for the next" grep 'has no image shop:other' <(w 1 plan -f other.yaml other 2>&1)
registry_stop

test_case "ps says why a task waits" grep -q 'constraints' <(w 1 ps moon)
test_case "the status has it on top" unwell '^  [a-z]+.web +no tasks running: .*constraints' 1
test_case "and counts it" unwell 'services .* healthy.* [1-9][0-9]* waiting' 1
test_case "the other host joins after all" w 2 join "$PREFIX.1" --token "$join"
test_case "a volume has its home there" w 1 deploy -f home.yaml home
test_case "its service is stopped" w 1 stop home
test_case "an image has a name there only" w 2 image tag demo/busybox:1 alone:1
mistakes 4 <<'TABLE'
a volume of another member       | a# wherry volume rm --node n1 home_data   | 3 | no such volume: home_data on n1: it is on n2; add --node n2
an image of another member       | a# wherry image inspect alone:1           | 3 | is not on this node: it is on n2; add --node n2
exec into what is stopped        | a# wherry exec home.db sh                 | 3 | home.db has no running tasks: it is stopped
a member that is up removed      | a# wherry node rm n2                      | 2 | node n2 is up; run 'wherry node leave' on it, or drain it and stop its daemon first, or remove it with --force
the only copy of a volume        | a# wherry node rm --force n2              | 12 | home_data
TABLE
mkdir "$LAB_RUN/cache"
idle() { printf 'name: idle\nservices:\n  web:\n    image: idle:1\n    pull_policy: never\n    scale: 0\n%s\n' "$1" >"$LAB_RUN/idle.yaml"; }
at_terminal() { XDG_CACHE_HOME=$LAB_RUN/cache script -qec "$WHERRY -H unix://$LAB_RUN/1/wherry.sock $1 -f $LAB_RUN/idle.yaml" /dev/null </dev/null; }
idle '    environment: {A: $FIRST}'
test_case "a deploy at a terminal shows a warning" has_but_lacks FIRST earlier at_terminal deploy
idle $'    user: nobody\n    environment: {A: $FIRST, B: $SECOND}'
test_case "the next shows only the new one" has_but_lacks SECOND FIRST at_terminal deploy
test_case "and counts the others" has_but_lacks "[0-9] earlier warnings" SECOND at_terminal deploy
test_case "a plan shows them all" has_but_lacks FIRST earlier at_terminal plan
test_case "so does a script" has_but_lacks FIRST earlier env XDG_CACHE_HOME="$LAB_RUN/cache" "$WHERRY" -H "unix://$LAB_RUN/1/wherry.sock" deploy -f "$LAB_RUN/idle.yaml"
asks_first() { echo n | script -qec "cd $LAB_RUN/cache && $WHERRY -H unix://$LAB_RUN/1/wherry.sock backup nightly" /dev/null; }
test_case "at a terminal, a word after backup is not taken for a file unasked" says 'not a backup command' asks_first
test_case "and nothing is written" [ ! -e "$LAB_RUN/cache/nightly" ]
test_case "garbage on the socket does no harm" garbage
finish
