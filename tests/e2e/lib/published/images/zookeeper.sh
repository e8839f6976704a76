# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published 31z4/zookeeper-docker@52a8364 3.9.4)
inside useradd -Uu 1000 zookeeper
root_unpack openjdk-21-jre-headless zookeeper{,-bin} libzookeeper-{mt2,st2} \
    lib{zookeeper,commons-cli,commons-io,dropwizard-metrics,jackson2-{annotations,core,databind},jetty9,servlet-api,netty,slf4j,snappy}-java
ln -sr "$root"/usr/lib/jvm/java-21-*/bin/java "$root/usr/bin/"
install -d -o 1000 "$root"/{conf,data,datalog,logs}
# Debian's script ignores $ZOOCFGDIR.
install -D /dev/stdin "$root/apache-zookeeper-3.9.4-bin/bin/zkServer.sh" <<'SH'
#!/bin/bash
exec java -Xmx200m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC org.apache.zookeeper.server.quorum.QuorumPeerMain "$ZOOCFGDIR/zoo.cfg"
SH
install "$files/docker-entrypoint.sh" "$root/"
settings_of "$files/Dockerfile"
setting 'WORKDIR /apache-zookeeper-3.9.4-bin' \
    "ENV CLASSPATH=$(printf '/usr/share/java/%s.jar:' slf4j-{simple,api} zookeeper{,-jute} metrics-core snappy-java commons-io netty-{handler,transport,common,buffer})"
