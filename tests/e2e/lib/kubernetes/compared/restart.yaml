# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata: {name: restart, labels: {app: restart}}
spec:
  initContainers:
    - name: init
      image: IMAGE
      command: [sh, /out/observe.sh, step, restart, init]
      volumeMounts: [{name: out, mountPath: /out}]
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, restarting]
      livenessProbe: {exec: {command: [test, "!", -e, /scratch/sick]}, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 3}
      lifecycle: {preStop: {exec: {command: [sh, /out/observe.sh, recover]}}}
      volumeMounts: [{name: out, mountPath: /out}, {name: scratch, mountPath: /scratch}]
  volumes: [{name: out, hostPath: {path: OUT}}, {name: scratch, emptyDir: {}}]
