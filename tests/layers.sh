#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The order of the source: where a new file goes, and what it may include. Arrows point down only.
cd "$(dirname "$0")/.." || exit 2

# From the top down: a folder | what lives there | what it may include, of that which stands below it.
# The folders of a room may also include what the room's own line names of other rooms.
declare -A may place
while IFS='|' read -r folder _ list; do
    folder=${folder// /}
    may[$folder]=$list
    place[$folder]=${#may[@]}
done <<'END'
cli            | the program: runs a command, or the daemon                | cli cluster/wire cluster/client cluster/api cluster/backup store/model store/options store/route base
cli/machine    | installs and upgrades machines through ssh; bundles       | cli
cli/push       | sends this machine's images to the cluster                | cli
cli/import     | takes over what runs in Docker                            | cli
cli/cluster    | commands about members, keys, backups                     | cli
cli/resource   | commands about images, volumes, networks, secrets         | cli
cli/container  | commands about containers                                 | cli
cli/service    | commands about stacks, services, jobs                     | cli
cli/builds     | the images that a Compose file builds                     | cli
cli/call       | whom a command calls, and how                             | cli/compose cli/text
cli/compose    | the Compose reader                                        | cli/text
cli/text       | what a terminal shows and takes                           |
node           | the daemon itself: it wires the others                    | node cluster scheduler runtime store base
node/docker    | Docker's Engine API, translated to the verbs              | node
node/http      | the HTTP API and the metrics                              | node
node/verbs     | one file for each noun that can be called                 | node
node/registry  | pushed images: stored twice, listed, found again          | node/images node/member node/call node/reach node/base
node/ingress   | web sites: routes, and the HAProxy that serves them       | node/acme node/status node/task node/trust node/base
node/acme      | certificates of sites: ordered, signed, renewed           | node/status node/dns node/trust node/member node/reach node/base
node/page      | the web page (app/), its samples, links and pasted files  | node/call node/base
node/notify    | messages about what is wrong, to chats and mailboxes      | node/status node/trust node/member node/call node/base
node/update    | newer images of services: found, and rolled out           | node/leader node/member node/call node/base
node/status    | what is wrong on this machine and in the cluster          | node/member
node/backup    | backups, and clusters that start from one                 | node/join node/trust node/member node/base
node/join      | how a machine becomes a member, gets a new log, and leaves | node/task node/trust node/member node/disk node/reach node/base
node/leader    | what only the leader does                                 | node/member node/call node/reach node/base
node/session   | commands in containers, connections into them             | node/task node/call node/reach node/base
node/dns       | names of services, answered                               | node/task node/base
node/task      | tasks of this machine: from a row to a healthy container, its network | node/trust node/member node/call node/reach node/base
node/builds    | builds: who has an image, who builds it, how far it is    | node/images node/call node/reach node/base
node/images    | images: their upkeep, and to and from other members       | node/call node/reach node/base
node/trust     | certificates, keys, registries' passwords, contents of secrets | node/member node/reach node/base
node/member    | who belongs, who is alive, who votes; changes on their way | node/disk node/reach node/base
node/disk      | the log on this machine: set aside, recovered; copied disks | node/reach node/base
node/call      | a call that is being answered, here or by another member  | node/reach node/base
node/reach     | where the other members are, and calls to them            | node/base
node/base      | what the others stand on: the daemon's facts, jobs, who may do what |
scheduler      | what should run next, and where                           | store/model base
cluster        | consensus, the connections between members, calls         | store base
runtime        | containers, images, volumes and networks of one machine   | runtime base
runtime/builder | images from Dockerfiles: buildah in a sandbox            | runtime
runtime/files  | files of containers: copied, compared, saved              | runtime
runtime/volume | volumes and their snapshots                               | runtime/run runtime/spec runtime/image runtime/base
runtime/run    | a container's life                                        | runtime
runtime/spec   | from a container's options to an OCI bundle               | runtime/image runtime/shim runtime/base
runtime/vm     | the program that runs a container in a virtual machine    | runtime/net runtime/base
runtime/net    | the machine's part of the networks                        | runtime/base
runtime/fetch  | the program that pulls, pushes and unpacks images         | runtime/image
runtime/image  | images of this machine                                    | runtime/base
runtime/shim   | the program that stays beside a container                 |
runtime/base   | what the others stand on: an open runtime, control groups, processes | base
store          | the replicated state                                      | base
base/dockerfile | Dockerfiles, and what else an image is built from        | base
base/container | what a container may be given: its options                | base
base/record    | records on disk and on the wire                           | base
base           | what every room uses                                      |
END

# What is not so, and why.
declare -A exception
exception['*:node/node.h']=1 # the daemon's options; upgrades are tested from the versions that stood there

rooms=(base store cluster scheduler runtime node cli)
bad=0
while read -r folder; do
    [ "${place[$folder]}" ] && continue
    echo "$folder/ is new: list it in tests/layers.sh, with what lives there and what it may include"
    bad=1
done < <(find "${rooms[@]}" -name '*.[ch]' -printf '%h\n' | sort -u)
while IFS=: read -r file line text; do
    target=${text#*\"}
    target=${target%%\"*}
    folder=${file%/*} room=${file%%/*} ok=0
    [ "${target%/*}" = "$folder" ] && continue
    # cli/main.c alone starts the daemon.
    [[ $file == cli/main.c && $target =~ ^node/(node|disk/recover|uninstall|status/hostcheck).h$ ]] && continue
    for prefix in ${may[$folder]} ${may[$room]#*$room}; do
        case $target in "$prefix"/* | "$prefix".h) ok=1 ;; esac
    done
    [ $ok = 1 ] && [ "${place[${target%/*}]:-0}" -gt "${place[$folder]:-0}" ] && continue
    [ "${exception[$folder:$target]}${exception[*:$target]}" ] && continue
    echo "$file:$line: $folder/ must not include $target"
    bad=1
done < <(grep -rnE '^#include "' "${rooms[@]}" --include='*.c' --include='*.h')
# Third-party headers have one home each.
home() { # home HEADER-REGEX ALLOWED-FILES-REGEX
    while IFS= read -r hit; do
        echo "$hit: this library's home is elsewhere"
        bad=1
    done < <(grep -rnE "^#include <$1" "${rooms[@]}" --include='*.c' --include='*.h' | grep -vE "^($2)")
}
home 'raft' 'cluster/'
home 'nng/' 'cluster/'
home 'sqlite3' 'store/|runtime/'
home 'archive' 'runtime/fetch/'
home 'curl/' 'runtime/fetch/'
home 'msgpack' 'base/record/'
home 'libfyaml' 'cli/'
home 'http_parser' 'node/'
home 'ldns/' 'node/'
home 'seccomp.h' 'runtime/spec/seccomp_bpf.c'
home 'uv' 'cluster/|node/'
exit $bad
