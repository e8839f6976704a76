#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Dockerfiles give the image that BuildKit would give, also where buildah differs. The last steps
# of each Dockerfile check the files. With LONG: also COPY's options, settings and the network.
# shellcheck disable=SC2016 # the variables are those of the Dockerfiles
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
begin dockerfile 1
# shellcheck source=tests/e2e/lib/builds/lib.sh
. "$top/tests/e2e/lib/builds/lib.sh"
load busybox 1

config_is() { # config_is PROJECT JQ-CONDITION
    w 1 image inspect "$1-web" --json | tee /dev/stderr | jq "if type == \"array\" then .[0] else . end | $2" | grep -x true
}
fails() { # fails PATTERN STEP...
    { echo 'FROM demo/busybox:1' && printf '%s\n' "${@:2}"; } >Dockerfile
    says "$1" w 1 build
}

project long . <<END
FROM demo/busybox:1
RUN <<EOF
$(printf 'echo "line %d of $0 in a long set-up script" >> "/log"\n' {1..900})
EOF
RUN test \$(wc -l </log) = 900 && test \$(echo $(printf 'word_.%.0s' {1..14000}) | wc -c) = 84001
USER 1000
END
test_case "a build with a long here-document and a long line succeeds" w 1 build
test_case "the steps after a long line are part of the image" config_is long '.user == "1000"'

project mounts . <<'END'
FROM demo/busybox:1 AS first
RUN mkdir -p /kept /data && echo kept | tee /kept/file /data/file
FROM first
RUN --mount=type=bind,target=/made/src,rw --mount=source=run.sh,target=/kept/file,rw=true \
    --mount=from=first,source=/data,target=/data,readwrite \
    touch /made/src/new /data/new && rm /made/src/run.sh /data/file && echo changed >/kept/file
COPY . /app
RUN --mount=from=first,source=/data,target=/first \
    echo "found:" $(ls /app /first; ls -d /made; cat /app/run.sh /kept/file /data/file)
END
echo script >run.sh
echo compose.yaml >.dockerignore
test_case "writes to a mount are discarded, and its target stays as it was" \
    shows 'found: /app: Dockerfile run.sh /first: file script kept kept$' w 1 build

