#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a pod's spec asks for is so inside its containers: variables, files, volumes, probes and jobs.
# shellcheck disable=SC2317,SC2154,SC2016
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin kubepods 1
load busybox 1

file=$LAB_RUN/app.yaml
cat >"$file" <<'END'
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {user: ann, password: correct-horse}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: files}
data:
  index.html: first
  run.sh: "#!/bin/sh\necho ran\n"
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      securityContext: {runAsUser: 1001, fsGroup: 2002}
      initContainers:
        - name: prepare
          image: demo/busybox:1
          command: [sh, -c, 'echo $(NAME) >/work/by; cp /seed/index.html /work/; test ! -e /data/lock || touch /data/overlap']
          env: [{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts:
            - {name: work, mountPath: /work}
            - {name: files, mountPath: /seed}
            - {name: data, mountPath: /data, subPath: app}
      containers:
        - name: web
          image: demo/busybox:1
          command: [sh, -c, 'trap "rm /data/lock; exit" TERM; touch /data/lock; httpd -f -p 8080 -h /srv & wait']
          ports: [{name: http, containerPort: 8080}]
          envFrom: [{secretRef: {name: extra}}]
          env:
            - {name: USER, valueFrom: {secretKeyRef: {name: login, key: user}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}
            - {name: URL, value: "db://$(USER):$(PASSWORD)@db/$(DATABASE) $$(USER) $$$$ ${USER}"}
          readinessProbe: {httpGet: {port: http, path: index.html}, periodSeconds: 1, timeoutSeconds: 20}
          livenessProbe: {tcpSocket: {port: http}, timeoutSeconds: 20}
          securityContext: {readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: work, mountPath: /srv}
            - {name: data, mountPath: /data, subPath: app}
            - {name: files, mountPath: /usr}
            - {name: files, mountPath: /etc/motd, subPath: index.html}
            - {name: login, mountPath: /run/login}
        - name: side
          image: demo/busybox:1
          command: [sh, -c, 'trap exit TERM; sleep 1000 & wait']
          volumeMounts: [{name: work, mountPath: /work}]
      volumes:
        - {name: work, emptyDir: {}}
        - {name: data, persistentVolumeClaim: {claimName: data}}
        - {name: files, configMap: {name: files, defaultMode: 0555}}
        - {name: login, secret: {secretName: login, defaultMode: 0400, items: [{key: password, path: db/pw}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  serviceName: peers
  template:
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: db
          image: demo/busybox:1
          command: [sh, -c, 'echo $(NAME) >>/data/runs; exec sleep 1000']
          env: [{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          securityContext: {runAsUser: 999}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates: [{metadata: {name: data}}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: count, annotations: {helm.sh/hook: pre-install}}
spec:
  completions: 2
  completionMode: Indexed
  template:
    spec:
      restartPolicy: Never
      containers: [{name: count, image: "demo/busybox:1", command: [echo, index=$(JOB_COMPLETION_INDEX)]}]
END

deploy() { w 1 deploy -f "$file" app; }
prints() { # prints TEXT TASK SCRIPT
    local out
    out=$(w 1 exec "app.$2" /bin/sh -c "$3" </dev/null 2>&1)
    [ "$out" = "$1" ] || { echo "it printed: $out"; return 1; }
}

test_case "a Secret that is not in the input is asked for" says "wherry secret create extra.env" deploy
printf '# by hand\r\nDATABASE=shop\r\nTOKEN=battery-staple\r\n' | w 1 secret create extra.env - >/dev/null
test_case "then the manifests deploy" deploy
[ $failed = 0 ] || exit

test_case "references are replaced, also by secrets" prints 'db://ann:correct-horse@db/shop $(USER) $$ ${USER}' web 'echo "$URL"'
test_case "each line of the cluster's secret is a variable" prints battery-staple web 'echo "$TOKEN"'
is_hidden() { w 1 inspect app.web >"$LAB_RUN/spec" && grep -q 'db://' "$LAB_RUN/spec" && ! grep -e correct-horse -e battery "$LAB_RUN/spec"; }
test_case "the service shows no secret" is_hidden
test_case "a ConfigMap hides the image's directory" prints "index.html run.sh" web 'cd /usr && echo *'
test_case "its files have their mode" prints ran web /usr/run.sh
test_case "a subPath is one file" prints first web 'cat /etc/motd'
test_case "a Secret's file belongs to the fsGroup" prints "440 2002 correct-horse" web 'echo $(stat -c "%a %g" /run/login/db/pw) $(cat /run/login/db/pw)'
test_case "and so do new files in a claim" prints "1001 2002" web 'echo kept >/data/note && stat -c "%u %g" /data/note'
test_case "the sidecar sees the init container's file" wait_for 60 "the sidecar" prints web-1 web_side 'cut -d- -f1,2 /work/by'
test_case "and reaches the main container on loopback" prints first web_side 'wget -qO- 127.0.0.1:8080/index.html'
test_case "each replica has its own name and volume" prints "db-1 db-1.peers.default.svc.cluster.local" db.2 'echo $(cat /data/runs) $(hostname -f)'
indexes() { [ "$(w 1 logs app.count | grep -o 'index=.*' | sort | xargs)" = "index=0 index=1" ]; }
test_case "each task of a Job has its index" indexes
test_case "the same manifests change nothing" grep "Nothing to do" <(deploy)

sed -i 's/index.html: first/index.html: second/; s/exec sleep 1000/exec sleep 2000/' "$file"
test_case "changed manifests deploy" deploy
test_case "the changed ConfigMap reaches the task" prints "second second" web 'echo $(cat /usr/index.html) $(cat /srv/index.html)'
test_case "the claim kept its data, and never had two writers" prints "lock note" web 'cd /data && echo *'
test_case "and so did the replica's volume" prints "db-0 db-0" db.1 'echo $(cat /data/runs)'

masks_output() {
    sed -i 's/readinessProbe: .*/readinessProbe: {exec: {command: [\/bin\/sh, -c, "echo no $TOKEN; false"]}, periodSeconds: 1, timeoutSeconds: 20}/' "$file"
    w 1 deploy -d -f "$file" app && wait_for 90 "the masked output" eval 'w 1 ps app | grep -F "no **************"'
}
test_case "a probe's output is stored without the secret's values" masks_output
finish
