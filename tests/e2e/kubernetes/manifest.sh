#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A Kubernetes manifest runs: init containers, a sidecar, a Secret, and a Service with a target port.
# shellcheck disable=SC2016,SC2031 source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/lib/kubernetes/lib.sh"
begin manifest 1
cd "$LAB_RUN" || exit 1
load busybox 1

manifests=$LAB_RUN/shop.yaml
cat >"$manifests" <<'YAML'
apiVersion: v1
kind: Secret
metadata: {name: login, namespace: store}
stringData: {password: open-sesame}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: store}
data: {color: red, size: large}
---
apiVersion: v1
kind: Service
metadata: {name: front, namespace: store}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: v1
kind: Service
metadata: {name: back, namespace: store}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 9090}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: store}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 2000}
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: first
          image: demo/busybox:1
          command: [sh, -c, "sleep 1; echo first >>/out/index.html; cat $(find /in -type l ! -name ..data) >/out/found; echo $FRONT_SERVICE_HOST $(cat /var/run/secrets/kubernetes.io/serviceaccount/namespace) >/out/around"]
          volumeMounts: [{name: page, mountPath: /out}, {name: login, mountPath: /in}]
        - name: second
          image: demo/busybox:1
          command: [sh, -c, "echo $PASSWORD >>/out/index.html"]
          env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}]
          volumeMounts: [{name: page, mountPath: /out}]
      containers:
        - name: server
          image: demo/busybox:1
          command: [httpd, -f, -p, "8080", -h, /www]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            exec: {command: [sh, -c, "echo $(id -u) $(id -G) >/tmp/new && mv /tmp/new /tmp/probe"]}
            periodSeconds: 1
            timeoutSeconds: 60
          volumeMounts: [{name: page, mountPath: /www, readOnly: true}]
        - name: helper
          image: demo/busybox:1
          command: [sh, -c, "echo sidecar >>/page/index.html; exec httpd -f -p 9090 -h /conf"]
          volumeMounts:
            - {name: page, mountPath: /page}
            - {name: settings, mountPath: /conf}
            - {name: login, mountPath: /conf/inner}
            - {name: settings, mountPath: /part, subPath: deep}
      volumes:
        - {name: page, emptyDir: {}}
        - {name: login, secret: {secretName: login}}
        - {name: settings, configMap: {name: settings, items: [{key: color, path: color}, {key: size, path: deep/size}]}}
YAML

in_sidecar() { w 1 exec shop.web_helper "$@"; }
page_is_at() { [ "$(in_sidecar timeout 20 wget -qO - "http://$1/" | xargs)" = "first open-sesame sidecar" ]; }
back_answers() { [ "$(in_sidecar timeout 20 wget -qO - http://back/color)" = red ]; }
has_links() {
    [ "$(in_sidecar sh -c 'for f in /conf/color /conf/deep /conf/inner/password; do readlink $f; done' | xargs)" = "..data/color ..data/deep ..data/password" ] &&
        [ "$(in_sidecar cat /page/found /conf/color /conf/deep/size /conf/inner/password /part/size)" = open-sesameredlargeopen-sesamelarge ] &&
        [ "$(in_sidecar find /part -type f)" = /part/size ]
}
hides_the_secret() { w 1 inspect shop.web >"$LAB_RUN/inspected" && ! grep open-sesame "$LAB_RUN/inspected"; }

test_case "it deploys from standard input" w 1 deploy -f - shop <"$manifests"
test_case "the init containers ran in order, before the sidecar" wait_for 30 "the page" page_is_at 127.0.0.1:8080
test_case "the Service's port leads to the target port" wait_for 30 "the page" page_is_at front.store.svc.cluster.local
test_case "a second Service leads the same port elsewhere" wait_for 30 "the answer" back_answers
test_case "new files belong to the fsGroup" [ "$(in_sidecar stat -c %u:%g /page/index.html)" = 1000:2000 ]
test_case "the keys of ConfigMaps and Secrets are links, as below a kubelet" has_links
test_case "an init container has the service variables and the namespace file" [ "$(in_sidecar cat /page/around)" = "front store" ]
test_case "so has a sidecar" [ "$(in_sidecar sh -c 'echo $BACK_SERVICE_PORT $(cat /var/run/secrets/kubernetes.io/*/namespace)')" = "80 store" ]
test_case "the sidecar has the pod's hostname" [ "$(in_sidecar hostname | sed 's/-t[0-9]*$/-ID/')" = web-1-ID ]
test_case "a probe runs as the pod's user, with its groups" [ "$(w 1 exec shop.web cat /tmp/probe)" = "1000 0 2000" ]
test_case "inspect does not show the Secret" hides_the_secret
test_case "the output of convert plans as nothing to do" converts_to_the_same "$manifests" shop

# pack_site RELEASE: an image that has its files in a VOLUME.
pack_site() (
    out=$LAB_RUN work=$LAB_RUN/site$1
    . "$top/deploy/demo/pack.sh"
    mkdir -p "$work"/root/{bin,www} && cd "$work" && cp "$(command -v busybox)" root/bin && echo "$1" >root/www/release &&
        tar_layer root layer && pack "site$1" '{"Volumes": {"/www": {}}}' layer
)
deploys_site() {
    pack_site "$1" && w 1 image load "site$1.tar" && w 1 deploy -f - site <<YAML
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: web, image: "demo/site$1:1", command: [/bin/busybox, sleep, "9999"], securityContext: {readOnlyRootFilesystem: true}}]
YAML
}
has_release() { deploys_site "$1" && [ "$(w 1 exec site.web /bin/busybox sh -c '[ ! -e /www/new ] && : >/www/new && busybox cat /www/release')" = "$1" ]; }
has_one_volume() { [ "$(find "$LAB_DATA/1/volumes" -name release | wc -l)" = 1 ]; }

test_case "an image's VOLUME is writable" has_release 1
test_case "it is new in each task" has_release 2
test_case "and is removed with its task" wait_for 30 "the removal" has_one_volume
warns_of_a_copy() {
    "$WHERRY" convert -f - -o "$LAB_RUN/copy.yaml" copy 2>&1 <<'YAML' | grep 'copy.secrets/db.password is in the Compose file too' &&
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: qfk9GQIL1oC09KY5}}
---
{apiVersion: v1, kind: Pod, metadata: {name: app}, spec: {containers: [{name: app, image: app, envFrom: [{secretRef: {name: db}}], args: [qfk9GQIL1oC09KY5]}]}}
YAML
        stat -c %a "$LAB_RUN/copy.yaml" | grep -x 600
}
test_case "convert warns of a secret that the manifests repeat" warns_of_a_copy

finish