project parent . <<'END'
FROM demo/busybox:1
RUN mkdir /kept && echo kept >/kept/file
ONBUILD RUN --mount=target=/kept,rw --mount=type=cache,target=/etc rm /kept/own
ONBUILD COPY --chmod=+x own /
ONBUILD COPY --from=assets --parents /made/*/*.css /
END
w 1 build >/dev/null 2>&1
project child . <<'END'
FROM demo/busybox:1 AS assets
RUN mkdir -p /made/a && touch /made/a/x.css /made/a/x.js && chown -R 7:8 /made/a
FROM parent-web
RUN echo "found:" $(cat /kept/file; ls /etc/passwd; stat -c %A /own; stat -c %n=%u:%g /made/a /made/a/*)
END
install -m 644 /dev/null own
test_case "a base image's ONBUILD steps work like other steps, and may copy from a stage" \
    shows 'found: kept /etc/passwd -rwxr-xr-x /made/a=7:8 /made/a/x.css=7:8$' w 1 build

[ -n "${LONG:-}" ] || finish

project cached . <<'END'
FROM demo/busybox:1
RUN <<EOF
echo "found: one"
EOF
COPY page /
END
echo 1 >page
w 1 build >/dev/null 2>&1
echo 2 >page
test_case "an unchanged here-document is cached" eval 'shows " cached$" w 1 build && not showed found:'
sed -i s/one/two/ Dockerfile
test_case "a changed here-document runs again" shows 'found: two$' w 1 build

project links . <<'END'
FROM demo/busybox:1 AS first
RUN mkdir -p /usr/share && touch /usr/share/staged && ln -s /usr/share /link
ENV V=env
ARG V=arg
ONBUILD RUN --mount=target=/m,rw rm /m/usr/own
FROM first
RUN --mount=from=first,source=/link,target=/a --mount=source=link,target=../../b --mount=from=first,source=/,target=/c \
    echo "found:" $(ls /a) $(ls /b) $(ls /c/usr/share)
END
mkdir usr
touch usr/own
ln -s /usr link
test_case "a mount's source follows links inside its stage or context, and ONBUILD's writes are discarded" \
    shows 'found: staged own staged$' w 1 build
test_case "an ARG that ENV overrides is warned about" showed 'Dockerfile:4: ARG V is ignored'

export TOKEN='a "b"'
project run '{secrets: [t]}' <<'END'
FROM demo/busybox:1
RUN --mount=type=secret,id=t,env=T [ -n "$T" ]
RUN --mount=type=secret,id=t,env=T ["sh", "-c", "test \"$T\" = 'a \"b\"' -a ! -e /run/secrets/t"]
RUN --mount=type=tmpfs,target=/tmp,size=10MB --mount=type=secret,target=/s/t --mount=type=cache,target=/etc/c \
    grep ' /tmp .*size=10240k' /proc/mounts && grep b /s/t
RUN --network=none test "$(ip -o link | cut -d' ' -f2,3)" = 'lo: <LOOPBACK,UP,LOWER_UP>'
RUN test -d /tmp -a ! -e /s -a ! -e /etc/c -a -z "$T" && ip link show eth0
SHELL ["awk"]
RUN <<EOF
BEGIN { print "from " "awk" }
EOF
END
echo 'secrets: {t: {environment: TOKEN}}' >>compose.yaml
test_case "RUN takes secrets, tmpfs sizes, --network=none and scripts for SHELL" shows ' from awk$' w 1 build
test_case "a mount is read-only with rw=false" fails 'Read-only file system' 'RUN --mount=target=/m,rw=false touch /m/a'
test_case "RUN --security=insecure is refused" fails 'Dockerfile:2: RUN --security=insecure is not supported' 'RUN --security=insecure true'
{
    printf 'FROM demo/busybox:1\nRUN <<EOF\n'
    printf 'n=%d # a script that is longer than one argument may be\n' {1..3000}
    printf 'echo "count $n"\nEOF\n'
} >Dockerfile
test_case "a here-document may be longer than an argument" shows ' count 3000$' w 1 build

project settings . <<'END'
ARG V=v1.2.3
ARG SHORT=${V#v} KIND=$TARGETOS
FROM demo/busybox:1 AS first
ARG SHORT KIND
ENV D=/early
VOLUME $D
EXPOSE 53 ${UNSET}
SHELL ["/bin/sh", "-ec"]
FROM first
ENV D=/late OLD=$D A="${SHORT//./ }" B=${UNSET-none}${KIND%%n*}
EXPOSE 53/UDP 8000-8001
USER 1000
WORKDIR /home/app
WORKDIR /
RUN test "$(stat -c %u /home/app) $SHORT" = '1000 1.2.3'
CMD echo $A
END
test_case "a stage inherits arguments, and WORKDIR belongs to the user" w 1 build
test_case "all forms of variables are expanded" config_is settings '["A=1 2 3", "B=noneli", "OLD=/early"] - .env == []'
test_case "ports add up" config_is settings '(.exposed | sort) == ["53/tcp", "53/udp", "8000/tcp", "8001/tcp"]'
test_case "a volume gets the variables of its own line" config_is settings '.volumes == ["/early"]'
test_case "CMD uses SHELL" config_is settings '.cmd == ["/bin/sh", "-ec", "echo $A"]'
test_case "a required variable fails the build" fails 'Dockerfile:2: V: give it' 'ENV A=${V:?give it}'
project bare . <<<$'FROM scratch\nLABEL a=b'
test_case "an image may consist of a label" w 1 build

host_net 2
project copy . <<'END'
FROM demo/busybox:1
COPY none* ./
COPY --chmod=+x top.txt link /out/mode/
COPY --parents --exclude=**/skip.txt a/**/*.txt a/./b/c.md /out/parents/
COPY --exclude=*.txt --exclude=b/c.md --chmod=go-rX a /out/exclude
COPY --chmod=u+x <<EOF /out/script
EOF
COPY top.txt /out/plain
RUN cd /out && echo "found:" $(find . -type f | sort | xargs stat -c '%n=%a')
END
mkdir -p a/b
for file in top.txt a/one.txt a/b/two.txt a/b/skip.txt a/b/c.md; do echo "$file" >$file; done
chmod -R u=rwX,go=rX .
ln -s /a/one.txt link
want='./exclude/b/skip.txt=600 ./exclude/b/two.txt=600 ./mode/link=755 ./mode/top.txt=755 ./parents/a/b/two.txt=644'
want+=' ./parents/a/one.txt=644 ./parents/b/c.md=644 ./plain=644 ./script=744'
test_case "COPY takes --parents, --exclude, symbolic modes and wildcards without a match" shows "found: $want$" w 1 build
test_case "COPY --parents fails for a missing file" fails 'Dockerfile:2: a/absent not found' 'COPY --parents a/absent /'
echo private >"$LAB_DATA/1/private"
ln -s "$LAB_DATA/1" data
test_case "staged files do not follow a link out of the context" fails 'data/private not found' 'COPY --chmod=+x data/private /'
test_case "ADD refuses a symbolic mode" fails 'works only with COPY' 'ADD --chmod=+x top.txt /'

