# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Service
metadata: {name: my-db}
spec:
  selector: {app: services}
  ports: [{name: sql-in, port: 5432, targetPort: 15432}, {name: gossip, port: 7946, protocol: UDP}]
---
apiVersion: v1
kind: Service
metadata: {name: peers}
spec: {clusterIP: None, selector: {app: services}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Pod
metadata: {name: services, labels: {app: services}}
spec:
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, services]
      volumeMounts: [{name: out, mountPath: /out}]
      env: [{name: MY_DB_SERVICE_PORT_GOSSIP, value: mine}]
  volumes: [{name: out, hostPath: {path: OUT}}]
---
apiVersion: v1
kind: Pod
metadata: {name: unlinked, labels: {app: unlinked}}
spec:
  enableServiceLinks: false
  automountServiceAccountToken: false
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, unlinked]
      volumeMounts: [{name: out, mountPath: /out}]
  volumes: [{name: out, hostPath: {path: OUT}}]
