#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What Tab does in a real terminal: commands, options, and names that the cluster knows; bash, zsh, fish.
. "$(dirname "$0")/../lib.sh"
begin completion 1
screen() { tmux -L "$LAB" "$@"; }
trap 'count_exit; screen kill-server 2>/dev/null; finish' EXIT
file=$(compose app <<'YAML'
name: shop
services: {website: {image: "demo/none:1", pull_policy: never, deploy: {replicas: 0}}}
YAML
)
w 1 deploy -d -f "$file" >/dev/null || exit 1

mkdir -p "$LAB_RUN/zsh" "$LAB_RUN/home"
"$WHERRY" completion zsh >"$LAB_RUN/zsh/_wherry"
cat >"$LAB_RUN/zsh/.zshrc" <<ZSH
fpath=($LAB_RUN/zsh \$fpath)
autoload -U compinit && compinit -u -D
PS1='> '
ZSH
terminal() { # terminal NAME COMMAND...: a window of that name
    local name=$1
    shift
    screen new-session -d -s "$name" -x 150 -y 30 env HOME="$LAB_RUN/home" PATH="$(dirname "$WHERRY"):$PATH" \
        WHERRY_HOST="unix://$LAB_RUN/1/wherry.sock" "$@"
}
terminal bash bash --norc --noprofile
screen send-keys -t bash "PS1='> '; source <(wherry completion bash)" Enter
terminal zsh env ZDOTDIR="$LAB_RUN/zsh" zsh
terminal fish fish --no-config --init-command 'wherry completion fish | source; function fish_prompt; echo "> "; end'

shows() { screen capture-pane -p -t "$1" | grep -qE -- "$2"; }
completes() { # completes SHELL TYPED WHOLE: Tab makes that of it
    screen send-keys -t "$1" C-u && screen send-keys -t "$1" -l "$2" && screen send-keys -t "$1" Tab &&
        wait_for 20 "'$3'" shows "$1" "^> $3( |\$)" || { screen capture-pane -p -t "$1"; return 1; }
}
for shell in bash zsh fish; do
    wait_for 20 "a prompt of $shell" shows $shell '^> *$'
    test_case "$shell: a command" completes $shell "wherry depl" "wherry deploy"
    test_case "$shell: a command of a command" completes $shell "wherry node dra" "wherry node drain"
    test_case "$shell: an option" completes $shell "wherry deploy --det" "wherry deploy --detach"
    test_case "$shell: the name of a service" completes $shell "wherry logs shop.we" "wherry logs shop.website"
done
