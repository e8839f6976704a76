# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The part of make.sh that stores what came with 0.10.0: the encrypted network, quotas, egress rules, sleep, volumes of
# replicas, manifests, deploys from git and off-site backups.

step w 1 network encrypt on
step w 1 node label n3 disk=ssd

# --- a tenant -------------------------------------------------------------------------------------

step w 1 quota set tenant memory=256m cpus=2 disk=1g tasks=4
step w 1 egress set tenant 192.0.2.0/24 api.example.com:443
mkdir "$files/tenant"
printf 'the sleeping page' >"$files/tenant/page"
cat >"$files/tenant/compose.yaml" <<'YAML'
name: tenant
services:
  sleeper:
    image: release/hold:1
    command: [serve, /page]
    volumes: ["./page:/page:ro"]
    ports: ["8082:80"]
    stop_grace_period: 0s
    deploy: {placement: {constraints: [node.labels.disk == ssd]}}
    x-wherry: {sleep: 1s}
  db:
    image: release/hold:1
    pre_start: [{command: [write, /scratch/step, "a step wrote it"], per_replica: true}]
    volumes: ["own:/own", /anonymous]
    secrets: [generated]
    stop_grace_period: 0s
    deploy: {replicas: 2}
    x-wherry: {stateful: true, scratch: [{name: shared, target: /scratch}]}
volumes: {own: {x-wherry: {per-replica: true}}}
secrets: {generated: {x-wherry: {generate: 32}}}
YAML
step w 1 deploy -f "$files/tenant/compose.yaml"
for n in 1 2; do step w 1 exec tenant.db.$n /hold write /own/rows "replica $n" write /anonymous/rows "slot $n"; done
w 1 exec tenant.db.1 /hold cat /run/secrets/generated >"$files/generated"

# --- a rendered chart -----------------------------------------------------------------------------

cat >"$files/chart.yaml" <<'YAML'
apiVersion: v1
kind: Secret
metadata: {name: app, labels: {app.kubernetes.io/managed-by: Helm}}
stringData: {password: Xk3vQ9mZp2Lr7TnB}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: app}
data: {app.ini: "title = charted"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: app}
spec: {selector: {app: app}, ports: [{name: http, port: 8000, targetPort: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: app}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: app
          image: release/hold:1
          args: [serve, /config/app.ini]
          readinessProbe: {tcpSocket: {port: 80}}
          volumeMounts: [{name: data, mountPath: /claim}, {name: config, mountPath: /config}, {name: secret, mountPath: /secret}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data}}
        - {name: config, configMap: {name: app}}
        - {name: secret, secret: {secretName: app}}
YAML
step w 1 deploy -f "$files/chart.yaml" chart
step w 1 exec chart.app /hold write /claim/rows "rows of the claim"

# --- a stack from git, and a backup target --------------------------------------------------------

mkdir -p "$files"/{git/repositories,sftp/store}
printf '[user]\nname = Test\nemail = test@example.test\n[safe]\ndirectory = *\n[uploadpack]\nallowFilter = true\n' >"$files/git/config"
echo 'a stored token' >"$files/git/token"
step openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9125 -subj /CN=git \
    -addext "subjectAltName=IP:$PREFIX.211" -out "$files/git/ca.pem" -keyout "$files/git/ca.key"
step git init -q --bare --template= -b main "$files/git/repositories/private"
for key in ssh_key host_key; do step ssh-keygen -q -t ed25519 -N '' -C '' -f "$files/sftp/$key"; done
echo "$PREFIX.202 $(cut -d' ' -f1,2 "$files/sftp/host_key.pub")" >"$files/sftp/known_hosts"
chown 64003 "$files/sftp/store"
step servers_start

step push_page "the first commit"
step w 1 git add --ca "$files/git/ca.pem" --interval 1h --token-stdin pushed "https://$PREFIX.211/private" <"$files/git/token"
step w 1 git webhook pushed

step w 1 backup target set --ssh-key "$files/sftp/ssh_key" --known-hosts "$files/sftp/known_hosts" --schedule off \
    --keep-daily 9 --key-out "$files/recovery.key" "$(stored_target)"
step w 1 backup now
step w 1 exec chart.app /hold write /claim/later "written after the backup"
step wait_for 30 "the sleeper to sleep" sleeps
