#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# How many public applications plan, and why the others do not. They are not part of this repository:
# KUBERNETES_SAMPLE names a directory with these files.
#
#   APP.yaml               the application's manifests, or the output of 'helm template'
#   by-hand/APP.yaml       if needed: more manifests, such as a Secret that its user creates elsewhere
#   by-hand/APP.commands   if needed: lines such as "volume create photos", which run in by-hand/
#   by-hand/APP.options    if needed: a line of options, such as --skip Role
#
# Render each chart with 'helm template APP CHART'. Two of those that docs/project/tests.md lists need more:
#
#   adguard-home   --set persistence.config.enabled=true,persistence.config.size=1Gi,persistence.config.accessMode=ReadWriteOnce
#   paperless      a Secret paperless-secret with any key, in by-hand/paperless.yaml
#
# At least MIN_PERCENT (90) of them must plan. Set it to 0 for a directory of operators.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/kubernetes/lib.sh"
need_sample
begin sample 1

plan() { w 1 plan --json -f "$1" "${options[@]}" "$app" >"$LAB_RUN/plan" 2>"$LAB_RUN/messages"; }
obstacles() { grep -E '^(error|wherry): ' "$LAB_RUN/messages" | sed "s|$KUBERNETES_SAMPLE/||; s|$LAB_RUN/||" | head -5; }
# If the cluster lacks a secret or a volume, it is a warning that has the place.
names_the_place() { obstacles | grep -E "$app\.yaml:[0-9]+" || grep -E "$app\.yaml:[0-9]+.* create " "$LAB_RUN/messages"; }

same_plan() { w 1 plan --json -f "$@" "$app" | diff "$LAB_RUN/plan" -; }
converts() {
    local file
    file=$(convert_to_compose "$manifests" "$app" "${options[@]}") && same_plan "$file"
}
saved_on_windows() {
    { printf '\xef\xbb\xbf---\n# only a comment\n---\n' && cat "$manifests" && printf '\n---\n'; } | sed 's/$/\r/' |
        same_plan - "${options[@]}"
}

unchanged=() helped=() refused=()
for file in "$KUBERNETES_SAMPLE"/*.yaml; do
    app=$(basename "$file" .yaml) manifests=$file options=()
    if plan "$file"; then
        unchanged+=("$app")
    else
        obstacles | sed "s/^/     $app: /"
        test_case "$app: the refusal names a file and a line" names_the_place
        by_hand "$app"
        if ! plan "$manifests"; then
            obstacles | sed "s/^/     $app, after its steps by hand: /"
            refused+=("$app")
            continue
        fi
        helped+=("$app")
    fi
    test_case "$app: its conversion has the same plan" converts
    test_case "$app: so has a copy with a BOM, CRLF and empty documents" saved_on_windows
done

planned=$((${#unchanged[@]} + ${#helped[@]})) total=$((planned + ${#refused[@]}))
echo "${#unchanged[@]} plan unchanged"
echo "${#helped[@]} plan after a step by hand: ${helped[*]}"
echo "${#refused[@]} are refused: ${refused[*]}"
test_case "$planned of $total plan" [ $((planned * 100)) -ge $((total * ${MIN_PERCENT:-90})) ]
finish
