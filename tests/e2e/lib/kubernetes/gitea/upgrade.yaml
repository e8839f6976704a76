# SPDX-License-Identifier: Apache-2.0
ingress:
  hosts: [{host: code.test, paths: [{path: /, pathType: Prefix}]}]
maxConnections: 60
service:
  http: {port: 3100, clusterIP: ""}
  ssh: {type: NodePort, clusterIP: "", nodePort: 30022}
resources: {limits: {memory: 1Gi}}
containerSecurityContext: {runAsUser: 1000, runAsGroup: 1000, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
initPreScript: echo upgraded
gitea:
  admin: {password: second-Password}
  config: {APP_NAME: Second}
  readinessProbe: {tcpSocket: null, httpGet: {path: /api/healthz, port: http}}
  additionalConfigFromEnvs: [{name: GITEA__SERVICE__DISABLE_REGISTRATION, value: "true"}]
