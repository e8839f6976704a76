#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Backup targets in a cluster: SFTP and S3 credentials, nodes that cannot use a target, roles, and notifications.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

begin backup-targets 1
cd "$LAB_RUN" || exit 1
set_target() { w 1 backup target set --schedule off "$@"; }

# Node 2 has its own disk at $private.
private=$LAB_DATA/private
mkdir "$private"
cat >own_disk <<SCRIPT
#!/bin/sh
exec unshare --mount --propagation slave sh -c 'mount -t tmpfs own $private && exec $WHERRY "\$@"' - "\$@"
SCRIPT
chmod +x own_disk
WHERRY=$LAB_RUN/own_disk host_up 2
host_up 3 --witness
w 2 join "$PREFIX.1" --token "$(w 1 token -q)" >/dev/null
w 3 join "$PREFIX.1" --token "$(w 1 token create --join --witness -q)" >/dev/null
wait_for 30 "three voters" survives_a_loss
load busybox 1 2
for stack in shop blog; do
    w 1 deploy -f "$(
        compose $stack <<'YAML'
services:
  app:
    image: demo/busybox:1
    command: sh -c "echo teapot >/data/orders; exec sleep 9999"
    init: true
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname == n1]}}
volumes: {data: }
YAML
    )" >/dev/null
done

test_case "a directory that one node lacks is refused" says "node n2 cannot use the target.*different directory at this path than node n1" set_target "$private/repo"
test_case "--force sets it, and warns of both risks" \
    prints "same disk as the data of n1.*backups of node n2 will fail" eval "set_target --force --key-out key $private/repo 2>&1 | xargs -0 echo | tr '\n' ' '"
test_case "a witness gives no key" says "witness" w 3 backup target key
test_case "a witness sets no target" says "witness" w 3 backup target set --schedule @hourly
test_case "a witness lists the targets" prints "^default" w 3 backup target ls -q

offsite_start sftp
sftp=$(offsite_url sftp)
refused() { set_target --replace "$sftp" 2>&1 | grep '^ssh-ed25519 '; }
shows_one_key() { refused >public.1 && refused >public.2 && cmp public.1 public.2; }
test_case "SFTP without a key shows the same public key at each try" shows_one_key
cat public.1 >>"$LAB_DATA/offsite/ssh_key.pub"
offsite_stop sftp && offsite_start sftp
fingerprint=$(ssh-keygen -lf "$LAB_DATA/offsite/host_key.pub" | cut -d' ' -f2)
pins_host_key() { set_target --replace "$sftp" | grep -F "host key $fingerprint."; }
test_case "once the server has that key, the target is set and its host key is pinned" pins_host_key

# ended_early COMMAND...: with the process ID of a 'target set' that waits for a server
ended_early() {
    local pid
    "$WHERRY" -H "unix://$LAB_RUN/2/wherry.sock" backup target set "$sftp" >early.out 2>&1 &
    pid=$!
    wait_for 20 "its call" ssh_waits && "$@" "$pid"
    wait "$pid"
    cat early.out
    grep -q "may have been set" early.out && grep -qf key early.out
}
ssh_waits() { in_host 2 ss -Htn state established "dst $PREFIX.202" | grep .; }
restart_node() { daemon_kill 2 && daemon_start 2 && wait_for 30 "the node" w 2 backup target key; }
offsite_freeze sftp
test_case "the key is shown when the connection to the node breaks" ended_early restart_node
wait_for 20 "the end of ssh" not ssh_waits
test_case "the key is shown when the command is interrupted" ended_early kill
offsite_thaw sftp

offsite_pick_remote
second=default
if [ "$remote" = s3 ]; then
    second=cloud
    offsite_start s3
    echo wrong >wrong.secret
    test_case "a wrong S3 secret is refused" says "denied|credentials|refused" set_target --name cloud --s3-secret-file wrong.secret "$(offsite_url s3)"
    test_case "a second target gets the same recovery key" set_target --name cloud --key-out key "$(offsite_url s3)"
    test_case "plain restic opens it with that key" offsite_restic s3 key cat config
fi

as() { "$WHERRY" -H "$PREFIX.1" --token "$1" "${@:2}"; }
viewer=$(w 1 token create -q --role viewer) deployer=$(w 1 token create -q --role deployer --stack shop)
own_stack_only() { as "$deployer" backup now --target "$second" --json | jq -e 'map(.name) == ["shop_data"]'; }
test_case "a token for one stack backs up only that" own_stack_only
test_case "it cannot name another stack" says "no stack or volume named 'blog'" as "$deployer" backup now blog
test_case "it cannot prune" says "admin role" as "$deployer" backup prune
test_case "it cannot read the key" says "admin role" as "$deployer" backup target key
test_case "a viewer sees the last backups" prints "^shop_data +$second +n1 .* ok" as "$viewer" backup ls
test_case "a viewer cannot request one" says "deployer role" as "$viewer" backup now
test_case "a drill runs on request" prints "^$second: verified" w 1 backup verify --target "$second" --read-all
test_case "a prune runs on request" prints "^$second: pruned" w 1 backup prune --target "$second"
test_case "status shows the ages" prints "^backups +$second: last good .*; last drill" w 1 status

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=inbox -out mail.pem -keyout mail.key 2>/dev/null
setpriv --pdeathsig TERM /usr/bin/python3 "$top/tests/e2e/lib/notify/inbox.py" "$PREFIX.254" "$LAB_RUN" >inbox.out 2>inbox.err &
wait_for 20 "the inbox" grep -q ready inbox.out
w 1 notify add --after 1s "http://$PREFIX.254:8025/hook" >/dev/null
told() { jq -se "any(.[]; .body.$1[]? | .about == \"default\" and .reason == \"offsite_backup_failed\")" inbox.out; }
offsite_stop sftp
test_case "a backup to a dead target fails" says "blog_data failed for target default" w 1 backup now --target default shop_data blog_data
one_finding() { w 1 status --json | jq -e '[.[0].findings[] | select(.kind == "backup") | .about] == ["default"]'; }
test_case "status has one finding for it" one_finding
test_case "a notification is sent" wait_for 30 "the problem" told problems
offsite_start sftp
test_case "the next backup succeeds" w 1 backup now --target default shop_data blog_data
test_case "a notification says that it is resolved" wait_for 30 "its end" told resolved
finish
