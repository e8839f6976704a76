# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# What make.sh and tests/e2e/machines/release.sh share: a stored cluster opened again, and what a build has of
# it and offers, as lines of text. A build keeps the promises of a release when it has all of that
# release's lines. Read after tests/e2e/lib.sh.

# shellcheck disable=SC2154 # $top is of e2e/lib.sh
release=$top/tests/release
export LC_ALL=C # lines are compared in this order
. "$release/routes.sh"
. "$release/tenants.sh"
. "$release/lifecycle.sh"
. "$top/tests/e2e/lib/machines/lib.sh"

# --- a stored cluster -----------------------------------------------------------------------------

# Its members know each other by these addresses. They are only within network namespaces, so labs that
# are up at the same time may all have them.
stored_network() { PREFIX=10.63.80; }

# stored_start N [OPTION...]: as /etc/default/wherry has it
stored_start() { daemon_start "$@" --label "zone=z$1" --resource gpu=2 --docker-tls "$PREFIX.$1:2376"; }

# stored_open ARCHIVE: in a lab with that network; the power is back, and the members start again
stored_open() {
    local n
    tar -C "$LAB_DATA" --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp -xJf "$1" || return 1
    ! has_tenants || servers_start || return 1
    for n in 1 2 3; do
        # Records of containers name files of their machine, which had the usual folders.
        find "$LAB_DATA/$n/containers" -name spec.json -exec \
            sed -i "s|\"/var/lib/wherry/|\"$LAB_DATA/$n/|; s|\"/run/wherry/|\"$LAB_RUN/$n/|" {} +
        host_net $n
    done
    host_net 4 # for a cluster made of the backup
    host_net 5 # has a locked cluster of its own
    host_net 8 # no member
    # A member that starts seconds after the others counts as down, and its tasks are replaced.
    for n in 1 2 3; do stored_start $n & done
    wait
    for n in 4 5; do daemon_start $n & done
    wait
    wait_for 30 "the stored members" members_up 1 3
}

# What ran when the power went runs again, but for the container that was to run once.
stored_runs() {
    running_is 1 shop.web 2 && running_is 1 shop.rows 1 &&
        w 1 ps shop.web --json | jq -e 'all(.desired == "end" or .health == "healthy")' &&
        w 2 container ls --json | jq -e 'map(select(.state == "running").name) | contains(["cache", "full"])' &&
        { ! has_sites || sites_run; } && { ! has_tenants || tenants_run; } && { ! has_lifecycle || running_is 1 notes.app 1; }
}

# Sites, and all else that came with 0.9.0.
has_sites() { [ -e "$LAB_DATA/files/site.key" ]; }

sites_run() {
    running_is 1 site.web 2 && running_is 1 site.built 1 && running_is 1 swarm.herd 1 &&
        docker_api http://docker/containers/boxed/json | jq -e .State.Running &&
        visit_site acme.test 1 && visit_site cluster.lan 1
}

# visit_site HOST N [CURL-OPTION...]: through PREFIX.N, trusting only the CAs that were stored
visit_site() { in_host 8 curl -fsS -m 5 --cacert "$LAB_DATA/files/roots.pem" --connect-to "::$PREFIX.$2:" "${@:3}" "https://$1/"; }

# site_certificate HOST N: the fingerprint of the certificate that PREFIX.N presents
site_certificate() {
    in_host 8 openssl s_client -connect "$PREFIX.$2:443" -servername "$1" </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256
}

docker_cli() { in_host 8 env -u DOCKER_CONTEXT DOCKER_CONFIG="$LAB_RUN/docker" DOCKER_HOST="unix://$LAB_RUN/2/docker.sock" "$@"; }

# The binaries in a stored bundle are scripts that run /root/bin/NAME: those of the build under test.
far_machine_up() {
    laptop_up
    machine_up 6 far
    ln -s "${WHERRY%/*}" "$LAB_DATA/home/far/bin"
}

far() { on 9 env EVERY_PASSWORD=secret "EVERY_URL=smtp://$PREFIX.8:2525" wherry "$@"; }

# as_home COMMAND...: as the user who once logged in, elsewhere
as_home() { XDG_CONFIG_HOME=$LAB_DATA/files in_host 8 env -u WHERRY_HOST "$WHERRY" "$@"; }

# --- what it has ----------------------------------------------------------------------------------

