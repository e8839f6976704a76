#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The package, as it is unpacked on another machine: what is in it, what it needs, and that it runs
# from there, with its command a link. Then the archive, on a machine that has busybox and nothing else.
. "$(dirname "$0")/../lib.sh"
LAB_PROFILES=systemd # one node runs without iptables

root=$(mktemp -d)
version=$(sed -n 's/.*WHERRY_VERSION "\(.*\)"/\1/p' "$top/node/node.h")
deb=$root/wherry.deb
test_made() { "$top/tests/deb.sh" "$deb" >"$root/log" 2>&1 || { tail -5 "$root/log"; return 1; }; }
name=package
test_case "it is made" test_made
dpkg-deb -x "$deb" "$root/x"
WHERRY=$root/x/usr/lib/wherry/wherry
begin package 1
load busybox 1

field() { dpkg-deb -f "$deb" "$1"; }
test_case "its version" [ "$(field Version)" = "$version" ]
needs() { field Depends | grep -q 'libraft2.*crun | runc'; }
test_case "what it needs" needs
linked() { # each library that the programs are linked with is of a package that it names
    local library package all
    all=$(field Depends)
    ldd "$root/x/usr/lib/wherry/wherry" | awk '$3 ~ /^\// {print $3}' >/dev/null
    for library in $(objdump -p "$root/x/usr/lib/wherry/wherry" | awk '$1 == "NEEDED" {print $2}'); do
        package=$(dpkg -S "*/$library" 2>/dev/null | head -1 | cut -d: -f1)
        [[ $all == *"$package"* ]] || { echo "$library is of $package"; return 1; }
    done
}
test_case "all of it" linked
test_case "the command is a link to the programs' folder" [ "$(readlink "$root/x/usr/bin/wherry")" = ../lib/wherry/wherry ]
test_case "a member from there" [ "$(readlink "/proc/$(cat "$LAB_RUN/1.pid")/exe")" = "$(realpath "$WHERRY")" ]
file=$(compose app <<'YAML'
name: app
services: {web: {image: "demo/busybox:1", command: [sleep, "100000"], stop_grace_period: 0s}}
YAML
)
by_link() { in_host 1 "$root/x/usr/bin/wherry" -H "unix://$LAB_RUN/1/wherry.sock" "$@"; }
test_case "it deploys" by_link deploy -f "$file"
test_case "and says which it is" [ "$(by_link version)" = "wherry $version" ]
scripts() { for f in preinst postinst prerm postrm; do dpkg-deb --ctrl-tarfile "$deb" | tar -xO ./$f | sh -n || return 1; done; }
test_case "its scripts are shell" scripts
unit() { sed "s,/usr/lib/wherry/wherry,$WHERRY," "$root/x/usr/lib/systemd/system/wherry.service" >"$root/wherry.service" && systemd-analyze verify --man=no "$root/wherry.service"; }
without_disk() { # a mount that cannot start, because it has no device
    printf '[Mount]\nWhere=/var/lib/wherry\n' >"$root/var-lib-wherry.mount" && unit
}
if command -v systemd-analyze >/dev/null; then
    test_case "its unit is one" unit
    test_case "the daemon does not start without its data disk" says 'wherry.service.*var-lib-wherry.mount' without_disk
fi
zsh_finds() { zsh -fc 'for folder in $fpath; do [ ! -e "$0$folder/_wherry" ] || exit 0; done; exit 1' "$1"; }
test_case "zsh looks where its completion is" zsh_finds "$root/x"
client_package() {
    local client
    DPKG_DEB_COMPRESSOR_LEVEL=0 flock "$top/build/deb.lock" make -s -C "$top" OPTIMIZED=0 deb-client >/dev/null || return 1
    client=$top/build/wherry-client_${version}_$(dpkg --print-architecture).deb
    dpkg-deb -x "$client" "$root/client" && [ "$("$root/client/usr/bin/wherry" version)" = "wherry $version" ] &&
        lacks 'systemd|/etc/' dpkg-deb -c "$client" && lacks 'crun|haproxy|buildah|^Depends:.*lib' dpkg-deb -f "$client" &&
        lacks NEEDED objdump -p "$root/client/usr/lib/wherry/"wherry{,-image}
}
test_case "the client package has the command, but needs no service, runtime or library" client_package
test_case "without a daemon, the client names 'machine add'" says "wherry machine add" "$root/client/usr/bin/wherry" -H "unix://$root/none" ls
manual() { # the page has a section for each command of the help
    local command
    gzip -dc "$root/x/usr/share/man/man1/wherry.1.gz" >"$root/wherry.1" || return 1
    for command in $("$WHERRY" help all | awk '/^Options:/ {exit} /^  / {print $1}' | uniq); do
        grep -qx "\.SS wherry ${command//-/\\\\-}" "$root/wherry.1" || { echo "none for $command"; return 1; }
    done
    grep -qx '\.SS wherry volume snapshot restore' "$root/wherry.1"
}
test_case "its manual page has every command" manual
complete_as() { # complete_as WORD...: what bash offers for the last one, by what the package has
    in_host 1 env PATH="$root/x/usr/bin:$PATH" WHERRY_HOST="unix://$LAB_RUN/1/wherry.sock" bash -c '. "$1"; shift
        COMP_WORDS=(wherry "$@"); COMP_CWORD=$#; _wherry; echo "${COMPREPLY[*]}"' _ \
        "$root/x/usr/share/bash-completion/completions/wherry" "$@"
}
test_case "a command is completed" [ "$(complete_as dep)" = deploy ]
test_case "an option" [ "$(complete_as deploy --pro)" = --profile ]
test_case "a command of a command's" [ "$(complete_as volume snap)" = snapshot ]
test_case "and of that" [ "$(complete_as volume snapshot re)" = restore ]
test_case "a service's name" [ "$(complete_as scale app.)" = app.web ]
test_case "a task's" [ "$(complete_as exec app.)" = app.web.1 ]
test_case "a stack's" [ "$(complete_as rm app | tr ' ' '\n' | sort | tr '\n' ' ')" = "app app.web " ]
test_case "a member's" [ "$(complete_as node drain n)" = n1 ]
test_case "a network's" [ "$(complete_as network inspect app)" = app_default ]
w 1 rm app >/dev/null

