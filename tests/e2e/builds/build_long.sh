#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The keys of build:, where buildah differs from BuildKit, limits, and members that die.
. "$(dirname "$0")/../lib.sh"
begin builds 3
. "$top/tests/e2e/lib/builds/lib.sh"
load busybox 1

project keys . <<'END'
ARG BASE=wrong
FROM --platform=$BUILDPLATFORM ${BASE} AS first
WORKDIR /app
VOLUME /out
RUN --mount=type=bind,source=input,target=input --mount=type=cache,target=/c,sharing=locked \
    --mount=type=secret,id=word,required --mount=type=secret,id=other,env=O \
    mkdir -p /out && echo $O | cat input /run/secrets/word - >/out/all
RUN grep db.test /etc/hosts && grep -w $(hostname) /etc/hosts
USER 1000
RUN --mount=type=secret,id=other,env=O test "$O" = c
FROM sibling
ARG V TARGETOS
ENV SEEN=$V-$TARGETOS
COPY --link --from=0 /out/all /all
COPY --from=more note /note
COPY --chmod=755 <<-EOF /script
	echo $V \$SEEN
	EOF
RUN <<EOF
#!/bin/awk -f
BEGIN { system("sh /script >/said") }
EOF
RUN mkdir -p /v && echo kept >/v/file
HEALTHCHECK --interval=1s CMD true
END
cat >compose.yaml <<END
services:
  web:
    <<: &idle {$idle}
    build:
      args: [BASE=keys-base, V]
      labels: {note: 'a "b" \$\$c'}
      tags: [keys:2]
      secrets: [word, {source: variable, target: other}]
      additional_contexts: {more: ./more, sibling: "service:base"}
      extra_hosts: [db.test=$PREFIX.9]
      platforms: [linux/s390x, linux/$(dpkg --print-architecture)]
      shm_size: 8m
  base:
    <<: *idle
    build: {dockerfile_inline: "FROM demo/busybox:1\nRUN echo base >/base\nVOLUME /v", network: none}
  worker: {<<: *idle, image: keys-web}
secrets: {word: {file: word}, variable: {environment: OTHER}}
END
mkdir more
echo note >more/note
printf a >input
printf b >word
export OTHER=$'c\n' V=1
test_case "images are built after those that they start from" w 1 deploy
test_case "mounts and secrets" holds keys.web /all abc
test_case "an additional context" holds keys.web /note note
test_case "what RUN writes into a base's volume stays" holds keys.web /v/file kept
test_case "and it is still a volume" shows '"/v"' w 1 image inspect keys-web --json
test_case "here-documents" holds keys.web /said "1 1-linux"
test_case "a service runs the image that another builds" holds keys.worker /base base
test_case "labels and tags" shows 'a \\?"b\\?" \$c' w 1 image inspect keys:2
printf x >input
V=2
test_case "wherry build builds only what has changed" shows '^reuse +keys.base' w 1 build
test_case "a deploy takes that image" shows 'update +keys.worker' w 2 deploy
test_case "without a build" not showed Building
test_case "the cache notices a mounted file" holds keys.web /all xbc
test_case "and an argument in ENV" holds keys.web /said "2 2-linux"
w 1 rm keys >/dev/null

project ssh '{ssh: [default, own=key]}' <<'END'
FROM scratch
COPY root /
RUN --mount=type=ssh ["/usr/bin/ssh-add", "-T", "/key.pub"]
RUN --mount=type=ssh,id=own ["/usr/bin/ssh-add", "-T", "/key.pub"]
END
mkdir root
"$top/deploy/demo/ldd.sh" /usr/bin/ssh-add | grep -o '/[^ ]*' | xargs cp --parents -L -t root /usr/bin/ssh-add
ssh-keygen -q -t ed25519 -N '' -f key && cp key.pub root/
export SSH_AUTH_SOCK=$LAB_RUN/agent
ssh-agent -D -a "$SSH_AUTH_SOCK" >/dev/null &
agent=$!
wait_for 10 "the agent" ssh-add key
test_case "steps sign with the caller's agent, and with a key" w 1 build --node n2
kill $agent

