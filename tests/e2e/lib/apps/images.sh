#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Build images of real applications from the packages of this machine's Debian release. They are laid out
# like the official ones: a Debian base layer, an entry point that starts as root and drops to the image's
# own user, VOLUME, HEALTHCHECK and STOPSIGNAL. Packages are unpacked aside; nothing is installed.
#
#   images.sh OUT-DIR NAME...     postgres, mariadb, wordpress, prometheus, node-exporter, mosquitto, python,
#                                 express, django, git, stand-in
#
# Writes apps/NAME:1 to OUT-DIR/NAME.tar, unless that is up to date. NAME-2 is apps/NAME:2, the same with one
# more layer: the file /etc/image-version says which one runs.
set -euo pipefail
umask 022

[ $# -ge 2 ] || { sed -n '4,12s/^# \{0,1\}//p' "$0"; exit 2; }
[ "$(id -u)" = 0 ] || { echo "images.sh: must run as root: layers contain files owned by several users" >&2; exit 1; }
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"/{debs,layers}
out=$(realpath "$1")
shift
exec 9>"$out/.lock"
flock 9
work=$(mktemp -d "$out/.work.XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/root
# shellcheck source=deploy/demo/pack.sh
. "$here/../../../../deploy/demo/pack.sh"
# shellcheck source=tests/e2e/lib/apps/packages.sh
. "$here/packages.sh"

base_packages=(base-files bash coreutils dash findutils grep hostname libc-bin mawk sed tar util-linux)

new_root() {
    rm -rf "$root"
    mkdir -p "$root"/{etc,run,usr/{bin,sbin,lib,lib64,local/bin}}
    ln -s usr/{bin,sbin,lib,lib64} "$root"
}

# add_user NAME ID HOME: the users of the base layer and this one.
add_user() {
    printf '%s\n' root:x:0:0::/root:/bin/bash www-data:x:33:33::/var/www:/bin/false \
        nobody:x:65534:65534::/nonexistent:/bin/false ${1:+"$1:x:$2:$2::$3:/bin/bash"} >"$root/etc/passwd"
    printf '%s\n' root:x:0: www-data:x:33: nogroup:x:65534: ${1:+"$1:x:$2:"} >"$root/etc/group"
}

owned_directories() { # owned_directories ID MODE PATH...
    local path
    for path in "${@:3}"; do install -d -o "$1" -g "$1" -m "$2" "$root$path"; done
}

entry_point() { install "$here/$1/docker-entrypoint.sh" "$root/usr/local/bin/"; }

# --- each root_NAME fills $root, and config_NAME prints the image's configuration as a jq expression ---

root_base() {
    unpack_packages "$root" "" "${base_packages[@]}"
    add_user ""
    rm -rf "$root"/var/{run,lock}
    ln -s /run "$root/var/run"
    ln -sf mawk "$root/usr/bin/awk"
    install -d -m 1777 "$root/tmp" "$root/var/tmp"
    printf '%s\n' 'passwd: files' 'group: files' 'hosts: files dns' >"$root/etc/nsswitch.conf"
    echo 1 >"$root/etc/image-version"
}

add_packages() { unpack_packages "$root" "${base_packages[*]}" "$@"; }

root_postgres() {
    add_packages postgresql
    rm -rf "$root"/usr/lib/postgresql/*/lib/{bitcode,llvmjit*}
    (cd "$root" && ln -s "/$(echo usr/lib/postgresql/*/bin)" usr/local/pgbin)
    add_user postgres 999 /var/lib/postgresql
    owned_directories 999 1777 /var/lib/postgresql /var/lib/postgresql/data /run/postgresql
    mkdir "$root/docker-entrypoint-initdb.d"
    entry_point postgres
}
config_postgres() {
    echo '{Entrypoint: ["docker-entrypoint.sh"], Cmd: ["postgres"], StopSignal: "SIGINT",
        Env: [path + ":/usr/local/pgbin", "LANG=C.UTF-8", "PGDATA=/var/lib/postgresql/data"],
        Volumes: {"/var/lib/postgresql/data": {}}, ExposedPorts: {"5432/tcp": {}}}'
}