# Commands and their words, for the state of a cluster that make.sh stored, or one made of its backup.
of_state() {
    cat <<COMMANDS
backup schedule | --json
cluster inspect | --json
config inspect | site
config ls | --json
dns ls | --json
egress ls | --json
events | -n 4000 --json --until $(cat "$LAB_DATA/files/until")
history | shop.web --json
history | shop.web 1 --json
ingress ls | --json
job ls | --json
job runs | shop.yearly --json
ls | --json
network inspect | shared shop_default every_front every_link
network ls | --json
notify ls | --json
quota ls | --json
registry inspect | registry.example:5000 --json
registry ls | --json
secret inspect | password
secret ls | --json
token ls | --json
COMMANDS
}

# … and for what its machines have.
of_machines() {
    cat <<COMMANDS
backup | --verify $LAB_DATA/files/state.backup --json
backup inspect | $LAB_DATA/files/state.backup --json
backup ls | --node n2 --json
ca inspect | --json
context ls | --json
context show | home --json
container inspect | --node n2 cache
container inspect | shop.rows
container ls | --node n2 --json
image history | release/hold:1 --json
image inspect | release/hold:1 --json
image ls | --json
image ls | --pushed --json
ingress address | --json
ingress ca | --json
ingress key | --json
inspect | shop.web.1 --json
node inspect | n2 --json
node ls | --json
ps | -a --json
volume inspect | --node n2 kept shop_data
volume ls | --node n2 --json
COMMANDS
}

# Commands that answer with what changes all the time: only their fields are of interest.
of_now() {
    cat <<COMMANDS
build | -f $LAB_DATA/files/site-project/compose.yaml --json
check-host | --data $LAB_DATA/1 --json
container diff | --node n2 cache --json
container stats | --node n2 --no-stream --json
container top | --node n2 cache --json
image check | --json
image outdated | every.follows --json
image prune | --dry-run --json
ingress check | --address $PREFIX.1 cluster.lan --json
ingress log | --json
inspect | shop --json
network status | --json
node drain | --dry-run n2 --json
plan | --adopt --profile always -f $LAB_DATA/files/every/compose.yaml --json
push | -f $LAB_DATA/files/hold.tar --name release/again:1 release/hold:1 --json
scale | --dry-run shop.web=3 --json
status | --json
token | --json
token create | --json
token rotate | scoped --json
ui | --no-browser --json
volume prune | --all --dry-run --node n2 --json
why | --json
COMMANDS
    of_lifecycle
    of_tenants
}

# of_restoring: … and what host 4, which is in no cluster, says while it becomes one of the backup
of_restoring() {
    local key=
    ! has_sites || key="--site-key $LAB_DATA/files/site.key"
    said 4 <<COMMANDS
restore | --dry-run $LAB_DATA/files/state.backup --json
restore | --forget-homes $key $LAB_DATA/files/state.backup --json
COMMANDS
}

# of_stopped: … and of its disk when it is stopped
of_stopped() {
    daemon_stop 4
    said 4 <<<"recover | --show --data $LAB_DATA/4 --json"
}

# of_far: what the cluster has that was installed from the stored bundle
of_far() {
    said far <<COMMANDS | sed 's/^{"of": "/&far /'
cluster inspect | --json
ls | --json
node ls | --json
notify ls | --json
registry ls | --json
COMMANDS
}

# of_removing: … and what the commands that use ssh say, until that cluster is gone
of_removing() {
    sed 's/keep: 3/keep: 4/' "$LAB_DATA/files/every/cluster.yaml" >"$LAB_DATA/files/changed.yaml"
    said far <<COMMANDS
machine add | --dry-run --from $LAB_DATA/files/binaries root@$PREFIX.6 --json
machine apply | --dry-run $LAB_DATA/files/changed.yaml --json
upgrade | --dry-run --bundle $LAB_DATA/files/whole.bundle --json
machine rm | --yes far --json
COMMANDS
}

# said N <COMMANDS: what member N answers, or "far" to the laptop, each as {"of": COMMAND, "said": JSON}
said() {
    local command words json ask=(w "$1")
    [ "$1" != far ] || ask=(far)
    while IFS='|' read -r command words; do
        # shellcheck disable=SC2086
        json=$(XDG_CONFIG_HOME=$LAB_DATA/files "${ask[@]}" $command $words 2>>"$LAB_RUN/unsaid")
        [[ $json != "{"* ]] || json="[${json//$'\n'/,}]" # events: an object each line
        printf '{"of": "%s", "said": %s}\n' "${command% }" "${json:-null}"
    done
}

