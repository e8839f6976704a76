#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# runtime/restic with the restic on PATH, on each protocol: every error reason, and damage.
# KINDS="s3 sftp" picks protocols, and ONLY="damage" groups of cases.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/driver.sh
. "$top/tests/e2e/lib/offsite/driver.sh"
driver_begin restic-faults
offsite_pick_kinds
[ -z "${KINDS:-}" ] || read -ra kinds <<<"$KINDS"
no_id=$(printf '%064d' 1)

# A new repository with one backup, $first, of the files a and b, which are also in $work/first.
fresh() {
    OFFSITE_NAME=$1
    rm -rf "$work/volume" "$work/first" && mkdir "$work/volume" && noise "$work/volume/a" 300000 && noise "$work/volume/b" 300000
    cp -a "$work/volume" "$work/first"
    r create >/dev/null && first=$(save)
}
with() { export "${1?}" && "${@:2}"; } # in the subshell of a case
ids_are() { diff <(r snapshots | jq -r '.[].id') <(printf '%s\n' "$@"); }
spoil() { printf 'damaged!' | dd of="$1" bs=1 seek=20 conv=notrunc status=none; }
packs() { find "$(offsite_dir "$kind")/data" -type f -printf '%s %p\n' | sort -n | cut -d' ' -f2; }
files() { (cd "$(offsite_dir "$kind")" && find . -type f -exec cksum {} + | sort); }
# affects LINE...: a check finds damage, prints these lines, and changes nothing
affects() {
    local before found
    before=$(files)
    ! found=$(r check 2>"$work/check.log") && grep backup_damaged "$work/check.log" &&
        diff <(sort <<<"$found") <(printf '%s\n' "$@" | sort) && [ "$(files)" = "$before" ]
}
heals() { local id; id=$(save force) && restores "$id" data "$work/volume" && r check; }

