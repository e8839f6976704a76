# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: sql, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec: {selector: {app: db}, ports: [{name: web, port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: alias}
spec: {type: ExternalName, externalName: front.names.svc.cluster.local}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      hostAliases: [{ip: 192.0.2.1, hostnames: [nas]}]
      containers:
        - name: main
          image: IMAGE
          command: [sh, /out/observe.sh, names]
          volumeMounts: [{name: out, mountPath: /out}]
      volumes: [{name: out, hostPath: {path: OUT}}]