project stages . <<'END'
FROM demo/busybox:1 AS first
COPY page /a/b/page
RUN cd /a && touch one .dot b/skip && ln -s /a/one link && ln -s /a/b /to-b && mkfifo pipe && chown -h 5:6 one link && chmod 4644 one
FROM demo/busybox:1
ARG MODE=g+w
COPY --from=first --chmod=+x /a/link /out/renamed
COPY --from=first --chmod=$MODE --exclude=b /a /out/tree
COPY --from=first --chown=9 --parents --exclude=**/skip /to-b/./* /out/parents/
COPY --from=demo/busybox:1 --chmod=o-r /etc/passwd /etc/group /out/image/
RUN cd /out && echo "found:" $(find . ! -type d | sort | xargs stat -c '%n=%a,%u') $(readlink tree/link) $(cat parents/page)
END
echo one >page
chmod 644 page
want='./image/group=640,0 ./image/passwd=640,0 ./parents/page=644,9 ./renamed=4755,5 ./tree/.dot=664,0 ./tree/link=777,5'
want+=' ./tree/one=4664,5 ./tree/pipe=664,0 /a/one'
test_case "COPY from a stage or an image takes --parents, --exclude and symbolic modes" shows "found: $want one$" w 1 build
echo two >page
test_case "such a COPY notices a change of its stage" shows "found: $want two$" w 1 build
test_case "such a COPY fails for a missing file" fails '/absent not found in the stage or image' 'COPY --from=demo/busybox:1 --chmod=+x /absent /'

project offline '{network: none}' <<<$'FROM demo/busybox:1\nRUN echo "found:" $(ip -o link | cut -d: -f2)'
test_case "a build with the network 'none' has only a loopback" shows 'found: lo$' w 1 build
project hostnet '{network: host}' <<<$'FROM demo/busybox:1\nRUN --network=host ip link show eth0'
test_case "a build that asks for the host's network runs with a warning" shows 'Dockerfile:2: --network=host is ignored' w 1 build
cd ../copy || exit

nsenter --net="/run/netns/$LAB-2" busybox httpd -f -p 8000 -h "$PWD" &
servers=($!)
url=http://$PREFIX.2:8000/top.txt
wait_for 10 "the server" in_host 1 busybox wget -qO- "$url"
printf 'FROM demo/busybox:1\nADD --checksum=sha256:%s %s /in/\nRUN echo "found: $(cat /in/top.txt)"\n' "$(sha256sum <top.txt | cut -c1-64)" "$url" >Dockerfile
test_case "ADD --checksum takes the right file" shows 'found: top.txt$' w 1 build
test_case "ADD --checksum refuses another file" fails 'Dockerfile:2: ADD.*checksum mismatch' "ADD --checksum=sha256:$(printf %064d 0) $url /in/"

# The node's first name server is silent, and its second has only an IPv6 address.
in_host 1 dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --listen-address ::1 --bind-interfaces \
    --pid-file="$LAB_RUN/dnsmasq" --host-record a.example.test,192.0.2.7
servers+=("$(cat "$LAB_RUN/dnsmasq")")
printf 'nameserver %s\n' "$PREFIX.99" ::1 >"$LAB_RUN/resolv.conf"
cat >"$LAB_RUN/wherry" <<END
#!/bin/sh
exec unshare --mount --propagation slave sh -c 'mount --bind "$LAB_RUN/resolv.conf" /etc/resolv.conf &&
    mount --bind "$LAB_RUN/sbin" /usr/local/sbin && exec "$WHERRY" "\$@"' - "\$@"
END
chmod +x "$LAB_RUN/wherry"
mkdir "$LAB_RUN/sbin"
daemon_stop 1
WHERRY=$LAB_RUN/wherry daemon_start 1
wait_for 30 "the node" members_up 1 1
project network . <<END
FROM demo/busybox:1
COPY root /
RUN echo "udp: \$(dig +short a.example.test)" "tcp: \$(dig +tcp +short a.example.test)"; echo "groups:" \$(cat /proc/sys/net/ipv4/ping_group_range)
END
mkdir root
"$top/deploy/demo/ldd.sh" /usr/bin/dig | grep -o '/[^ ]*' | xargs cp --parents -L -t root /usr/bin/dig
test_case "a build asks the next name server, also by IPv6 and TCP" shows 'udp: 192.0.2.7 tcp: 192.0.2.7$' w 1 build
test_case "all groups of a build may open ping sockets" showed 'groups: 0 2147418111$'
printf '#!/bin/sh\necho buildah version 1.23.1\n' | install /dev/stdin "$LAB_RUN/sbin/buildah"
test_case "a node whose buildah is too old is not chosen" fails 'on n1, builds require buildah 1.27 or newer' 'RUN true'
kill "${servers[@]}"
finish