root_mariadb() {
    add_packages mariadb-server mariadb-client
    rm -f "$root"/usr/bin/mariadb-{admin,import,show,slap,plugin,waitpid}
    rm -rf "$root"/usr/bin/{aria_*,myisam*,wsrep_*,mariadb-binlog,innochecksum} "$root/etc/mysql"
    add_user mysql 999 /var/lib/mysql
    owned_directories 999 755 /var/lib/mysql /run/mysqld
    mkdir -p "$root/etc/mysql/conf.d"
    printf '%s\n' '[client-server]' 'socket = /run/mysqld/mysqld.sock' '[mariadbd]' 'skip-name-resolve' \
        'datadir = /var/lib/mysql' '!includedir /etc/mysql/conf.d/' >"$root/etc/mysql/my.cnf"
    entry_point mariadb
    install "$here/mariadb/healthcheck.sh" "$root/usr/local/bin/"
}
config_mariadb() {
    echo '{Entrypoint: ["docker-entrypoint.sh"], Cmd: ["mariadbd"], Env: [path, "LANG=C.UTF-8"],
        Volumes: {"/var/lib/mysql": {}}, ExposedPorts: {"3306/tcp": {}}}'
}

add_packages_and_wget() {
    add_packages busybox "$@"
    ln -s busybox "$root/usr/bin/wget"
}

