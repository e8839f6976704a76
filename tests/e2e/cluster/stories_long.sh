#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Random runs of the system simulation, replayed on real daemons that are built with sanitizers. Each ends with wrong
# calls of the whole API. Nothing may crash or hang. A command that ends otherwise than in the simulation is listed:
# a model may be wrong there, or its task was placed on another node.
# usage: [STORIES=8] [FROM=SEED] tests/e2e/cluster/stories_long.sh
# shellcheck disable=SC2034
if [ -z "${CPU:-}" ]; then
    # The lab has the simulation's addresses, and no way out.
    cpus=$(taskset -pc $$ | sed 's/.* //')
    CPU=${cpus%%[,-]*}
    exec env CPU="$CPU" taskset -c "$CPU" unshare --net --mount taskset -c "$cpus" "$0" "$@"
fi
mount -t tmpfs tmpfs /run && mkdir /run/mounts /run/wherry && ip link set lo up || exit 2
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/stories/machines.sh
. "$top/tests/e2e/lib/stories/machines.sh"

# Only the daemon and the commands have sanitizers: the helpers' sandboxes do not allow them.
programs=/run/programs
mkdir $programs
cp "$top"/build/release/bin/wherry-* "$top"/build/san-quick/{bin/wherry,tests/sim/story_client} $programs/ || exit 2
# shellcheck disable=SC2016
printf '#!/bin/sh\nexec nsenter --mount="/run/mounts/${3#n}" %s "$@"\n' $programs/wherry >$programs/daemon
chmod +x $programs/daemon
WHERRY=$programs/daemon
export ASAN_OPTIONS=log_path=/run/reports/report:detect_leaks=0 UBSAN_OPTIONS=log_path=/run/reports/report:print_stacktrace=1

# push_images SCRIPT: all that it names are the same image
push_images() {
    local layout=$LAB_RUN/layout store=$LAB_DATA/store/docker/registry/v2/repositories/example command image
    mkdir -p "$layout/image" "$layout/usr/local/bin" && tar -C "$layout/image" -xf "$images/busybox.tar" || return 1
    for command in x ready dump load hook prepare; do cp "$top/tests/e2e/lib/stories/program" "$layout/usr/local/bin/$command"; done
    image=$layout/image:$(umoci ls --layout "$layout/image")
    tar -C "$layout" -cf "$layout/layer.tar" usr/local && umoci raw add-layer --image "$image" "$layout/layer.tar" &&
        umoci config --image "$image" --config.cmd x &&
        skopeo copy -q --dest-tls-verify=false "oci:$image" "docker://$REGISTRY/example/tool:1" || return 1
    grep -o 'image: example/.*' "$1" | sort -u | tr /: '  ' | while read -r _ _ image tag; do
        [ -e "$store/$image" ] || cp -a "$store/tool" "$store/$image"
        [ "$tag" = 1 ] || cp -a "$store/tool/_manifests/tags/1" "$store/$image/_manifests/tags/$tag"
    done
}

none() { [ $# = 0 ] || { printf '%s\n' "$@" && false; }; }
no_reports() { lacks . find /run/reports -type f -exec head -19 {} +; }

end_lab() {
    local n
    registry_stop
    for n in $(lab_hosts); do take_ports "$n" 0 0 && cut_power "$n"; done
    lab_down
}

play() { # play SEED
    local -A real_words=()
    local crashed=() hung=() disagreements=() is_started=() listeners=() volumes_missing=() full=() compared=0 compares=yes last_step_us=0
    local failed_before=$failed kept=$top/build/stories/$1
    lab_up "wherry-stories${LAB_SUFFIX:-}" 10.0.0
    rm -rf /run/reports && mkdir -p /run/reports "$LAB_DATA/server"
    "$top/build/release/tests/sim/system_test" --replay "$1" >"$LAB_RUN/story" && registry_start $REGISTRY &&
        push_images "$LAB_RUN/story" || exit 1
    # shellcheck source=/dev/null
    . "$LAB_RUN/story"
    test_case "seed $1: nothing crashes" none "${crashed[@]}"
    test_case "seed $1: everything ends" none "${hung[@]}"
    test_case "seed $1: the sanitizers report nothing" no_reports
    # In some stories, every release is broken.
    ! grep -q ' deploy .*, simulated 0$' "$LAB_RUN/transcript" ||
        test_case "seed $1: containers have run" grep -Eq ' [1-9][0-9]*/[0-9]+ running' "$LAB_RUN/transcript"
    echo "note seed $1: $((compared - ${#disagreements[@]})) of $compared commands ended as simulated"
    [ ${#disagreements[@]} = 0 ] || printf '     | %s\n' "${disagreements[@]}"
    if [ $failed != "$failed_before" ] || [ ${#disagreements[@]} != 0 ]; then
        mkdir -p "$kept" && cp -r "$LAB_RUN"/{story,transcript,[0-9].log} /run/reports "$kept/" && echo "     | see $kept"
    fi
    end_lab
}

name=stories
"$top/deploy/demo/images.sh" "$images" busybox >/dev/null || exit 1
trap end_lab EXIT
for ((seed = ${FROM:-$EPOCHSECONDS}, left = ${STORIES:-8}; left > 0; seed++, left--)); do play $seed; done
trap - EXIT
echo "$passed passed, $failed failed"
[ -z "${WHERRY_COUNTS:-}" ] || echo "$passed $failed 0" >>"$WHERRY_COUNTS"
[ $failed = 0 ]