project git "'file://$LAB_RUN/projects/git#main:sub'" </dev/null
mkdir sub
printf 'FROM demo/busybox:1\nONBUILD COPY late /late\n' >sub/Dockerfile
git init -qb main && git add . && git -c user.name=t -c user.email=t@example.org commit -qm t
test_case "a context in Git" w 1 build
project late . <<<$'FROM git-web\nRUN cat /late'
echo arrived >late
test_case "ONBUILD gets the whole context" shows ' arrived$' w 1 build
test_case "and is built once" shows '^reuse' w 1 build

registry=$PREFIX.254:5000
registry_start "$registry"
w 1 registry set --plain-http "$registry" >/dev/null
noise_push "$registry" base 1
project both "{cache_from: ['$registry/app:1']}" "image: '$registry/app:1'" <<END
FROM $registry/base:1
ENV KEPT=yes
RUN cat /proc/sys/kernel/random/uuid >/once
COPY page /page
END
echo one >page
test_case "an image that its registry lacks is built, on a base from there" w 1 deploy
once=$(w 1 exec both.web cat /once)
test_case "--pull with the same base changes nothing" shows 'Nothing to do' w 1 deploy --pull
test_case "the image can be pushed" w 1 image push "$registry/app:1"
echo two >page
test_case "from then on it follows its source" shows 'Building .* on n3' w 3 deploy
test_case "cache_from gives another member the layers" holds both.web /once "${once:-none}"
test_case "and the settings" shows KEPT=yes w 1 exec both.web env
w 3 build --no-cache >/dev/null 2>&1
echo three >page
test_case "a build after --no-cache uses the cache" shows cached w 3 deploy
test_case "but not the layers from before" lacks "$once" w 1 exec both.web cat /once </dev/null
registry_stop

fails() { # fails PATTERN BUILD STEP
    project bad "$2" <<<"FROM demo/busybox:1"$'\n'"$3"
    says "$1" w 1 build && no_traces 1
}
test_case "a missing file" fails 'Dockerfile:2: COPY.*in the build context' . 'COPY absent /'
test_case "a platform that nobody has" fails 'n1 is not linux/s390x' '{platforms: [linux/s390x]}' ''
test_case "the limit of memory" fails 'ran out of memory \(limit 150 MiB\)' '{x-wherry: {memory: 150m}}' \
    'RUN dd if=/dev/zero of=/dev/null bs=300M count=1'
test_case "the limit of time" fails 'timed out after 3 s' '{x-wherry: {timeout: 3s}}' 'RUN sleep 100000'
test_case "the limit of disk" fails 'more than 20 MiB' '{x-wherry: {disk: 20m}}' \
    'RUN for i in $(seq 100); do head -c 10000000 /dev/zero >/$i; sleep 0.2; done'
test_case "a step leaves deep folders for the next daemon to remove" fails 'exit status 1' . \
    'RUN --mount=type=cache,target=/c mkdir -p /c/$(yes a/ | head -1900 | tr -d "\n"); false'
echo private >"$LAB_DATA/1/private"
ln -s "$LAB_DATA/1" "$LAB_RUN/projects/bad/link"
test_case "a link in the context leads to no file of the member" fails 'Dockerfile:2' . \
    'RUN --mount=type=bind,source=link,target=/m cat /m/private'

project bad . <<<$'FROM demo/busybox:1\nRUN echo begun; sleep 100000'
w 1 build >"$shown" 2>&1 &
client=$!
wait_for 60 "the step" showed ' begun$'
daemon_kill 1
is_empty() { host_cgroup_dirs 1 | sed -n 's|/build$|&/cgroup.procs|p' | lacks . xargs -r cat; }
test_case "a build dies with its daemon" wait_for 20 "its end" is_empty
daemon_start 1
wait $client
test_case "its caller is told" showed 'build not found on n1'
test_case "the next daemon cleans up" wait_for 20 "the sweep" no_traces 1

project lost . 'deploy: {placement: {constraints: [node.hostname == n$ON]}}' <<<$'FROM demo/busybox:1\nRUN echo kept >/page'
wait_for 30 "all members" members_up 1 3
ON=3 test_case "a service runs where it was built" w 3 deploy
wait_for 30 "the copy" shows lost-web w 1 image ls
host_kill 3
wait_for 60 "the loss" members_up 1 2
ON=2 test_case "its image outlives that member" shows update w 2 deploy
test_case "without a build" not showed Building
w 1 image prune --all >/dev/null 2>&1
test_case "prune --all deletes the caches" test ! -e "$LAB_DATA/1/builds/caches"
finish
