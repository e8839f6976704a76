#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# What a second deploy of manifests does with failed jobs, and with containers that have left a pod.

. "$(dirname "$0")/../lib.sh"
begin redeploy 1
load busybox 1
cd "$LAB_RUN" || exit 1

job_pod() { echo "{spec: {restartPolicy: Never, terminationGracePeriodSeconds: 1, containers: [{name: c, image: 'demo/busybox:1', command: $1}]}}"; }

failed_manual_run() {
    cat >cron.yaml <<END
apiVersion: batch/v1
kind: CronJob
metadata: {name: dump}
spec: {schedule: "0 3 * * *", suspend: true, jobTemplate: {spec: {backoffLimit: 0, template: $(job_pod '["false"]')}}}
END
    [ "$(w 1 deploy -f cron.yaml cron 2>&1 | grep -c warning)" = 1 ] || return 1
    says "exited with code 1" w 1 job run cron.dump && w 1 deploy -f cron.yaml cron || return 1
    says "its last run failed" w 1 status && w 1 rm cron
}
test_case "a failed run of a CronJob does not fail the next deploy" failed_manual_run

past_its_deadline() {
    cat >slow.yaml <<END
apiVersion: batch/v1
kind: Job
metadata: {name: slow}
spec: {activeDeadlineSeconds: 2, template: $(job_pod '[sleep, "999"]')}
END
    says "deadline of 2 s exceeded" w 1 deploy --timeout 30s -f slow.yaml slow && w 1 rm slow
}
test_case "a deploy fails when a Job exceeds its deadline" past_its_deadline

pod() { # pod NAME SIDECAR
    cat <<END
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  containers:
  - {name: main, image: "demo/busybox:1", command: [sleep, "999"]}
  - {name: $2, image: "demo/busybox:1", command: [sleep, "999"]}
END
}

renamed_container() {
    { pod a old && pod b side; } >pods.yaml
    w 1 deploy -f pods.yaml pods || return 1
    pod a new >pods.yaml
    w 1 plan -f pods.yaml pods | grep '^remove *pods.a_old' && w 1 deploy -f pods.yaml pods || return 1
    [ "$(tasks 1 pods | jq -r '.[] | select(.desired == "run") | .service' | sort | xargs)" = "pods.a pods.a_new pods.b pods.b_side" ]
}
test_case "a container that has left its pod is removed, and a pod that has left the input is kept" renamed_container

writer() { # writer NAME
    cat <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce]}
---
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  terminationGracePeriodSeconds: 1
  containers: [{name: main, image: "demo/busybox:1", command: [sleep, "999"], volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
END
}

renamed_writer() {
    writer old >db.yaml && w 1 deploy -f db.yaml db && w 1 exec db.old touch /data/rows && writer new >db.yaml || return 1
    says "while db.old still does" w 1 plan -f db.yaml db && says "while db.old still does" w 1 deploy -f db.yaml db || return 1
    w 1 deploy --prune -f db.yaml db && w 1 exec db.new test -e /data/rows
}
test_case "a renamed pod gets its claim only after the old one has stopped" renamed_writer

compose_writer() { compose twice <<<"{services: {$1: {image: 'demo/busybox:1', command: sleep 999, stop_signal: KILL, volumes: ['data:/data']}}, volumes: {data: {}}}"; }
renamed_service() { w 1 deploy -f "$(compose_writer old)" && says "twice.new would write to volume twice_data" w 1 plan -f "$(compose_writer new)"; }
test_case "a Compose file is refused for the same" renamed_service

# answered ANSWER COMMAND...: on a terminal
answered() { script -qec "WHERRY_HOST=unix://$LAB_RUN/1/wherry.sock $WHERRY ${*:2}" /dev/null <<<"$1"; }
asks() {
    says "would be removed first" answered n deploy -f "$(compose_writer new)" && w 1 exec twice.old true &&
        answered y deploy -f "$(compose_writer new)" && w 1 exec twice.new true && lacks twice.old w 1 ls
}
test_case "on a terminal, the old service is replaced if the user agrees" asks
finish