group_access() {
    OFFSITE_NAME=none
    test_case "$kind: a missing repository is named as such" says '^ERR_NOTFOUND no_repository' r open
    fresh access
    test_case "$kind: an existing repository is not created again" prints ^opened r create
    test_case "$kind: a generated recovery key is quick to derive" jq -se 'map(.N) == [1024]' "$(offsite_dir "$kind")"/keys/*
    test_case "$kind: plain restic reads the backup" prints '"nonce"' offsite_restic "$kind" "$work/key" dump latest /volumes/v/backup.json
    test_case "$kind: a wrong recovery key is named as such" with KEY=wrong says wrong_recovery_key r create
    test_case "$kind: a restore of a forgotten backup says so" says no_such_backup r restore "$no_id" /volumes/v data "$work/none"
    test_case "$kind: a listing of a forgotten backup says so" says no_such_backup r ls "$no_id" /volumes/v data
    test_case "$kind: a dump of a missing file says so" says 'no such file in the backup' r dump "$first" /volumes/v data/none
    case $kind in
    s3)
        test_case "s3: a wrong secret is denied" with AWS_SECRET_ACCESS_KEY=wrong says target_denied r create
        test_case "s3: an unknown key ID is denied" with AWS_ACCESS_KEY_ID=unknown says target_denied save
        test_case "s3: a missing bucket is created" with "URL=s3:http://$PREFIX.201:9000/new" prints ^created r create
        access_by_tls
        ;;
    sftp)
        test_case "sftp: an unknown SSH key is denied" with "SSH_KEY=$(<"$LAB_DATA/offsite/host_key")" says target_denied r create
        test_case "sftp: another host key is refused" with "KNOWN_HOSTS=$PREFIX.202 $(<"$LAB_DATA/offsite/ssh_key.pub")" \
            says 'target_denied.*host key' save
        by_name() {
            export URL KNOWN_HOSTS=${KNOWN_HOSTS/#* ssh-/localhost ssh-}
            URL=sftp:backup@localhost:$(offsite_dir sftp)
            in_host 202 "$resticdriver" "$work/node" "$URL" open
        }
        test_case "sftp: a host name is resolved in the sandbox" by_name
        test_case "sftp: a URL with a port works" with "URL=sftp://backup@$PREFIX.202:22/$(offsite_dir sftp)" r open
        ;;
    esac
    [ "$kind" = s3 ] && return
    mount -o remount,ro "$(offsite_store "$kind")"
    test_case "$kind: a backup to a read-only target fails" says 'target_(denied|full)' save
    test_case "$kind: a restore from a read-only target works" restores "$first" data "$work/first"
    mount -o remount,rw "$(offsite_store "$kind")"
}

access_by_tls() {
    local tls=$LAB_DATA/offsite/tls url=s3:https://$PREFIX.204:9000/backups/tls
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=s3 -addext "subjectAltName=IP:$PREFIX.204" \
        -keyout "$tls.key" -out "$tls.pem" 2>/dev/null
    host_net 204
    offsite_serve 204 "$(offsite_rclone)" serve s3 --config /dev/null --addr "$PREFIX.204:9000" --cert "$tls.pem" --key "$tls.key" \
        --auth-key "$AWS_ACCESS_KEY_ID,$AWS_SECRET_ACCESS_KEY" "$(offsite_store s3)"
    wait_for 20 "the server with TLS" offsite_listens 204
    test_case "s3: an untrusted certificate is refused" with "URL=$url" says 'target_denied.*certificate' r create
    test_case "s3: a server with its own CA works" with "URL=$url" with "CA=$(<"$tls.pem")" prints ^created r create
    test_case "s3: its key file was replaced" jq -se 'map(.N) == [1024]' "$(offsite_dir s3 tls)"/keys/*
    daemon_kill 204
}

group_outages() {
    fresh outages
    noise "$work/volume/c" 1000000
    offsite_fill "$kind" 100
    # rclone answers "internal error".
    test_case "$kind: a backup to a full target fails" says "target_(full$([ "$kind" != s3 ] || echo '|unreachable'))" save
    offsite_fill "$kind"
    test_case "$kind: a restore from a full target works" restores "$first" data "$work/first"
    offsite_unfill "$kind"
    [ "$kind" = directory ] || outages_of_server
    recovers() { r unlock wherry && r prune && heals && restores "$first" data "$work/first"; }
    test_case "$kind: afterwards the next backup succeeds, and the old one is intact" recovers
}

outages_of_server() {
    offsite_stop "$kind"
    test_case "$kind: a stopped server is unreachable, and nothing is created" says 'target_unreachable.*onnection refused' r create
    offsite_start "$kind"
    offsite_freeze "$kind"
    test_case "$kind: a frozen server ends the call" with STALL_MS=3000 says '^ERR_TIMEOUT target_unreachable' r snapshots
    offsite_thaw "$kind"
    # Over 20 s, most of it after restic has read the last file.
    offsite_slow "$kind" 400
    test_case "$kind: a slow upload is not taken for a stall" with STALL_MS=15000 save
    noise "$work/volume/c" 1000000
    r_exec backup /volumes/v "data=$work/volume" &>"$work/cut.log" &
    driver=$!
    is_uploading() { [ "$(in_host "$(offsite_host "$kind")" ss -Hti | grep -o 'bytes_received:[0-9]*' | cut -d: -f2 | sort -n | tail -1)" -gt 100000 ]; }
    wait_for 30 "the upload" is_uploading
    offsite_stop "$kind"
    offsite_slow "$kind" 0
    wait "$driver"
    test_case "$kind: a server that stops during an upload is unreachable" prints target_unreachable cat "$work/cut.log"
    offsite_start "$kind"
}

group_damage() {
    fresh pack
    offsite_damage "$kind" >/dev/null
    test_case "$kind: a check names the backup that needs a damaged pack" affects "$first"
    test_case "$kind: a restore from it fails" says backup_damaged r restore "$first" /volumes/v data "$work/none"
    second=$(save force)
    test_case "$kind: a forced backup needs that pack too" affects "$first" "$second"

    fresh snapshot
    second=$(save)
    spoil "$(offsite_dir "$kind")/snapshots/$first"
    rm -rf "$work/node/restic"
    test_case "$kind: a damaged snapshot does not hide the others" ids_are "$second"
    test_case "$kind: a check names a damaged snapshot" affects "${first:0:10}"
    test_case "$kind: forced backups go on beside it" save force
}

# These do not depend on the protocol.
group_losses() {
    fresh lost
    pack=$(packs | tail -1)
    rm "$work/volume/a" "$work/volume/b" && noise "$work/volume/c" 1000
    second=$(save)
    mv "$pack" "$work/pack"
    test_case "$kind: a missing pack affects only the backup that needs it" affects "$first"
    offsite_restic "$kind" "$work/key" -q rebuild-index
    test_case "$kind: so does data that is in no index" affects "$first"
    forgets() { r forget "$first" "$no_id" && r prune && r check && restores "$second" data "$work/volume"; }
    test_case "$kind: the check passes once that backup is forgotten" forgets

    fresh short
    truncate -s -100000 "$(packs | tail -1)"
    test_case "$kind: a check names the backup that needs a pack that was cut short" affects "$first"

    fresh trees
    spoil "$(packs | head -1)"
    test_case "$kind: a check names the backup that needs a damaged pack of directories" affects "$first"

    fresh index
    spoil "$(echo "$(offsite_dir "$kind")"/index/*)"
    test_case "$kind: a backup that cannot be read back fails, although the cache is intact" says 'backup_damaged.*cannot verify the saved backup' save
    test_case "$kind: a damaged index may affect any backup" affects incomplete

    fresh config
    key=$(echo "$(offsite_dir "$kind")"/keys/*)
    mv "$(offsite_dir "$kind")/config" "$work/config"
    r create &>/dev/null
    test_case "$kind: creating a repository over one whose config is away keeps its key" test -e "$key"
}

group_local() {
    fresh local
    old=$(save at:1000000000000) && save at:999999000000 >/dev/null
    retains() { r forget-old 2 && ids_are "$old" "$first"; }
    test_case "$kind: retention keeps the last backup of each day" retains

    mkdir -p "$LAB_DATA/203/small" && mount -t tmpfs -o size=100k small "$LAB_DATA/203/small"
    test_case "$kind: a restore to a full disk says so" says '^ERR_NOSPACE : this node' r restore "$first" /volumes/v data "$LAB_DATA/203/small/v"

    # Files come and go all the time.
    (cd "$work/volume" && while :; do mkdir -p d/{1..40} && touch d/{1..40}/{1..20} && rm -r d; done) 2>/dev/null &
    churn=$!
    test_case "$kind: files that vanish are no error in a live backup" eval 'save live && save live && save live'
    kill "$churn" && wait "$churn" 2>/dev/null

    # A loopback link has no speed, so reading this file fails.
    : >"$work/volume/unreadable" && mount --bind /sys/class/net/lo/speed "$work/volume/unreadable"
    test_case "$kind: an unreadable file fails a live backup, and names the snapshot" fails_incomplete
    umount "$work/volume/unreadable"
}
fails_incomplete() {
    local out
    ! out=$(r backup /volumes/v "data=$work/volume" live 2>&1) && echo "$out" && grep -q 'incomplete.*unreadable' <<<"$out" && grep -qE '^[0-9a-f]{64} ' <<<"$out"
}

for kind in "${kinds[@]}"; do
    offsite_start "$kind" || exit 1
    groups=(access outages damage)
    [ "$kind" != directory ] || groups+=(losses local)
    for group in "${groups[@]}"; do
        [[ " ${ONLY:-$group} " != *" $group "* ]] || "group_$group"
    done
done
finish