root_wordpress() {
    local source=$root/usr/src/wordpress link
    add_packages_and_wget wordpress libjs-cropper libjs-underscore
    mkdir -p "$root"/{usr/src,usr/local/etc/php/conf.d,run/apache2}
    # Debian spreads WordPress over several directories; upstream's is one tree.
    # shellcheck disable=SC2015
    while read -r link; do
        cp -aL --remove-destination "$root$(cd "${link%/*}" && realpath -ms "$(readlink "$link")" | sed "s|^$root||")" \
            "$link.file" 2>/dev/null && mv -T "$link.file" "$link" || rm -rf "$link" "$link.file"
    done < <(find "$root/usr/share/wordpress" -type l)
    mv "$root/usr/share/wordpress" "$source"
    rm -rf "$source"/{wp-config.php,.htaccess,wp-content/languages}
    cp "$here/wordpress/wp-config-docker.php" "$source"
    cp "$here/wordpress/apache2.conf" "$root/etc/apache2/"
    (cd "$root/usr/lib/apache2/modules" && ln -s libphp*.so libphp.so)
    printf '%s\n' zend_extension=opcache extension={mysqlnd,mysqli,ctype,fileinfo,tokenizer} \
        >"$root/usr/local/etc/php/conf.d/extensions.ini"
    owned_directories 33 1777 /var/www/html
    rm -f "$root"/var/www/html/*
    entry_point wordpress
}
config_wordpress() {
    echo '{Entrypoint: ["docker-entrypoint.sh"], Cmd: ["apache2", "-DFOREGROUND"], StopSignal: "SIGWINCH",
        Env: [path, "PHP_INI_SCAN_DIR=/usr/local/etc/php/conf.d"], WorkingDir: "/var/www/html",
        Healthcheck: {Test: ["CMD-SHELL", "wget -qO /dev/null http://127.0.0.1/wp-includes/images/blank.gif"],
            Interval: (10 | seconds), StartPeriod: (60 | seconds)},
        Volumes: {"/var/www/html": {}}, ExposedPorts: {"80/tcp": {}}}'
}

root_prometheus() {
    add_packages_and_wget prometheus
    rm -f "$root/usr/bin/promtool"
    owned_directories 65534 755 /prometheus
}
config_prometheus() {
    echo '{Entrypoint: ["/bin/prometheus"], User: "nobody", Env: [path], WorkingDir: "/prometheus",
        Cmd: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"],
        Volumes: {"/prometheus": {}}, ExposedPorts: {"9090/tcp": {}}}'
}

root_node-exporter() { add_packages prometheus-node-exporter; }
config_node-exporter() {
    echo '{Entrypoint: ["/bin/prometheus-node-exporter"], User: "nobody", Env: [path], ExposedPorts: {"9100/tcp": {}}}'
}

root_mosquitto() {
    add_packages mosquitto mosquitto-clients
    add_user mosquitto 1883 /var/empty
    owned_directories 1883 755 /mosquitto /mosquitto/{config,data,log}
    entry_point mosquitto
}
config_mosquitto() {
    echo '{Entrypoint: ["docker-entrypoint.sh"], Cmd: ["/usr/sbin/mosquitto", "-c", "/mosquitto/config/mosquitto.conf"],
        Env: [path], Volumes: {"/mosquitto/data": {}, "/mosquitto/log": {}}, ExposedPorts: {"1883/tcp": {}}}'
}

# The base of a Dockerfile, with what its "pip install" would add.
root_python() {
    add_packages_and_wget gunicorn python3-psycopg2
    add_user app 1000 /app
}
config_python() { echo '{Cmd: ["python3"], Env: [path, "LANG=C.UTF-8"]}'; }

root_express() {
    # As if nothing were installed: the Node.js of this machine may not be Debian's.
    local apt_options=(-o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= -o APT::Sandbox::User=root)
    local unneeded=${unneeded/'node-.*'/node-tape}
    rm -f "$work/available"
    # node-deep-equal provides virtual packages that Express needs.
    add_packages nodejs node-deep-equal libjs-{marked,moment} node-{express,compression,cookie-parser,ejs,marked,moment,morgan}
    cp -r "$here/express" "$root/app"
}
config_express() {
    echo '{Cmd: ["node", "/app/app.js"], User: "nobody", Env: [path, "NODE_ENV=production"], ExposedPorts: {"8000/tcp": {}}}'
}

root_django() {
    add_packages gunicorn python3-django tzdata
    cp -r "$here/django" "$root/app"
    # As pip does. Otherwise every start would compile them again.
    tar -xf "$out/layers/base.tar" -C "$root" --skip-old-files ./usr/lib ./usr/lib64
    chroot "$root" /usr/bin/python3 -m compileall -qq -x '/(locale|gis|test)/' --invalidation-mode unchecked-hash \
        /app /usr/lib
}
config_django() {
    echo '{Cmd: ["gunicorn", "--bind", ":8000", "app"], User: "nobody", WorkingDir: "/app", Env: [path, "LANG=C.UTF-8"],
        ExposedPorts: {"8000/tcp": {}}}'
}

# What Gitea's image has besides Gitea.
root_git() {
    add_packages git dumb-init gettext-base
    add_user git 1000 /var/lib/gitea/git
}
config_git() { echo '{Cmd: ["git"], Env: [path]}'; }

# Takes the place of public images. The script stand-in/command has what each of these commands does.
root_stand-in() {
    local command scripts=$root/opt/bitnami/scripts
    add_packages_and_wget
    install -D "$here/stand-in/command" "$root/usr/local/bin/entrypoint"
    install -D "$here/stand-in/whoami" "$root/srv/cgi-bin/whoami"
    echo ok >"$root/srv/index.html"
    mkdir -p "$root/cockroach" "$scripts" "$root/usr/lib/real"
    tar -xf "$out/layers/base.tar" -C "$root/usr/lib/real" --strip-components=3 ./usr/bin/{bash,chown}
    for command in usr/bin/{sh,bash,chown,redis-server,redis-cli,pg_isready,mariadb-admin} cockroach/cockroach; do
        ln -s /usr/local/bin/entrypoint "$root/$command"
    done
    # What the init containers of Bitnami's charts load and copy.
    echo 'info() { echo "$*"; }' >"$scripts/liblog.sh"
    echo 'is_dir_empty() { false; }' >"$scripts/libfs.sh"
    for command in mariadb/logs keycloak/{lib/quarkus,data,providers,themes}; do
        install -Dm 644 /dev/null "$root/opt/bitnami/$command/from-image"
    done
}
config_stand-in() { echo '{Entrypoint: ["entrypoint"], Env: [path]}'; }

# Needs the layer of NAME and writes its archive.
build() { # build NAME VERSION ARCHIVE-NAME
    local layers=("$out/layers/base.tar:zstd" "$out/layers/$1.tar:zstd") config
    config=$(jq -cn 'def path: "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
        def seconds: . * 1000000000;'"$("config_$1")")
    if [ "$2" != 1 ]; then
        rm -rf "$root" && mkdir -p "$root/etc"
        echo "$2" >"$root/etc/image-version"
        tar_layer "$root" "$work/version.tar"
        layers+=("$work/version.tar:zstd")
    fi
    REFERENCE=apps/$1:$2 pack "$3" "$config" "${layers[@]}"
}

# A layer is built again when its recipe or its files change, and an archive when its layers or configuration do.
recipe_of() { { declare -f "root_$1"; cat "$here/packages.sh" "$here/$1"/* 2>/dev/null || true; } | cksum; }
is_current() { [ -e "$1" ] && [ "$(cat "$1.recipe" 2>/dev/null)" = "$2" ]; }

layer() {
    local file=$out/layers/$1.tar recipe
    recipe=$(recipe_of "$1")
    ! is_current "$file" "$recipe" || return 0
    new_root
    "root_$1"
    tar_layer "$root" "$file"
    echo "$recipe" >"$file.recipe"
}

for archive; do
    image=${archive%-2} version=1
    [ "$image" = "$archive" ] || version=2
    declare -F "config_$image" >/dev/null || { echo "images.sh: unknown image '$archive'" >&2; exit 2; }
    recipe="$(recipe_of base) $(recipe_of "$image") $("config_$image" | cksum)"
    ! is_current "$out/$archive.tar" "$recipe" || continue
    layer base
    layer "$image"
    build "$image" $version "$archive"
    echo "$recipe" >"$out/$archive.tar.recipe"
done
