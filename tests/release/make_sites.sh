# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# The part of make.sh that stores what came with 0.9.0: sites and certificates, pushed and built images,
# relative mounts, Docker's containers, notifiers and bundles.

host_net 8

# --- a pushed image, with a layer that no other image has -----------------------------------------

printf 'a pushed layer' >"$image/root/pushed"
step tar --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$image/root" -cf "$image/second.tar" pushed
jq --arg d "sha256:$(sha256sum <"$image/second.tar" | cut -c1-64)" '.rootfs.diff_ids += [$d]' "$image/config.json" >"$image/pushed.json"
echo '[{"Config": "pushed.json", "RepoTags": ["release/pushed:1"], "Layers": ["layer.tar", "second.tar"]}]' >"$image/manifest.json"
step tar -C "$image" -cf "$image/pushed.tar" manifest.json pushed.json layer.tar second.tar
step w 1 push -f "$image/pushed.tar" release/pushed:1

# --- sites ----------------------------------------------------------------------------------------

# Certificates last 25 years, so that none is renewed when the cluster is opened.
step world_up
step pebble_start $((25 * 365 * 86400)) false
step dns acme.test A "$PREFIX".{1,2,3}
step use_pebble --email ops@example.com --trust 192.0.2.0/24
step self_signed own DNS:own.test 9125
project=$files/site-project
mkdir -p "$project"/{www,uploads}
cp "$world"/own.{crt,key} "$files/"
cat "$world"/own.{crt,key} >"$project/own.pem"
printf 'the mounted page' >"$project/www/index.html"
printf 'a single file' >"$project/single.conf"
printf sent >"$project/uploads/sent"
printf 'FROM release/hold:1\nCOPY single.conf /built\n' >"$project/Dockerfile"
cat >"$project/compose.yaml" <<'YAML'
name: site
services:
  web:
    image: release/pushed:1
    command: [serve, /www/index.html]
    volumes: ["./www:/www:ro", "./single.conf:/etc/single.conf"]
    stop_grace_period: 0s
    deploy: {replicas: 2}
    x-wherry:
      ingress:
        - acme.test:80
        - {host: own.test, port: 80, certificate: own}
        - {host: cluster.lan, port: 80, certificate: cluster}
        - http://paused.lan:80
  built:
    build: .
    volumes: ["./uploads:/uploads"]
secrets: {own: {file: own.pem}}
YAML
step as_home deploy -f "$project/compose.yaml"
step w 1 exec site.built /hold write /uploads/written written
step w 1 ingress pause --message "Back at nine" paused.lan
step w 1 deploy -d -f "$(compose weights <<'YAML'
services:
  old: {image: release/hold:1, scale: 0, x-wherry: {ingress: {host: weights.lan, port: 80, certificate: none}}}
  new: {image: release/hold:1, scale: 0, x-wherry: {ingress: {host: weights.lan, port: 80, certificate: none, weight: 5}}}
YAML
)"
step w 1 ingress weight weights.new=20
step w 1 ingress address "$PREFIX.100"
w 1 ingress ca | cat - "$world/root" "$world/own.crt" >"$files/roots.pem"
for host in acme.test own.test cluster.lan; do step wait_for 30 "https://$host" visit_site $host 1; done
# Until its certificate is issued, a site has one of the cluster's CA.
step wait_for 30 "the certificate from ACME" visit_site acme.test 1 --cacert "$world/root"
for host in acme.test own.test; do site_certificate $host 1 >"$files/$host.fingerprint"; done
w 1 ingress key >"$files/site.key"

# --- what Docker's client made --------------------------------------------------------------------

step docker_cli docker run -d --name boxed --restart always -p 8081:80 -e LEVEL=1 -l kind=boxed -m 32m --network shared \
    -v boxed:/data release/hold:1 serve /kept-file
step docker_cli docker exec boxed /hold write /kept-file kept
step not docker_cli docker run --name "done" release/hold:1 say "it is over" cat /nowhere
step docker_cli docker service create -d --name herd --no-resolve-image --label kind=herd --secret password release/hold:1
step wait_for 30 "Docker's service" running_is 1 swarm.herd 1
step w 1 docker cert --role viewer --out "$files/docker" docker

# --- notifiers ------------------------------------------------------------------------------------

step w 1 notify add --name hook --stack none --after 1h "http://$PREFIX.8:8025/hook?key=sealed"
step w 1 notify add --name phone --kind ntfy --stack none --quiet-hours 22:00-07:00 --time-zone Europe/Berlin --wake \
    --secret-stdin "http://$PREFIX.8:8025/topic" <<<tk_1

# --- bundles --------------------------------------------------------------------------------------

# Real binaries would take megabytes: see far_machine_up.
mkdir "$files/binaries" "$LAB_RUN/bundled" "$LAB_RUN/bundled/www"
for binary in wherry wherry-shim wherry-image; do
    printf '#!/bin/sh\n[ "$*" != version ] || exec echo wherry %s\nexec /root/bin/%s "$@"\n' "$version" $binary >"$files/binaries/$binary"
    chmod +x "$files/binaries/$binary"
done
cat >"$LAB_RUN/bundled/compose.yaml" <<'YAML'
name: bundled
services:
  web:
    image: release/hold:1
    command: [serve, /www/index.html]
    volumes: ["./www:/www:ro"]
    secrets: [password]
    ports: ["8080:80"]
    stop_grace_period: 0s
secrets: {password: {environment: EVERY_TEXT}}
YAML
bundle() { # bundle PAGE OPTION...
    printf %s "$1" >"$LAB_RUN/bundled/www/index.html"
    EVERY_TEXT=secret step w 1 bundle --no-packages --from "$files/binaries" --cluster "$files/every/cluster.yaml" "${@:2}" \
        "$LAB_RUN/bundled/compose.yaml"
}
bundle "the first bundle" -o "$files/whole.bundle"
bundle "the second bundle" -o "$files/changes.bundle" --since "$files/whole.bundle"
