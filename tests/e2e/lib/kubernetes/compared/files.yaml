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
metadata: {name: files, labels: {app: files}}
spec:
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, files]
      volumeMounts:
        - {name: out, mountPath: /out}
        - {name: config, mountPath: /config}
        - {name: secret, mountPath: /secret}
        - {name: projected, mountPath: /projected}
        - {name: config, mountPath: /one, subPath: color}
        - {name: projected, mountPath: /etc/apt, subPath: deep}
  volumes:
    - {name: out, hostPath: {path: OUT}}
    - {name: config, configMap: {name: settings}}
    - {name: secret, secret: {secretName: login, defaultMode: 0400}}
    - name: projected
      projected:
        sources:
          - configMap: {name: settings, items: [{key: text, path: deep/er/text, mode: 0755}]}
          - downwardAPI:
              items: [{path: name, fieldRef: {fieldPath: metadata.name}}, {path: labels, fieldRef: {fieldPath: metadata.labels}}]
