# Every key of a cluster file. The stored bundles carry it, and it is applied to a new machine.
name: offline
pools:
  edge: {labels: {zone: z6}, resources: {gpu: 1}, runtime: runc, role: member, availability: active}
  unused: {role: witness}
  swapping: {swap: 1g}
machines:
  far: {host: root@10.63.80.6, pool: edge, address: 10.63.80.6, advertise: 10.63.80.6, labels: {rack: r1}}
settings:
  address_pool: 10.208.0.0/12
  spread: zone
  rebalance: off
  docker: viewer
  copies: 1
  encryption: off
  sleep_reservation: 50%
  log_history: 128m
  require_post: off
  backup: {schedule: "0 3 1 1 *", zone: Europe/Berlin, keep: 3, folder: /root/backups}
registries:
  registry.example:5000: {mirrors: ["https://mirror.example"], plain_http: true}
  10.63.80.8:5443:
    username: ci
    password_env: EVERY_PASSWORD
    ca: &ca |
      -----BEGIN CERTIFICATE-----
      MIIBeDCCAR2gAwIBAgIUa/D/EcGrR3FSf6dRRQfy4HB62A4wCgYIKoZIzj0EAwIw
      EDEOMAwGA1UEAwwFZXZlcnkwIBcNMjYxMjI2MTAxOTM5WhgPMjEyNjEyMDIxMDE5
      MzlaMBAxDjAMBgNVBAMMBWV2ZXJ5MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
      ydsMPG/HaCXahRI3Hp8ZEXi9BxgU30nkdK9zTODlVbIZzTtTdjL6lpGLZ6IqQ6zI
      tlaHPZuV5hrgzwekzIqaRKNTMFEwHQYDVR0OBBYEFIgUAtdCW4U7M+hHDGnMxjBa
      yml5MB8GA1UdIwQYMBaAFIgUAtdCW4U7M+hHDGnMxjBayml5MA8GA1UdEwEB/wQF
      MAMBAf8wCgYIKoZIzj0EAwIDSQAwRgIhAIb4/1IEZ7J+rA3/CtTPMS9q4/iO3JYg
      PF1fv4xYHq2FAiEA174A9y+c7D9WbXYz5vGTsxnarB2ePzeUwl/afyiGJ+k=
      -----END CERTIFICATE-----
notifiers:
  hook: {url: "http://10.63.80.8:8025/hook", kind: webhook, stacks: [none], after: 1h, quiet_hours: "22:00-07:00", time_zone: Europe/Berlin, wake: true}
  mail: {url_env: EVERY_URL, username: me@example.com, secret_env: EVERY_PASSWORD, to: [ops@example.com], from: me@example.com, ca: *ca, stacks: [none]}
