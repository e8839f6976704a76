x-wherry: {traefik-labels: true, uncloud-ports: true}
services:
  a:
    image: a
    expose: [80]
    x-ports: [x.test:80/https]
    x-wherry:
      ingress: [http://a.test:1/p, {host: b.test, redirect-from: [c.test], allow: "::1", weight: 5, hsts: true}]
    labels:
      - traefik.http.routers.a.rule=Host(`d.test`,`www.d.test`) && (Path(`/x`) || PathPrefix(`/y`))
      - traefik.http.routers.a.middlewares=m,n@docker
      - traefik.http.middlewares.m.redirectregex.regex=^https://www\.(.*)
      - traefik.http.middlewares.m.redirectregex.replacement=https://$${1}
      - traefik.http.middlewares.n.basicauth.users=u:$$apr1$$salt$$0123456789012345678901
