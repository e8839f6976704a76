# Every key that a release honours, in a stack that no member takes tasks of. The cluster of the release
# has it deployed; for this build the same file must mean the same. A new key is added when the next
# release's cluster is made: make.sh says how.
name: every
version: "3.9"
include:
  - path: included.yaml
    env_file: every.env
    project_directory: .
x-wherry: {traefik-labels: true, uncloud-ports: true}
x-anywhere: &nowhere ["node.labels.nowhere == yes"]

services:
  plain:
    image: release/hold:1
    entrypoint: /hold
    command: ["say", "$$HOME", "wait"]
    container_name: plain
    environment: {LEVEL: "${LEVEL:-info}", REGION: eu}
    env_file: [{path: every.env, required: true}, {path: none.env, required: false}]
    labels: {team: blue}
    label_file: every.labels
    annotations: {com.example.note: kept}
    user: "1000"
    group_add: ["4000"]
    working_dir: /srv
    hostname: box
    domainname: corp.example
    init: true
    stdin_open: true
    tty: true
    stop_signal: SIGQUIT
    stop_grace_period: 1m30s
    read_only: true
    expose: ["8080"]
    ports:
      - {target: 80, published: "18080", host_ip: 0.0.0.0, protocol: tcp, mode: ingress, name: web, app_protocol: http}
      - {target: 81, published: "18081", mode: host}
      - "19000-19001:7000-7001/udp"
    networks:
      front: {aliases: [www], ipv4_address: 172.29.0.10, ipv6_address: "fd12:3456:789a::10", priority: 10}
      default:
    dns: [192.0.2.53]
    dns_search: [corp.example]
    dns_opt: ["timeout:1"]
    extra_hosts: ["gate=host-gateway", "six=2001:db8::1"]
    volumes:
      - {type: volume, source: data, target: /data, read_only: true, consistency: cached, volume: {nocopy: true}}
      - {type: volume, source: data, target: /part, volume: {subpath: part}}
      - {type: bind, source: /srv/in, target: /in, bind: {propagation: rslave, create_host_path: true}}
      - {type: tmpfs, target: /cache, tmpfs: {size: 10m, mode: 1777}}
      - /anonymous
    tmpfs: ["/run:size=1m,mode=755,noexec"]
    shm_size: 16m
    storage_opt: {size: 1G}
    configs:
      - {source: site, target: /etc/site, uid: "1000", gid: "1000", mode: 0440}
      - text
      - variable
      - elsewhere
    secrets:
      - {source: password, target: pass, uid: "1000", gid: "1000", mode: 0400}
    devices: [{source: /dev/zero, target: /dev/nothing, permissions: r}, "/dev/fuse"]
    device_cgroup_rules: ["c 1:3 rwm"]
    depends_on:
      included: {condition: service_started, required: true}
      extended: {condition: service_healthy}
      once: {condition: service_completed_successfully}
    healthcheck: {test: [CMD, /hold], interval: 10s, timeout: 500ms, retries: 2, start_period: 1m, start_interval: 2s, disable: false}
    logging: {driver: json-file, options: {max-size: 1m, max-file: "2"}}
    platform: linux/amd64
    pull_policy: never
    runtime: crun
    memswap_limit: 512m
    mem_swappiness: 10
    oom_kill_disable: false
    oom_score_adj: 100
    cpu_shares: 512
    cpuset: "0"
    ulimits: {nofile: {soft: 500, hard: 600}, core: 0}
    blkio_config:
      weight: 300
      weight_device: [{path: /dev/sda, weight: 400}]
      device_read_bps: [{path: /dev/sda, rate: 12mb}]
      device_write_bps: [{path: /dev/sda, rate: 1024k}]
      device_read_iops: [{path: /dev/sda, rate: 120}]
      device_write_iops: [{path: /dev/sda, rate: 30}]
    cap_drop: [ALL]
    cap_add: [CHOWN]
    privileged: false
    security_opt: ["no-new-privileges:true", "apparmor=web", "seccomp=every.json"]
    sysctls: {net.core.somaxconn: 777}
    ipc: shareable
    userns_mode: host
    cgroup: private
    isolation: default
    deploy:
      mode: replicated
      replicas: 1
      endpoint_mode: dnsrr
      labels: {tier: front}
      placement:
        constraints: *nowhere
        max_replicas_per_node: 2
        preferences: [{spread: node.labels.zone}]
      resources:
        limits: {cpus: "1.5", memory: 256M, pids: 100}
        reservations:
          cpus: "0.25"
          memory: 64mb
          generic_resources: [{discrete_resource_spec: {kind: gpu, value: 2}}]
      restart_policy: {condition: on-failure, delay: 2s, max_attempts: 7, window: 30s}
      update_config: {parallelism: 2, delay: 5s, order: stop-first, failure_action: rollback, monitor: 20s, max_failure_ratio: 0.2}
      rollback_config: {parallelism: 1, delay: 1s, order: start-first, failure_action: pause, monitor: 10s, max_failure_ratio: 0.1}
    x-wherry:
      failover: 10m
      drain: 5s
      rebalance: false
      rollout-deadline: 3m
      on-change: signal HUP
      on-unhealthy: keep
  # What has another place for it above, or goes with nothing there.
  short:
    image: release/hold:1
    restart: on-failure:5
    scale: 2
    networks: [link]
    mem_limit: 64m
    mem_reservation: 32m
    cpu_period: 50000
    cpu_quota: 25000
    pids_limit: 50
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {probe: {http: {port: 8080, path: /healthz, host: shop}, interval: 5s, timeout: 1s, retries: 4, start_period: 3s, start_interval: 2s}}
  host:
    image: release/hold:1
    privileged: true
    network_mode: host
    pid: host
    ipc: host
    uts: host
    cgroup: host
    cpus: 0.5
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {probe: {tcp: {port: 5432}}}
  extended:
    extends: {file: included.yaml, service: included}
    profiles: [always]
    x-wherry: {probe: {grpc: {port: 50051, service: shop}}, single: {lease: 20s}}
  once:
    image: release/hold:1
    deploy: {mode: replicated-job, replicas: 4, placement: {constraints: *nowhere}}
    x-wherry: {parallelism: 2, deadline: 1h, history: 7}
  yearly:
    image: release/hold:1
    deploy: {mode: replicated-job, placement: {constraints: *nowhere}}
    x-wherry: {schedule: "0 3 1 1 *", time-zone: Europe/Berlin, concurrency: replace, catch-up: 0s}
  # Since 0.9.0.
  My.App:
    image: release/hold:1
    ports: ["127.0.0.1:15432:5432", "82", "18100-18110:83"]
    volumes: ["./every.json:/etc/every.json:ro"]
    volumes_from: [plain]
    env_file: [{path: every.env, format: raw}]
    links: ["included:alias"]
    external_links: ["web:theirs"]
    depends_on: {included: {condition: service_started, restart: true, required: false}}
    post_start: [{command: [/hold, say, started], user: "1000", working_dir: /data, environment: {A: b}, privileged: true}]
    pre_stop: [{command: /hold say stopping}]
    userns_mode: auto
    logging: {driver: none}
    deploy: {placement: {constraints: *nowhere}}
  beside:
    image: release/hold:1
    network_mode: service:included
    deploy: {placement: {constraints: *nowhere}}
  virtual:
    image: release/hold:1
    runtime: vm
    deploy: {placement: {constraints: *nowhere}}
  follows:
    image: localhost:1/follows:1.2.3
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {update: {schedule: "0 3 1 1 *", time-zone: Europe/Berlin, only: patch}}
  unbuilt: # its image exists, so these keys are only read
    image: release/hold:1
    build:
      context: .
      dockerfile_inline: FROM scratch AS last
      target: last
      args: {A: b}
      labels: {kind: built}
      additional_contexts: {more: .}
      secrets: [{source: password, target: pass}]
      ssh: [default]
      tags: ["release/unbuilt:2"]
      platforms: [linux/amd64]
      cache_from: ["release/hold:1"]
      extra_hosts: ["gate=192.0.2.9"]
      network: none
      no_cache: false
      pull: false
      shm_size: 16m
      x-wherry: {memory: 1g, disk: 1g, timeout: 1h}
    deploy: {placement: {constraints: *nowhere}}
  routed:
    image: release/hold:1
    deploy: {placement: {constraints: *nowhere}}
    x-wherry:
      ingress:
        - http://plain.every.lan:8000
        - hosts: [a.every.lan, "*.b.every.lan"]
          redirect-from: www.every.lan
          port: 8000
          path: /api
          strip: true
          protocol: h2c
          proxy-protocol: true
          certificate: cluster
          allow-http: true
          hsts: true
          sticky: visitor
          auth: staff
          allow: [192.0.2.0/24]
          rate-limit: 600
          max-body: 10M
          timeout: 5m
          compress: true
          maintenance-page: text
        - {host: canary.every.lan, port: 8000, path: /one, exact: true, certificate: none}
  canary:
    image: release/hold:1
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {ingress: {host: canary.every.lan, port: 8000, path: /one, exact: true, certificate: none, weight: 5}}
  traefik:
    image: release/hold:1
    labels:
      - traefik.enable=true
      - traefik.http.routers.r.rule=Host(`traefik.every.lan`) && PathPrefix(`/app`)
      - traefik.http.routers.r.entrypoints=web
      - traefik.http.routers.r.middlewares=strip,allow,zip
      - traefik.http.middlewares.strip.stripprefix.prefixes=/app
      - traefik.http.middlewares.allow.ipallowlist.sourcerange=192.0.2.0/24
      - traefik.http.middlewares.zip.compress=true
      - traefik.http.services.s.loadbalancer.server.port=8000
    deploy: {placement: {constraints: *nowhere}}
  uncloud:
    image: release/hold:1
    x-ports: ["uncloud.every.lan:8000/http"]
    deploy: {placement: {constraints: *nowhere}}
  # Since 0.10.0.
  scaled:
    image: release/hold:1
    gpus: [{driver: nvidia, count: 1, capabilities: [gpu]}]
    deploy: {placement: {constraints: *nowhere}}
    x-wherry:
      autoscale: {min: 1, max: 4, cpu: 70, requests: 50, up-delay: 20s, down-delay: 10m, warm-up: 1m}
      prefer: site
      egress: [api.example.com:443, 192.0.2.0/24]
      ingress:
        host: signed.every.lan
        port: 8000
        path: /app
        strip: true
        add-slash: true
        strip-auth: true
        certificate: cluster
        forward-auth: {service: routed, provider: authelia, port: 9091, path: /verify, headers: [Remote-*], callback: /auth, exempt: [/app/open]}
  sleepy:
    image: release/hold:1
    ports: ["18200:80"]
    networks: {front: {mac_address: "02:42:ac:11:00:02"}}
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {sleep: {after: 10m, mode: stop, ignore-ports: [9100]}}
  numbered:
    image: release/hold:1
    environment: {ADDRESS: $(task.address)}
    pre_start:
      - {command: [say, once], image: "release/hold:1", user: "1000", environment: {A: b}, working_dir: /data, privileged: true}
      - command: [say, each]
        per_replica: true
        x-wherry:
          name: own
          inherit: false
          entrypoint: [/hold]
          volumes: ["each:/each"]
          scratch: [{name: shared, target: /shared}]
          configs: [text]
          secrets: [password]
          cap_add: [CHOWN]
          cap_drop: [NET_RAW]
          group_add: ["4000"]
          security_opt: ["no-new-privileges:true"]
          read_only: true
          mem_limit: 32m
          cpus: 0.5
    volumes: [{type: volume, source: each, target: /each, x-wherry: {uid: 1000, gid: 1000, mode: "0750"}}]
    secrets:
      - {source: generated, x-wherry: {env: DATABASE_URL, format: "postgres://app:{secret}@db"}}
      - kept
      - encrypted
    deploy: {placement: {constraints: *nowhere}}
    x-wherry:
      stateful: {start: parallel, first: 1}
      expand: true
      scratch: [{name: shared, target: /shared, subpath: part, read_only: true}, {name: fast, target: /fast, memory: true, size: 8m, gid: 1000}]
      startup: {tcp: {port: 8000}, retries: 30}
      readiness: {http: {port: 8443, path: /ready, scheme: https, headers: {X-Probe: a}}, interval: 5s, timeout: 2s, successes: 2, delay: 1s}
      liveness: {command: [/hold]}
      service-ports: ["80:8000", {port: 53, target: 5353, protocol: udp, name: dns}]
      names: [db.every.internal, {name: all.every.internal, answer: all-tasks}, {name: far.every.internal, cname: example.com}]
      domains: every.internal
      backup: {schedule: "0 3 1 1 *", dump: [/hold, cat, /each/rows], restore: [/hold]}
  helper:
    image: release/hold:1
    network_mode: service:numbered
    pid: service:numbered
    ipc: service:numbered
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {sidecar: true}
  copied:
    image: release/hold:1
    volumes: ["once:/data"]
    deploy:
      placement: {constraints: *nowhere}
      resources: {reservations: {devices: [{driver: cdi, device_ids: [example.com/device=one], capabilities: [gpu]}]}}
    x-wherry: {backup: {stop: true}}
  watcher:
    image: release/hold:1
    volumes: ["/var/run/docker.sock:/var/run/docker.sock", "/srv/logs:/logs"]
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {docker: viewer, affinity: false}
  # Since 0.11.0.
  pod:
    image: release/hold:1
    pre_start: [{command: [say, first], per_replica: true}, {command: [say, second], per_replica: true}]
    configs: [{source: text, target: /linked/text}]
    deploy: {placement: {constraints: *nowhere}}
    x-wherry:
      patient: true
      backoff: {first: 10s, max: 5m}
      fresh-volumes: true
      unique-names: true
      pod: {namespace: every, namespace-file: false, service-variables: false, services: {db: [{name: sql, port: 5432}]}}
      names: [{name: api, ports: ["80:9090"]}]
      start-after: [{service: early, after-steps: 1}]
      ready-with: [early]
      scratch: [{name: linked, target: /linked, read_only: true, links: true}]
      ingress: {host: pod.every.lan, port: 8000, certificate: cluster, remove-headers: [X-Debug]}
  early:
    image: release/hold:1
    network_mode: service:pod
    deploy: {placement: {constraints: *nowhere}}
    x-wherry: {sidecar: true}
  hooked:
    image: release/hold:1
    deploy: {mode: replicated-job, placement: {constraints: *nowhere}}
    x-wherry: {hook: [post-install, post-upgrade], hook-weight: -5}

