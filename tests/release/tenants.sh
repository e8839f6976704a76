# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# What came with 0.10.0 in a stored cluster (make_tenants.sh): its git and SFTP servers, and the cases that show that all
# of it works. Part of lib.sh.

# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

has_tenants() { [ -e "$LAB_DATA/files/recovery.key" ]; }

tenants_run() { running_is 1 tenant.sleeper 1 && running_is 1 tenant.db 2 && running_is 1 chart.app 1 && running_is 1 pushed.web 1; }

# The server mounts its files at a path that is the same in every lab.
stored_target() { echo "sftp:backup@$PREFIX.202:/mnt/repository"; }

servers_start() {
    local files=$LAB_DATA/files
    unpack_sshd "$top/build/sshd" && host_net 202 && host_net 211 || return 1
    # shellcheck disable=SC2016 # that shell expands them
    offsite_serve 202 sh -c 'mount --bind "$0" /mnt && exec "$@"' "$files/sftp/store" \
        "$top/tests/e2e/lib/offsite/sshd.sh" "$top/build/sshd" "$files/sftp"
    offsite_serve 211 /usr/bin/python3 "$top/tests/e2e/lib/git/https.py" "$files/git"
    wait_for 20 "the SFTP server" offsite_listens 202 && wait_for 20 "the git server" offsite_listens 211
}

push_page() ( # push_page TEXT: commit a stack that serves it
    export GIT_CONFIG_GLOBAL=$LAB_DATA/files/git/config GIT_CONFIG_NOSYSTEM=1
    cd "$(mktemp -d -p "$LAB_RUN")" && git clone -q "$LAB_DATA/files/git/repositories/private" . || exit 1
    printf %s "$1" >page
    echo 'services: {web: {image: release/hold:1, command: [serve, /page], volumes: [./page:/page:ro], ports: ["8083:80"],
        stop_grace_period: 0s, deploy: {update_config: {monitor: 1ms}}}}' >compose.yaml
    git add -A && git commit -qm "$1" && git push -q origin HEAD:main
)

sleeps() { w 1 ps tenant.sleeper --json | jq -e 'any(.sleeping)'; }

prints_exactly() { # prints_exactly TEXT COMMAND...
    local out
    out=$("${@:2}") || return 1
    [ "$out" = "$1" ] || { echo "got '$out', wanted '$1'"; return 1; }
}

serves_on() { prints_exactly "$2" in_host 8 curl -fsS -m 5 "http://$PREFIX.1:$1/"; } # serves_on PORT TEXT

tenants_cases() { # tenants_cases VERSION
    local files=$LAB_DATA/files n
    is_encrypted() { w 1 network check --quick --json | jq -e 'length > 0 and all(.path == "encrypted")'; }
    test_case "$1: all nodes encrypt their traffic" wait_for 30 "the tunnels" is_encrypted
    test_case "$1: an idle site sleeps" wait_for 30 "its sleep" sleeps
    test_case "$1: a request wakes it" serves_on 8082 "the sleeping page"
    test_case "$1: the quota still refuses" says quota w 1 scale tenant.db=4
    for n in 1 2; do
        test_case "$1: replica $n has its volumes, its scratch files and the generated secret" \
            prints_exactly "replica ${n}slot ${n}a step wrote it$(cat "$files/generated")" \
            w 1 exec tenant.db.$n /hold cat /own/rows cat /anonymous/rows cat /scratch/step cat /run/secrets/generated
    done
    test_case "$1: the tenant's file means the same" w 1 plan --exit-code --adopt -f "$files/tenant/compose.yaml"

    sed 's/Xk3vQ9mZp2Lr7TnB/b7GwR4yHs8NcJ2dU/' "$files/chart.yaml" >"$LAB_RUN/chart.yaml"
    test_case "$1: the chart means the same, with a newly drawn password" w 1 plan --exit-code --adopt -f "$LAB_RUN/chart.yaml" chart
    test_case "$1: its pod has its claim, its ConfigMap and its Secret" prints_exactly "rows of the claimtitle = chartedXk3vQ9mZp2Lr7TnB" \
        w 1 exec chart.app /hold cat /claim/rows cat /config/app.ini cat /secret/password

    test_case "$1: the stack from git serves its commit" wait_for 30 "the page" serves_on 8083 "the first commit"
    deploys_commit() { push_page "a later commit" && w 1 git sync pushed && wait_for 30 "the page" serves_on 8083 "a later commit"; }
    test_case "$1: a new commit is fetched with the stored token" deploys_commit

    test_case "$1: a file is read from an off-site backup" prints_exactly "rows of the shop" w 1 backup get shop_data rows -o -
    restores() {
        w 1 volume restore chart_data --at latest && wait_for 30 "the pod" w 1 exec chart.app /hold say up &&
            prints_exactly "rows of the claim" w 1 exec chart.app /hold cat /claim/rows
    }
    test_case "$1: a volume is restored from it" restores
    test_case "$1: without what was written later" says '^reading$' w 1 exec chart.app /hold say reading cat /claim/later
    test_case "$1: a new machine can read the cluster from it" w 4 restore --dry-run --from "$(stored_target)" \
        --key-file "$files/recovery.key" --ssh-key "$files/sftp/ssh_key" --known-hosts "$files/sftp/known_hosts"
}

# Commands with --json, as for said(). Some change the cluster, so they come last.
of_tenants() {
    cat <<COMMANDS
backup files | shop_data --json
backup get | shop_data rows -f -o $LAB_RUN/got --json
backup now | shop_data --json
backup prune | --json
backup restore | --dry-run chart --json
volume restore | --detach --from shop_data --at latest --node n2 copied --json
backup restores | --json
backup target key | --json
backup target ls | --json
backup target set | --keep-daily 10 --json
backup verify | --detach --json
convert | -f $LAB_DATA/files/chart.yaml chart --json
egress set | --role deployer internet --json
git inspect | pushed --json
git ls | --json
git set | --interval 2h pushed --json
git webhook | pushed --json
network check | --quick --json
network encrypt | --json
node label | n3 --json
path ls | --json
quota set | tenant tasks=5 --json
secret key | --json
usage | --json
COMMANDS
}