# What depends on the machine, on who leads, or on how a start went.
unsteady='^(far )?node [a-z]*\[.*\.(arch|clock_offset_ms|cpu_milli|disk_free_bytes|disk_full|leader|memory_bytes|status_ms|tasks|version) =
\.labels\[wherry\.(runs-too|runtimes)\]
^container inspect\[.*\]\.(mounts|oci_runtime)
^ingress .*\.holder =
^(far )?(ls|ps|inspect)\[[^]]*\]\.(advice|condition|failing|problem|reason|severity|sleeping) =
\.(message|restarts|run|size_bytes|unpacked_bytes) ='

# without_prose <LINES: free text is no promise, only that its field is there and not empty
without_prose() {
    sed -E 's/^([^=]*\.(text|problem|certificate_state|rollout_message) = ").+"$/\1…"/' | sort -u
}

# values <SAID: "node ls[n1].status = "up""
values() {
    jq -r 'def name: if type == "object" then [(select(.at_ms) | .id), .name, .key, .id] | map(select(. != null and . != ""))[0] else null end;
        .of as $of | .said | . as $all | paths(type != "object" and type != "array") as $path |
        reduce range($path | length) as $i ($of; . + ($path[$i] | if type == "string" then "." + . else
            "[" + ($all | getpath($path[:$i + 1]) | name // $path[$i] | tostring) + "]" end)) +
        " = " + ($all | getpath($path) | tojson)' | grep -vE "$unsteady" | sort -u
}

# fields <SAID: "node ls[].status"
fields() {
    jq -r '.of as $of | .said | paths | select(last | type == "string") |
        $of + (map(if type == "string" then "." + . else "[]" end) | join(""))' | sort -u
}

# What containers are given that were made with many options: "inside shop.rows: CapEff: 00000000a80425fb"
inside() {
    local name
    for name in shop.rows full; do
        w 2 exec $name /hold cat /proc/1/status cat /proc/1/limits cat /proc/1/environ say "" cat /proc/1/cmdline say "" \
            cat /proc/1/oom_score_adj cat /proc/sys/kernel/hostname cat /proc/sys/kernel/domainname cat /etc/hosts \
            cat /etc/resolv.conf cat /proc/1/mounts | tr '\0' ' ' | awk -v name=$name '
                /^[A-Za-z_]+:/ && !/^(Uid|Gid|Cap...|NoNewPrivs|Seccomp):/ || $2 ~ /^\/(proc|sys)/ {next}
                /^(Limit|Max) / && !/open files/ {next}
                / 0 0$/ && $3 != "tmpfs" {$0 = $2 " " substr($4, 1, 2)} # of a mount, what no machine has its own
                {print "inside " name ": " $0}'
    done
    w 2 container stats --no-stream --json | jq -r '.[] | "limits of \(.name): \(.cpu_limit_milli) \(.memory_limit_bytes) \(.pids_limit)"'
}

# --- what a build offers --------------------------------------------------------------------------

# "deploy --timeout VALUE": commands and their options, as the manual page has them
offered_commands() {
    "$WHERRY" manual | sed 's/\\-/-/g' | awk '
        /^\.S[HS] / {command = /^\.SS wherry / ? substr($0, 12) : ""; if (command) print command}
        /^Options:/ {options = 1; next}
        /^[^ ]|^$/ {options = 0}
        options && command && /^ +-/ {
            value = /^ +(-[^-], )?--[a-z0-9-]+ [^ ]/ ? " VALUE" : ""
            for (i = 1; i <= NF && $i ~ /^-/; i++) {sub(/,$/, "", $i); print command " " $i value}
        }' | sort -u
}

# "service.list >.services[].name string": calls over HTTP with what may be asked and is answered, and
# who may. Where a record has another for a part, the fields of that one.
offered_http() {
    in_host 1 curl -fsS -H "Authorization: Bearer $(cat "$LAB_DATA/files/token.viewer")" \
        http://127.0.0.1:7480/v1/openapi.json | jq -r '
        .components.schemas as $schemas |
        def fields:
            if has("$ref") then $schemas[.["$ref"] | split("/") | last] | fields
            elif .type == "object" then .properties // {} | to_entries[] | .key as $key | .value | fields | "." + $key + .
            elif .type == "array" then .items | fields | "[]" + .
            elif .enum then " " + .enum[]
            else " " + .type end;
        .paths | to_entries[] | (.key | ltrimstr("/v1/")) as $verb | .value | to_entries[] | .key as $method | .value |
        $verb + " " + ($method,
            "?" + (.parameters // [])[].name,
            (.summary | ascii_downcase | "for " + (scan("viewer|deployer|admin") + "s", (select(test("stack")) | "also of some stacks"))),
            "<" + (.requestBody.content["application/json"].schema | fields),
            ">" + (.responses["200"].content["application/json"].schema | fields))' | sort -u
}

# "wherry_tasks gauge", "wherry_tasks state", "wherry_tasks state running"
offered_metrics() {
    in_host 1 curl -fsS http://127.0.0.1:7480/metrics | awk '
        /^# TYPE/ {print $3, $4}
        /^[^#]/ {
            name = $0
            sub(/[{ ].*/, "", name)
            print name
            while (match($0, /[a-z]+="[^"]*"/)) {
                split(substr($0, RSTART, RLENGTH - 1), label, "=\"")
                print name, label[1]
                if (label[1] == "state") print name, label[1], label[2]
                $0 = substr($0, RSTART + RLENGTH)
            }
        }' | sort -u
}

# "exit 3: inspect nobody", "n1 by settings: node ls": what scripts go by, exit statuses, variables and
# settings
offered_to_scripts() {
    local words files=$LAB_DATA/files token plan="plan --adopt --exit-code -f $LAB_DATA/files/every/compose.yaml"
    token=$(cat "$files/token.viewer")
    printf '[node ls]\nformat = {name} by settings\n' >"$files/wherry/config"
    printf '[node ls]\nformat = {name} by other settings\n' >"$files/other"
    ends() { # ends WORDS COMMAND...
        "${@:2}" >/dev/null 2>&1
        echo "exit $?: ${1//"$files/"/}"
    }
    with() { # with WORDS VARIABLE=VALUE... COMMAND...: its first line
        echo "$(in_host 8 env "XDG_CONFIG_HOME=$files" "${@:2}" 2>&1 | head -1): $1"
    }
    # shellcheck disable=SC2086
    COMPOSE_PROFILES=always ends "COMPOSE_PROFILES" w 1 $plan
    # shellcheck disable=SC2086
    COMPOSE_PROJECT_NAME=none ends "COMPOSE_PROJECT_NAME" w 1 $plan --profile always
    # shellcheck disable=SC2086
    COMPOSE_FILE=$files/every/compose.yaml ends "COMPOSE_FILE" w 1 plan --adopt --exit-code --profile always
    while read -r words; do
        # shellcheck disable=SC2086
        ends "$words" w 1 $words
    done <<WORDS
$plan --profile always
ls
-V
node list
status
ls --nonsense
inspect nobody
network create shared
backup --verify /proc/version
backup /proc/none
exec shop.rows /hold cat /nowhere
ingress check --address $PREFIX.8 cluster.lan
ingress pause nowhere.lan
notify rm nobody
notify add --name hook http://$PREFIX.8:8025/
machine add --bundle $files/shop.yaml
machine apply $files/shop.yaml
scale every.short=3 --timeout 1s
$plan --profile always --prune
WORDS
    ends "ls, without a daemon" "$WHERRY" -H unix:///nowhere ls
    ends "rm, by a viewer" in_host 8 "$WHERRY" -H "$PREFIX.1" --token "$token" rm shop
    ends "WHERRY_CONTEXT" env "XDG_CONFIG_HOME=$files" WHERRY_CONTEXT=none "$WHERRY" ls
    with "WHERRY_HOST and WHERRY_TOKEN" "WHERRY_HOST=$PREFIX.1" "WHERRY_TOKEN=$token" "$WHERRY" node ls -q
    for words in healthz readyz 'v1/node.list?stale=1' v1/nothing; do
        echo "status $(in_host 1 curl -s -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $token" "http://127.0.0.1:7480/$words"): GET /$words"
    done
    with "XDG_CONFIG_HOME" "$WHERRY" node ls
    with "WHERRY_CONFIG" "WHERRY_CONFIG=$files/other" "$WHERRY" node ls
    rm "$files/wherry/config"
}

# offered FOLDER: all of these, as a file each
offered() {
    offered_commands >"$1/commands"
    offered_http >"$1/http"
    offered_docker | sort -u >"$1/docker"
    offered_registry | sort -u >"$1/registry"
    offered_metrics >"$1/metrics"
    offered_to_scripts | sort >"$1/scripts"
}
