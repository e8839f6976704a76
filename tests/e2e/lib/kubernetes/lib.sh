# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034 # lib.sh sets the rest, and callers read options
#
# What the tests of Kubernetes manifests share, after tests/e2e/lib.sh.

skip_all() { # skip_all REASON
    echo "skip $(basename "$0" .sh): $1"
    exit 0
}

# Public applications are not part of this repository. sample_long.sh says how to supply them.
need_sample() {
    [ -d "${KUBERNETES_SAMPLE:-}" ] || skip_all "set KUBERNETES_SAMPLE to a directory of rendered applications"
}

# convert_to_compose MANIFESTS STACK [OPTION...]: prints the path of the Compose file. A stack belongs to the
# directory that it was deployed from, so these tests deploy from $LAB_RUN.
convert_to_compose() {
    local file=$LAB_RUN/$2.compose.yaml
    rm -rf "$file" "$LAB_RUN/$2".{secrets,configs}
    w 1 convert -f "$1" -o "$file" "${@:3}" "$2" >&2 && echo "$file"
}

nothing_to_do() { # nothing_to_do FILE STACK [OPTION...]
    w 1 plan --exit-code --prune -f "$1" "${@:3}" "$2"
}

converts_to_the_same() { # converts_to_the_same MANIFESTS STACK [OPTION...]: for a stack that is deployed
    local file
    file=$(convert_to_compose "$@") && nothing_to_do "$file" "$2"
}

need_program() { # need_program PROGRAM CONDA-PACKAGE
    PATH=$PATH:$top/build/$1/bin
    command -v "$1" >/dev/null || micromamba create -q -y -p "$top/build/$1" -c conda-forge "$2" >&2 ||
        skip_all "it needs $1 on PATH, or micromamba"
}

need_helm() {
    export KUBECONFIG=/dev/null
    need_program helm kubernetes-helm
}

# by_hand APP: takes the steps that an application of the sample needs, and sets manifests and options
by_hand() {
    local steps=$KUBERNETES_SAMPLE/by-hand/$1 words
    manifests=$LAB_RUN/$1.yaml options=()
    cp "$KUBERNETES_SAMPLE/$1.yaml" "$manifests"
    [ ! -e "$steps.yaml" ] || { printf '\n---\n' && cat "$steps.yaml"; } >>"$manifests"
    [ ! -e "$steps.options" ] || read -ra options <"$steps.options"
    [ ! -e "$steps.commands" ] || while read -ra words; do
        (cd "${steps%/*}" && w 1 "${words[@]}" >/dev/null </dev/null)
    done <"$steps.commands"
}
