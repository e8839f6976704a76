name: shop

x-small: &small
  image: demo/busybox:1
  pull_policy: never
  stop_grace_period: 1s

services:
  web:
    <<: *small
    command:
      - sh
      - -c
      - |
        printf '<img src=x onerror=alert(1)> \033[32mgreen\033[0m \033]0;title\007größe\n'
        while sleep 2; do echo "GET /basket/$$((n += 1)) 200"; done
    labels:
      note: <img src=x onerror=alert(2)>
    environment:
      PASSWORD: sesame
    ports: ["8080:80"]
    x-wherry: { ingress: "shop.test:80" }
    deploy:
      mode: global
      resources: { limits: { memory: 64M } }
  db:
    <<: *small
    command: sleep 100000
    volumes: ["data:/data"]
    deploy:
      placement: { constraints: [node.hostname == n2] }
  report:
    <<: *small
    command: echo sent
    deploy: { mode: replicated-job }

volumes:
  data:
