#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# toolchain.sh PREFIX [gcc] [node] [cmake]: install the build tools that Debian lacks, from conda-forge; all by default.
# They go to PREFIX/lib/wherry-toolchain, and are linked from PREFIX/bin. The links are relative, so PREFIX can be in another
# root. GCC's version is exact, because it decides the bytes of a release.
set -euo pipefail
fail() { echo "toolchain.sh: $*" >&2; exit 1; }
[ $# -gt 0 ] || fail "usage: toolchain.sh PREFIX [gcc] [node] [cmake]"
command -v micromamba >/dev/null || fail "micromamba is missing: install it, or get GCC 16 in another way"
prefix=$(realpath -m "$1")
shift
[ $# -gt 0 ] || set -- gcc node cmake

machine=$(uname -m)
declare -A PACKAGE=([gcc]=gcc_impl_linux-${machine/x86_/}=16.2.0 [node]=nodejs=26 [cmake]=cmake=4.4)
declare -A PROGRAMS=([gcc]='gcc cc gcov' [node]='node npm' [cmake]=cmake)

# conda-forge's GCC builds for conda's own libraries. This one builds for those of the system.
adapt_gcc() { # adapt_gcc DIRECTORY
    local triplet=$machine-conda-linux-gnu
    rm -r "$1/$triplet/sysroot" "$1"/lib/gcc/"$triplet"/*/specs
    printf '*multilib:\n.:../lib:%s-linux-gnu ;\n\n' "$machine" >"$1/debian.specs"
    install /dev/stdin "$1/bin/gcc" <<END
#!/bin/sh
bin=\$(dirname "\$(readlink -f "\$0")")
exec "\$bin/$triplet-gcc" --sysroot=/ -specs="\$bin/../debian.specs" "\$@"
END
    ln -s gcc "$1/bin/cc"
    ln -s "$triplet-gcov" "$1/bin/gcov"
}

mkdir -p "$prefix/bin"
for tool; do
    [ "${PACKAGE[$tool]:-}" ] || fail "unknown tool '$tool': expected gcc, node or cmake"
    # Each has a directory of its own, or GCC would link with the libraries of the others.
    relative=lib/wherry-toolchain/$tool
    directory=$prefix/$relative
    for program in ${PROGRAMS[$tool]}; do
        link=$prefix/bin/$program
        [ ! -e "$link" ] || [ "$(readlink "$link")" = "../$relative/bin/$program" ] || fail "$link exists already: choose another PREFIX, or leave out $tool"
    done
    if [ "$(cat "$directory/version" 2>/dev/null)" != "${PACKAGE[$tool]}" ]; then
        rm -rf "$directory"
        micromamba create -q -y -p "$directory" -c conda-forge "${PACKAGE[$tool]}"
        [ "$tool" != gcc ] || adapt_gcc "$directory"
        echo "${PACKAGE[$tool]}" >"$directory/version"
    fi
    for program in ${PROGRAMS[$tool]}; do ln -sf "../$relative/bin/$program" "$prefix/bin/"; done
done
