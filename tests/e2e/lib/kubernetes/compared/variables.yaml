# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {color: red, text: "two\nlines\n", empty: ""}
---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: "open $(sesame)\n"}
---
apiVersion: v1
kind: Pod
metadata: {name: variables, labels: {app: variables}}
spec:
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, variables]
      volumeMounts: [{name: out, mountPath: /out}]
      args: ["$(COLOR)", "$$(COLOR)", "$(MISSING)", "", "a b", "$(PASSWORD)", "$(POD_IP)"]
      workingDir: /new/directory
      resources: {limits: {cpu: 500m, memory: 64Mi}, requests: {cpu: 10m, memory: 16Mi}}
      envFrom: [{configMapRef: {name: settings}, prefix: C_}, {secretRef: {name: login}}]
      env:
        - {name: EARLY, value: "$(COLOR)"}
        - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
        - {name: C_color, value: "dark $(C_color)"}
        - {name: PASSWORD, valueFrom: {secretKeyRef: {name: login, key: password}}}
        - {name: URL, value: "db://app:$(PASSWORD)@db/$$HOME"}
        - {name: OPTIONAL, valueFrom: {configMapKeyRef: {name: settings, key: none, optional: true}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_LABEL, valueFrom: {fieldRef: {fieldPath: "metadata.labels['app']"}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: POD_ACCOUNT, valueFrom: {fieldRef: {fieldPath: spec.serviceAccountName}}}
        - {name: CPUS, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
        - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: 1Mi}}}
  volumes: [{name: out, hostPath: {path: OUT}}]
