# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata: {name: probes, labels: {app: probes}}
spec:
  containers:
    - name: main
      image: IMAGE
      command: [sh, /out/observe.sh, probed]
      volumeMounts: [{name: out, mountPath: /out}]
      workingDir: /etc
      env: [{name: COLOR, value: red}]
      securityContext: {runAsUser: 1000}
      readinessProbe:
        httpGet: {port: 8080, path: /cgi-bin/first, httpHeaders: [{name: X-Probe, value: mine}]}
        periodSeconds: 2
        timeoutSeconds: 60
      livenessProbe: {exec: {command: [sh, /out/observe.sh, probe, "$(COLOR)"]}, periodSeconds: 5, timeoutSeconds: 60}
  volumes: [{name: out, hostPath: {path: OUT}}]
