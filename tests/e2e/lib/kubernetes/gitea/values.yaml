# SPDX-License-Identifier: Apache-2.0
# The chart's own databases need the scripts of Bitnami's images, so these values bring plain ones.
postgresql-ha: {enabled: false}
valkey-cluster: {enabled: false}
image: {registry: "", repository: apps/gitea}
ingress:
  enabled: true
  hosts: [{host: git.test, paths: [{path: /, pathType: Prefix}]}]
maxConnections: 50
gitea:
  admin: {username: ann, password: first-Password}
  readinessProbe: {initialDelaySeconds: 1, periodSeconds: 2}
  config:
    APP_NAME: First
    server: {OFFLINE_MODE: true}
    cron.update_checker: {ENABLED: false}
    database: {DB_TYPE: postgres, HOST: "db:5432", NAME: gitea, USER: gitea}
    cache: {ADAPTER: redis, HOST: "redis://cache:6379/0"}
    session: {PROVIDER: redis, PROVIDER_CONFIG: "redis://cache:6379/0"}
    queue: {TYPE: redis, CONN_STR: "redis://cache:6379/0"}
  additionalConfigSources: [{configMap: {name: db-login}}]
extraDeploy:
  # Each rendering draws a password, and puts it into both a Secret and a ConfigMap.
  - |
    {{- $password := randAlphaNum 20 }}
    apiVersion: v1
    kind: Secret
    metadata: {name: db}
    stringData: {password: "{{ $password }}"}
    ---
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: db-login}
    data: {database: "PASSWD={{ $password }}"}
  - |
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: db}
    spec:
      serviceName: db
      selector: {matchLabels: {app: db}}
      template:
        metadata: {labels: {app: db}}
        spec:
          containers:
            - name: postgres
              image: apps/postgres:1
              args: [-c, "max_connections={{ .Values.maxConnections }}"]
              env:
                - {name: POSTGRES_USER, value: gitea}
                - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
              readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
              volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
      volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
  - {apiVersion: v1, kind: Service, metadata: {name: db}, spec: {selector: {app: db}, ports: [{port: 5432}]}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: cache}
    spec:
      selector: {matchLabels: {app: cache}}
      template:
        metadata: {labels: {app: cache}}
        spec:
          containers: [{name: redis, image: "demo/redis:1"}]
  - {apiVersion: v1, kind: Service, metadata: {name: cache}, spec: {selector: {app: cache}, ports: [{port: 6379}]}}
