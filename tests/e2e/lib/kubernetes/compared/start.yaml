# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata: {name: start, labels: {app: start}}
spec:
  initContainers:
    - name: first
      image: IMAGE
      command: [sh, /out/observe.sh, step, start, first]
      volumeMounts: [{name: out, mountPath: /out}]
    - name: sidecar
      image: IMAGE
      command: [sh, /out/observe.sh, late]
      volumeMounts: [{name: out, mountPath: /out}]
      restartPolicy: Always
      startupProbe: {exec: {command: [test, -e, /tmp/up]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 600}
    - name: second
      image: IMAGE
      command: [sh, /out/observe.sh, step, start, second]
      volumeMounts: [{name: out, mountPath: /out}]
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, stay, start, main]
      volumeMounts: [{name: out, mountPath: /out}]
      lifecycle: {postStart: {exec: {command: [sh, /out/observe.sh, after_start]}}}
  volumes: [{name: out, hostPath: {path: OUT}}]
