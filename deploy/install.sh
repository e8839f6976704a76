#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Puts Wherry in place, or takes it away again, from an archive of "make tarball" or from the source:
#
#   ./install.sh                programs, unit for systemd, completion, manual page, documents
#   ./install.sh client         the same without the daemon's files: nothing outside PREFIX
#   ./install.sh uninstall
#
# PREFIX=/usr/local, DESTDIR= and UNITDIR= are as usual; PROGRAMS is where the programs are, RUN what runs them.
set -e
umask 022
here=$(cd "$(dirname "$0")" && pwd)
[ -e "$here/deploy" ] || here=$(dirname "$here") # in the source it is in deploy/
PREFIX=${PREFIX:-/usr/local} PROGRAMS=${PROGRAMS:-$here}
[ "$UNITDIR" ] || case $PREFIX in
/usr) UNITDIR=/usr/lib/systemd/system ;;
*) UNITDIR=/etc/systemd/system ;;
esac
# Where zsh looks: of Debian's packages in a folder of their own, else in this one.
zsh=$DESTDIR$PREFIX/share/zsh/site-functions
[ "$PREFIX" != /usr ] || [ ! -e /etc/debian_version ] || zsh=$DESTDIR/usr/share/zsh/vendor-completions
lib=$DESTDIR$PREFIX/lib/wherry
share=$DESTDIR$PREFIX/share
unit=$DESTDIR$UNITDIR/wherry.service
sysusers=$DESTDIR$PREFIX/lib/sysusers.d/wherry.conf
settings=$DESTDIR/etc/default/wherry
networkd=$DESTDIR${UNITDIR%/system}/network/10-wherry.network

# This machine runs systemd, and it is this machine's files that change.
live() { [ ! "$DESTDIR" ] && [ -d /run/systemd/system ]; }

selinux() { [ ! "$DESTDIR" ] && selinuxenabled 2>/dev/null; }

# The policy takes /usr/local/lib for /usr/lib, and refuses rules for the former.
selinux_rule="$(echo "$lib" | sed 's,^/usr/local/lib/,/usr/lib/,')(/.*)?"

# Below lib, the binaries would count as libraries, and the daemon would stay in systemd's confined domain.
# New files inherit the directory's label. The rule keeps it when the file system is relabeled.
label() {
    chcon -R system_u:object_r:bin_t:s0 "$lib" &&
        { semanage fcontext -a -t bin_t "$selinux_rule" || semanage fcontext -m -t bin_t "$selinux_rule"; } 2>/dev/null ||
        echo "install.sh: to keep the SELinux label, run: semanage fcontext -a -t bin_t '$selinux_rule' && restorecon -R $lib" >&2
}

put() { # put MODE FOLDER FILE…: as other files, not over them: a program may be running
    mode=$1 folder=$2
    shift 2
    mkdir -p "$folder"
    for file in "$@"; do
        cp "$file" "$folder/.new"
        chmod "$mode" "$folder/.new"
        mv -f "$folder/.new" "$folder/${file##*/}"
    done
}

write() { # write FILE: its text is on stdin
    mkdir -p "${1%/*}"
    cat >"$1"
}

documents() {
    put 644 "$share/doc/wherry" README.md ADOPTERS.md LICENSE
    for file in build/page/licenses.txt licenses/web-page; do
        [ ! -e $file ] || write "$share/doc/wherry/licenses-web-page" <$file
    done
    rm -rf "$share/doc/wherry/docs" # an earlier release has pages that this one has not
    for topic in docs/*/; do
        put 644 "$share/doc/wherry/${topic%/}" "$topic"*
    done
    write "$share/wherry/grafana.json" <deploy/grafana/wherry.json
}

client() {
    cd "$here"
    mkdir -p "$lib" 2>/dev/null && [ -w "$lib" ] || { echo "install.sh: cannot write to $lib: run this with sudo, or set PREFIX" >&2; exit 1; }
    put 755 "$lib" "$PROGRAMS/wherry" "$PROGRAMS/wherry-shim" "$PROGRAMS/wherry-image"
    mkdir -p "$DESTDIR$PREFIX/bin"
    ln -sf ../lib/wherry/wherry "$DESTDIR$PREFIX/bin/wherry"
    if [ -e "$PROGRAMS/wherry-vm" ]; then
        put 755 "$lib" "$PROGRAMS/wherry-vm"
        ln -sf ../lib/wherry/wherry-vm "$DESTDIR$PREFIX/bin/wherry-vm"
    fi
    # shellcheck disable=SC2086 # RUN has words
    {
        $RUN "$PROGRAMS/wherry" completion bash | write "$share/bash-completion/completions/wherry"
        $RUN "$PROGRAMS/wherry" completion zsh | write "$zsh/_wherry"
        $RUN "$PROGRAMS/wherry" completion fish | write "$share/fish/vendor_completions.d/wherry.fish"
        $RUN "$PROGRAMS/wherry" manual | gzip -9n | write "$share/man/man1/wherry.1.gz"
    }
    [ ! -d docs ] || documents # "wherry machine add" may bring the programs alone
}

install() {
    client
    ! selinux || label
    sed "s,/usr/lib/wherry,$PREFIX/lib/wherry,; s,/usr/share/doc,$PREFIX/share/doc," deploy/systemd/wherry.service |
        write "$unit"
    write "$sysusers" <deploy/systemd/sysusers.conf
    write "$networkd" <deploy/systemd/wherry.network
    [ -e "$settings" ] || write "$settings" <deploy/systemd/default
    live || return 0
    systemd-sysusers "$sysusers"
    systemctl daemon-reload
    if systemctl --quiet is-active wherry; then
        echo "Next: run 'systemctl restart wherry'. Containers keep running during the restart."
    else
        echo "Next: run 'systemctl enable --now wherry', then 'wherry cluster init' or 'wherry node join'."
    fi
}

uninstall() {
    if live && systemctl --quiet is-active wherry; then
        echo "install.sh: the daemon is still running: first run 'wherry node leave', 'systemctl disable --now wherry' and 'wherry machine uninstall'" >&2
        exit 1
    fi
    rm -rf "$lib" "$unit" "$sysusers" "$networkd" "$settings" "$DESTDIR$PREFIX/bin/wherry" "$share/doc/wherry" "$share/wherry" \
        "$share/bash-completion/completions/wherry" "$zsh/_wherry" "$share/zsh/vendor-completions/_wherry" \
        "$share/fish/vendor_completions.d/wherry.fish" "$share/man/man1/wherry.1.gz" "$DESTDIR$PREFIX/bin/wherry-vm"
    ! selinux || semanage fcontext -d "$selinux_rule" 2>/dev/null || true
    ! live || systemctl daemon-reload
}

case ${1-install} in
install | client | uninstall) "${1-install}" ;;
*)
    cat >&2 <<'TEXT'
Usage: install.sh [install | client | uninstall]

  install     install the binaries, systemd unit, completions, man page and docs (default)
  client      the same without the daemon's files; writes nothing outside PREFIX
  uninstall   remove the installed files

Environment: PREFIX (default /usr/local), DESTDIR, UNITDIR, PROGRAMS (the directory
with the binaries), RUN (a command to run them with, such as an emulator).
TEXT
    exit 2
    ;;
esac