# --- another distribution ---------------------------------------------------------------------------
archive=wherry-$version-linux-$(dpkg --print-architecture)
away=$root/away # its root folder
test_archive() { XZ_OPT=-0 make -C "$top" -s OPTIMIZED=0 tarball >"$root/log" 2>&1 || { tail -5 "$root/log"; return 1; }; }
test_case "the archive is made" test_archive
inside_of() { # inside_of FILE: the libraries that its list names
    "$top/deploy/release/sbom.sh" "$version" "$1" &&
        jq -r '.components[].name' "$1.cdx.json"
}
cp "$top/build/$archive.tar.xz" "$root"
test_case "its libraries are listed" inside_of "$root/$archive.tar.xz"
listed() { jq -e "any(.components[]; $2)" "$1.cdx.json"; } # listed FILE CONDITION
test_case "with the version and license of OpenSSL" listed "$root/$archive.tar.xz" \
    ".version == \"$(dpkg-query -W -f '${source:Version}' libssl-dev)\" and .licenses[0].expression == \"Apache-2.0\""
test_case "with the libmnl that is linked, not the one that is installed" listed "$root/$archive.tar.xz" \
    '.purl == "pkg:deb/debian/libmnl@1.0.5-3?arch=source"'
test_case "with those of the web UI" listed "$root/$archive.tar.xz" '.purl | startswith("pkg:npm/%40xterm/xterm@")'
test_case "the package's list has no shared library" has_but_lacks '^musl$' openssl inside_of "$deb"
mkdir -p "$away"/{bin,etc,dev,proc,sys,run,tmp,old,opt,usr/bin,"$LAB_RUN","$LAB_DATA"}
cp "$(command -v busybox)" "$away/bin/"
for applet in $(busybox --list); do [ -e "$away/bin/$applet" ] || ln -s busybox "$away/bin/$applet"; done
tar -xJf "$top/build/$archive.tar.xz" -C "$away/opt"
echo "$PREFIX.1 first.example" >"$away/etc/hosts"
echo wherry:x:900: >"$away/etc/group"
printf 'hosts: mymachines resolve files dns\ngroup: files systemd\n' >"$away/etc/nsswitch.conf" # has libraries elsewhere
cat >"$root/inside" <<SH
set -e
mount --rbind "$away" "$away"
for dir in /dev /proc /sys "$LAB_RUN" "$LAB_DATA"; do mount --rbind "\$dir" "$away\$dir"; done
cd "$away"
pivot_root . old
cd /
/bin/umount -l /old
exec "\$@"
SH
# elsewhere COMMAND…: there; the command has the number of this process
elsewhere() { exec env PATH=/usr/local/bin:/bin:/usr/bin:/usr/sbin:/sbin unshare -m bash "$root/inside" "$@"; }
there() { (elsewhere "$@"); }
version_there() { [ "$(there "/opt/$archive/wherry" version)" = "wherry $version" ]; }
test_case "it runs where there are no libraries" version_there
test_case "its script installs it" there sh -c "umask 077 && /opt/$archive/install.sh"
test_case "for all users, whatever the umask" lacks . there find /usr/local/lib/wherry /usr/local/share/man ! -perm -o=r
test_case "zsh looks where that puts its completion" zsh_finds "$away"
# An OCI runtime is what it needs; this one brings libraries.
for file in $(command -v crun) $("$top/deploy/demo/ldd.sh" "$(command -v crun)" | grep -o '/[^ ]*'); do
    mkdir -p "$away/${file%/*}"
    cp -L "$file" "$away/$file"
done
{ declare -p root; declare -f elsewhere; echo 'elsewhere /usr/local/lib/wherry/wherry "$@"'; } >"$root/daemon"
sed -i '1i #!/bin/bash' "$root/daemon"
chmod +x "$root/daemon"
WHERRY=$root/daemon host_up 2
wait_for 10 "the daemon there" [ -S "$LAB_RUN/2/wherry.sock" ]
join() { there wherry -H "unix://$LAB_RUN/2/wherry.sock" join first.example --token "$(w 1 token -q)"; }
test_case "a member from there, which finds the first by its name" join
file=$(compose away <<'YAML'
name: away
services:
  web:
    image: "demo/busybox:1"
    command: [sleep, "100000"]
    stop_grace_period: 0s
    deploy: {placement: {constraints: ["node.hostname == n2"]}}
YAML
)
test_case "a container there" w 1 deploy -f "$file"
test_case "a command in it" [ "$(w 1 exec away.web.1 echo "hello from there")" = "hello from there" ]
alone() { # the daemon has mapped its own program and no library
    grep -q 'lib/wherry/wherry$' "/proc/$(daemon_pid 2)/maps" && exits 1 grep '\.so' "/proc/$(daemon_pid 2)/maps"
}
test_case "the daemon has loaded no library" alone
w 1 rm away >/dev/null
daemon_stop 2
test_case "what it made goes" there wherry uninstall --data "$LAB_DATA/2" --run "$LAB_RUN/2" --yes
test_case "and so does the installation" there "/opt/$archive/install.sh" uninstall
test_case "all of it" [ -z "$(find "$away/usr" "$away/etc" -name '*wherry*')" ]
rm -rf "$root"
finish
