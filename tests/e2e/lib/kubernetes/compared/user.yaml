# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: "open $(sesame)\n"}
---
apiVersion: v1
kind: Pod
metadata: {name: user, labels: {app: user}}
spec:
  securityContext:
    {runAsUser: 1000, runAsGroup: 2000, fsGroup: 3000, supplementalGroups: [4000], seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, user]
      securityContext:
        {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}}
      volumeMounts:
        - {name: out, mountPath: /out}
        - {name: scratch, mountPath: /scratch}
        - {name: other, mountPath: /part, subPath: a/b}
        - {name: memory, mountPath: /memory}
        - {name: secret, mountPath: /secret}
  volumes:
    - {name: out, hostPath: {path: OUT}}
    - {name: scratch, emptyDir: {}}
    - {name: other, emptyDir: {}}
    - {name: memory, emptyDir: {medium: Memory, sizeLimit: 8Mi}}
    - {name: secret, secret: {secretName: login, defaultMode: 0400}}