networks:
  front:
    driver: bridge
    driver_opts: {some: option}
    attachable: true
    internal: true
    enable_ipv4: true
    enable_ipv6: true
    labels: {kind: front}
    ipam: {driver: default, config: [{subnet: 172.29.0.0/24, ip_range: 172.29.0.0/25}, {subnet: "fd12:3456:789a::/64"}]}
  default: {external: true, name: shared}
  link:
    driver: macvlan
    driver_opts: {parent: eth0}
    ipam: {config: [{subnet: 198.51.100.0/24, ip_range: 198.51.100.128/28, gateway: 198.51.100.1}]}
volumes:
  data:
    driver: local
    name: every-data
    labels: {kind: data}
    driver_opts: {type: tmpfs, device: tmpfs, o: size=1m}
  theirs: {external: true, name: kept}
  each: {x-wherry: {per-replica: true}}
  once: {x-wherry: {copies: 1, min-size: 2g, backup: "0 3 1 1 *"}}
configs:
  site: {file: every.env, name: site-of-every, labels: {kind: site}}
  text: {content: "level ${LEVEL:-info}"}
  variable: {environment: EVERY_TEXT}
  elsewhere: {external: true, name: site}
secrets:
  password: {environment: EVERY_TEXT}
  staff: {file: every.users}
  generated: {x-wherry: {generate: 32}}
  kept: {file: every.users, x-wherry: {keep: true}}
  encrypted: {file: every.json, x-wherry: {decrypt: false}}
