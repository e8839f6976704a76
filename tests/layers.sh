#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The order of the source: where a new file goes, and what it may include. Arrows point down only.
#
#   layers.sh            checks the includes
#   layers.sh OBJECT...  checks the symbols of one binary instead: a header may declare what lives above it
cd "$(dirname "$0")/.." || exit 2

# From the top down: a folder | what lives there | what it may include, of that which stands below it.
# A folder may also include what the line of its top directory names of other directories. A folder that is not
# listed counts as part of its parent.
declare -A may place
while IFS='|' read -r folder _ list; do
    folder=${folder// /}
    may[$folder]=$list
    place[$folder]=${#may[@]}
done <<'END'
cli                        | the binary: runs a command, or the daemon                  | cli cluster/rpc/wire cluster/rpc/client cluster/api cluster/backup store/model store/spec/one_off store/storage/datasets store/storage/slot_data store/storage/storage store/storage/host_path store/spec/options store/spec/swarm_template store/network/host_ports store/spec/pre_start store/spec/sidecars store/spec/lifecycle store/task/run_once store/storage/per_replica store/replication/replication_text store/network/route store/network/service_names store/network/task_network store/network/cluster_network store/spec/autoscale_check store/secret/secret_variable store/spec/docker_access store/network/encryption store/node/node_labels store/quota/stack_quota base
cli/os                     | builds and seeds the OS image; its slots on nodes          | cli store/level store/feature_level_of_state store/node/node_os_image
cli/machine                | checks, installs, upgrades and wipes machines; bundles     | cli
cli/template               | writes Compose projects, from catalogs or earlier deploys  | cli store/spec/privilege store/offsite/offsite_advice store/offsite/offsite_database
cli/git                    | commands about git sources, and the child that runs git    | cli store/git/git_source
cli/push                   | sends local images to the cluster                          | cli
cli/import                 | takes over what runs in Docker                             | cli store/network/network_gateway
cli/backup                 | commands about backups, and restores from them             | cli
cli/cluster                | commands about nodes and keys                              | cli
cli/ingress                | commands about sites and their certificates                | cli
cli/resource               | commands about images, volumes, networks and secrets       | cli
cli/container              | commands about containers                                  | cli
cli/service                | commands about stacks, services and jobs                   | cli
cli/legacy                 | what a client does for a cluster of 0.11.0 or earlier      | cli/common cli/text
cli/mounts                 | local files and folders that a Compose file mounts         | cli
cli/builds                 | the images that a Compose file builds                      | cli
cli/common                 | options, and which node a command calls                    | cli/compose cli/text
cli/kube                   | translates Kubernetes manifests into a Compose document    | cli/compose cli/text
cli/compose                | the Compose reader                                         | cli/text store/network/network_gateway store/network/forward_auth store/spec/health_checks
cli/text                   | terminal input and output                                  |
node                       | the daemon: wires the other directories together           | node cluster scheduler runtime store base
node/host                  | whether this machine can be a node: checks and a trial     | node
node/frontend/docker       | Docker's Engine API, translated to our API methods         | node
node/frontend/web          | the HTTP API, the metrics, and the files of the web UI     | node
node/frontend/oci_registry | the registry protocol                                      | node
node/frontend/http         | the HTTP server                                            | node/common
node/api                   | the API methods, one file for each noun                    | node
node/image/registry        | pushed images: replicated, listed and found                | node/image/local node/cluster/member node/cluster/call node/cluster/peers node/common
node/backup/restore        | operations on data: restores and moves                     | node/storage/transfer node/backup/offsite node/backup/state node/task node/image/local node/security/trust node/cluster/member node/cluster/call node/common
node/backup/offsite        | off-site backups: due, claimed, captured and saved         | node/backup/state node/task node/image/local node/security/trust node/cluster/member node/cluster/call node/common
node/monitor/usage         | the history of what nodes, services and sites have used    | node/network/ingress node/task node/common
node/automation/autoscale  | the load of autoscaled services, and their counts          | node/network/ingress node/cluster/member node/cluster/peers node/common
node/network/probe         | tries the paths that users' connections take               | node/network/ingress node/network/acme node/monitor/status node/task node/common
node/network/ingress       | sites: routes, and the HAProxy that serves them            | node/network/mesh node/network/acme node/monitor/status node/task node/security/trust node/security/auth node/common
node/network/acme          | certificates of sites: ordered, signed and renewed         | node/monitor/status node/network/dns node/security/trust node/cluster/member node/cluster/peers node/security/auth node/common
node/frontend/ui           | the web UI (app/), its login links and uploads             | node/cluster/call node/security/auth node/common
node/monitor/notify        | notifications to chats and mailboxes                       | node/monitor/status node/security/trust node/cluster/member node/cluster/call node/common
node/automation/git        | the polls, deploys and previews of git sources             | node/security/trust node/cluster/member node/common
node/automation/update     | automatic image updates                                    | node/plan node/cluster/leader node/cluster/member node/cluster/call node/security/auth node/common
node/storage/swap          | this node's swap: its file, and what it reports            | node/monitor/status node/cluster/member node/common
node/monitor/status        | what is wrong on this node and in the cluster              | node/network/mesh node/cluster/member node/security/auth
node/backup/state          | backups, and clusters that start from one                  | node/cluster/join node/security/trust node/cluster/member node/common
node/cluster/join          | joining, replacing the raft log, and leaving               | node/cluster/discovery node/network/mesh node/task node/security/trust node/cluster/member node/storage/disk node/cluster/peers node/common
node/cluster/discovery     | multicast DNS: finding nodes, and machines that wait       | node/common
node/plan                  | what a deploy or another change would do                   | node/network/mesh node/cluster/member node/cluster/call node/cluster/peers node/common node/cluster/leader
node/cluster/leader        | what only the leader does                                  | node/network/mesh node/cluster/member node/cluster/call node/cluster/peers node/common
node/frontend/session      | exec, attach and port forwarding                           | node/task node/cluster/call node/cluster/peers node/security/auth node/common
node/storage/copies        | this node's copies of replicated volumes                   | node/task node/network/mesh node/cluster/member node/common
node/storage/usage         | what each stack uses here, and its disk quota              | node/task node/cluster/member node/common
node/network/dns           | the name server for services                               | node/task node/common
node/task                  | this node's tasks, their containers and their network      | node/storage/transfer node/network/mesh node/image/local node/security/trust node/cluster/member node/cluster/call node/cluster/peers node/common
node/storage/transfer      | copies a volume from another node                          | node/cluster/member node/cluster/peers node/common
node/image/builds          | builds: who has an image, who builds it, and its progress  | node/image/local node/cluster/call node/cluster/peers node/security/auth node/common
node/network/mesh          | the WireGuard tunnels to other nodes, direct or relayed    | node/cluster/member node/cluster/call node/cluster/peers node/common
node/image/local           | images: garbage collection, and transfers between nodes    | node/cluster/call node/cluster/peers node/common
node/security/trust        | certificates, keys, registry passwords and secret contents | node/cluster/member node/cluster/peers node/common
node/cluster/member        | membership, liveness, voters, and proposing changes        | node/storage/disk node/cluster/peers node/security/auth node/common
node/storage/disk          | the data directory; its raft log's quarantine and recovery | node/cluster/peers node/common
node/cluster/call          | a call that is being answered, here or by another node     | node/cluster/peers node/security/auth node/common
node/cluster/peers         | the addresses of other nodes, and calls to them            | node/common
node/security/auth         | who may do what                                            |
node/common                | the daemon's shared state, worker threads and timers       |
scheduler                  | what should run next, and where                            | store/model store/node/node_labels store/node/node_fit store/task/task_hold store/network/host_ports store/spec/companion store/spec/sidecars store/spec/stop_order store/spec/lifecycle store/task/run_once store/task/task_serving store/task/task_standing store/task/task_summary store/spec/pre_start store/replication/replication store/replication/copy_size store/storage/datasets store/storage/write_rule store/storage/slot_data store/storage/storage store/storage/host_path store/quota/quota_rooms store/storage/written_file base
cluster/api                | the API methods, with their requests and replies           | cluster
cluster/raft               | consensus: the wrapper around libraft                      | cluster/log
cluster/log                | raft's log on disk, and its messages                       |
cluster/bus                | connections between nodes                                  | cluster/pki cluster/address cluster/listen_set cluster/source
cluster/rpc                | calls from the command line to a node                      | cluster/pki cluster/acceptor cluster/address cluster/listen_set cluster/source
cluster/pki                | certificates, tokens and keys                              |
cluster                    | backup files and node addresses                            | cluster store base
runtime/cri                | the binary that runs the pods of a Kubernetes node         | runtime
runtime                    | containers, images, volumes and networks of one node       | runtime base
runtime/builder            | images from Dockerfiles: buildah in a sandbox              | runtime
runtime/files              | files of containers: copied, compared and saved            | runtime
runtime/database           | databases in volumes: found, copied and tested             | runtime
runtime/restic             | a repository of off-site backups: restic in a sandbox      | runtime
runtime/moment             | a volume as it was at one moment, for its backup           | runtime/volume runtime/common
runtime/drbd               | a copy of a replicated volume: its image, DRBD and XFS     | runtime
runtime/volume             | volumes and their snapshots                                | runtime/container runtime/bundle runtime/image runtime/common
runtime/container          | a container's lifecycle                                    | runtime
runtime/swap               | the swap file, and moving containers into swap             | runtime/common
runtime/bundle             | from a container's options to an OCI bundle                | runtime/cdi runtime/image runtime/shim runtime/common
runtime/cdi                | the devices that CDI files describe                        | runtime/common
runtime/vm                 | the binary that runs a container in a virtual machine      | runtime/net runtime/common
runtime/net                | this node's part of the networks                           | runtime/common
runtime/image_helper       | the binary that pulls, pushes and unpacks images           | runtime/image
runtime/image              | this node's images                                         | runtime/common
runtime/shim               | the binary that stays beside each container                |
runtime/common             | an open runtime, and cgroups                               | base
store/apply                | how each kind of change is checked and applied             | store
store                      | the replicated state                                       | store base
base/dockerfile            | Dockerfiles, and what else an image is built from          | base
base/container             | the options of a container                                 | base
base/offsite               | where off-site backups go, and their credentials           | base
base/delta                 | finds what two large files share                           | base
base/tree                  | reads and writes directory trees, for every copy of data   | base
base/sandbox               | confines the programs that handle untrusted input          | base
base/net                   | addresses, ports and rules about them                      | base
base/record                | records on disk and on the wire                            | base
base                       | what every directory uses                                  |
END

# What is not so, and why.
declare -A exception
exception['*:node/node.h']=1 # the daemon's options; upgrades are tested from the versions that stood there

tops=(base store cluster scheduler runtime node cli)
bad=0
layer_of() { # layer_of FILE: sets layer
    layer=${1%/*}
    while [[ $layer == */* && -z ${place[$layer]} ]]; do layer=${layer%/*}; done
}

# Prints "USER DEFINER SYMBOL" for the objects of one binary.
uses() { # uses OBJECT...
    nm -A -g "$@" | awk '
        { file = $1; sub(/:.*/, "", file); sub(/^build\/[^\/]+\/(build\/groups\/)?/, "", file) }
        $(NF - 1) == "U" { used[file " " $NF] = 1; next }
        { home[$NF] = file }
        END { for (u in used) { split(u, part, " "); if (part[2] in home) print part[1], home[part[2]], part[2] } }'
    [ "${PIPESTATUS[0]}" = 0 ] || echo "base/ cli/ (objects are missing: run make)"
}
if [ $# -gt 0 ]; then
    place[store/apply]=${place[store]} # rows keep their indexes through it
    while read -r user definer symbol; do
        [ "$symbol" != syscall ] || continue # cluster/log/libraft_aio.c wraps libc's for the whole process
        layer_of "$user"
        folder=$layer
        layer_of "$definer"
        [ "${place[$layer]}" -ge "${place[$folder]}" ] && continue
        echo "$user: $folder/ must not use $symbol of $definer"
        bad=1
    done < <(uses "$@")
    exit $bad
fi

# These directories may include all that is below them, so a folder must not be taken for a part of them.
while read -r folder; do
    layer_of "$folder/"
    [[ $layer =~ ^(cli|node|runtime|cluster)$ ]] || continue
    echo "$folder/ is new: list it in tests/layers.sh, with what lives there and what it may include"
    bad=1
done < <(find "${tops[@]}" -mindepth 2 -name '*.[ch]' -printf '%h\n' | sort -u)
while IFS=: read -r file line text; do
    target=${text#*\"}
    target=${target%%\"*}
    layer_of "$file"
    folder=$layer top=${file%%/*} ok=0
    layer_of "$target"
    [ "$layer" = "$folder" ] && continue
    # cli/main.c alone starts the daemon.
    [[ $file == cli/main.c && $target =~ ^(node/(node|storage/disk/recover|uninstall|storage/copies/copies|host/hostcheck)|runtime/database/sqlite_helper).h$ ]] && continue
    for prefix in ${may[$folder]} ${may[$top]#*"$top"}; do
        case $target in "$prefix"/* | "$prefix".h) ok=1 ;; esac
    done
    [ $ok = 1 ] && [ "${place[$layer]:-0}" -gt "${place[$folder]:-0}" ] && continue
    [ "${exception[$folder:$target]}${exception[*:$target]}" ] && continue
    echo "$file:$line: $folder/ must not include $target"
    bad=1
done < <(grep -rnE '^#include "' "${tops[@]}" --include='*.c' --include='*.h')
# Third-party headers have one home each.
home() { # home HEADER-REGEX ALLOWED-FILES-REGEX
    while IFS= read -r hit; do
        echo "$hit: this library's home is elsewhere"
        bad=1
    done < <(grep -rnE "^#include <$1" "${tops[@]}" --include='*.c' --include='*.h' | grep -vE "^($2)")
}
home 'raft' 'cluster/'
home 'nng/' 'cluster/'
home 'sqlite3' 'store/|runtime/'
home 'archive' 'runtime/image_helper/'
home 'curl/' 'runtime/image_helper/'
home 'msgpack' 'base/record/'
home 'libfyaml' 'cli/|runtime/cdi/cdi_yaml.c'
home 'llhttp' 'node/frontend/http/|runtime/cri/'
home 'nghttp2/' 'runtime/cri/grpc/'
home 'wslay/' 'runtime/cri/stream/websocket.c'
home 'api\.' 'runtime/cri/common/cri_message.h'
home 'ldns/' 'node/'
home 'seccomp.h' 'runtime/bundle/seccomp_bpf.c'
home 'uv' 'cluster/|node/|runtime/cri/'
# The agent of a task is private, and knows its features only as gates (node/task/gates/gate.h).
forbid() { # forbid WHY REGEX ALLOWED-FILES-REGEX PATH...
    while IFS= read -r hit; do
        echo "$hit: $1"
        bad=1
    done < <(grep -rHnE "$2" "${@:4}" --include='*.c' --include='*.h' | grep -vE "^($3):")
}
agent=node/task/agent
forbid 'struct agent is private: read its agent_view.h' '#include .*agent_internal\.h' \
    "$agent/\w+\.c|tests/unit/node/task/agent_test\.c" node tests
forbid 'only its owner and its health checks hold an agent: use agent_view.h' '#include .*/agent\.h|struct agent\b' \
    'node/task/((agent|health|standalone)/\w+\.[ch]|reconcile\.c)' node
forbid "an agent's view is read-only" '(^|[^t ]|[^t] ) *struct agent_view \*' '' node
forbid 'only agent_phase_enter() sets the phase' 'view\.phase = ' "$agent/agent_phase\.c" $agent
forbid 'only agent.c changes the phase: write a gate' 'agent_phase_enter' "$agent/agent(\.c|_phase\.c|_internal\.h)" $agent
forbid "this belongs in a gate, or in the owner's policy" \
    '[Ss]leep|SLEEP|\b(live|LIVE)(\b|_)|docker.run|solo|SOLO|standalone|[a-z]_gate(_|\.h)' '' $agent/agent.c
exit $bad
