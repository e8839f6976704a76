# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata: {name: plain, labels: {app: plain}}
spec:
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, plain]
      volumeMounts: [{name: out, mountPath: /out}]
  volumes: [{name: out, hostPath: {path: OUT}}]
