#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# libraries.sh SOURCES arm64|amd64 DIRECTORY COMPILER...: build the client's libraries for macOS, into DIRECTORY/lib and
# DIRECTORY/include. SOURCES is what sources.sh has unpacked, and COMPILER is "zig cc" with its target.
set -euo pipefail
sources=$(realpath "$1") arch=$2 out=$(realpath -m "$3") zig=$4
shift 3
dpkg --compare-versions "$(cmake --version | awk 'NR == 1 {print $3}')" ge 4.4 ||
    { echo "the client for macOS requires CMake 4.4 or newer" >&2; exit 1; }
work=$out.new
rm -rf "$out" "$work"
mkdir -p "$work"/{lib,include,tools,objects}
jobs=$(nproc)

# The libraries' build systems want each tool to be one word.
tool() { printf '#!/bin/sh\nexec %s "$@"\n' "${*:2}" | install /dev/stdin "$work/tools/$1"; }
tool cc "$@" -O2 -g0 -w "-ffile-prefix-map=$sources=." "-I$work/include"
tool ar "$zig" ar
tool ranlib "$zig" ranlib
export CC=$work/tools/cc AR=$work/tools/ar RANLIB=$work/tools/ranlib
unset CFLAGS LDFLAGS MAKEFLAGS

plain() { # plain NAME 'OPTION...' FILE...: a library that needs no configuring
    mkdir "$work/objects/$1"
    # shellcheck disable=SC2086
    (cd "$work/objects/$1" && printf '%s\0' "${@:3}" | xargs -0 -n1 -P "$jobs" "$CC" $2 -c && "$AR" rcs "$work/lib/lib$1.a" ./*.o)
}

# Some of the libraries ask for policies that CMake 4 no longer has.
export CMAKE_POLICY_VERSION_MINIMUM=3.10
with_cmake() { # with_cmake NAME OPTION...
    cmake -S "$sources/$1" -B "$work/objects/$1" -DCMAKE_SYSTEM_NAME=Darwin -DCMAKE_INSTALL_NAME_TOOL=true -DCMAKE_AR="$AR" \
        -DCMAKE_RANLIB="$RANLIB" -DCMAKE_INSTALL_PREFIX="$work" -DCMAKE_INSTALL_LIBDIR=lib -DBUILD_SHARED_LIBS=OFF \
        -DCMAKE_FIND_ROOT_PATH="$work" -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,INCLUDE,PACKAGE}=ONLY "${@:2}"
    cmake --build "$work/objects/$1" -j "$jobs" --target install
}

cp -r "$sources"/libfyaml/include/libfyaml.h "$sources"/mbedtls/include/{mbedtls,psa} "$work/include/"
plain fyaml "-D_GNU_SOURCE -DVERSION=\"\" -I$sources/libfyaml/src/xxhash" "$sources"/libfyaml/src/{lib,xxhash}/*.c
# nng calls it from several threads.
sed -i -E 's,^//(#define MBEDTLS_THREADING_(C|PTHREAD))$,\1,' "$work/include/mbedtls/mbedtls_config.h"
plain mbedtls "" "$sources"/mbedtls/library/*.c
with_cmake nng -DNNG_ENABLE_TLS=ON -DNNG_{TESTS,TOOLS,ENABLE_HTTP,ENABLE_NNGCAT}=OFF -D_MBEDTLS_INCLUDE_DIR="$work/include" \
    -D_MBED{TLS,X509,CRYPTO}_LIBRARY="$work/lib/libmbedtls.a"
with_cmake jansson -DJANSSON_{BUILD_DOCS,EXAMPLES}=OFF -DJANSSON_WITHOUT_TESTS=ON
with_cmake msgpack-c -DMSGPACK_{BUILD_TESTS,BUILD_EXAMPLES,ENABLE_SHARED}=OFF

# zig lacks the header of CommonCrypto, so OpenSSL takes random numbers from the kernel. macOS has its authorities in /etc/ssl.
mkdir "$work/objects/openssl"
cd "$work/objects/openssl"
"$sources/openssl/Configure" "darwin64-${arch/amd64/x86_64}-cc" --prefix=/usr --openssldir=/etc/ssl -DOPENSSL_NO_APPLE_CRYPTO_RANDOM \
    no-{shared,tests,dso,engine,module,legacy,async,autoload-config,ui-console,comp,cms,cmp,ct,ts,srp,srtp,dtls,ocsp,quic} \
    no-{aria,bf,blake2,camellia,cast,des,dsa,ec2m,idea,md4,mdc2,ocb,rc2,rc4,rmd160,seed,siv,sm2,sm3,sm4,whirlpool}
make -s -j "$jobs" CC=cc PATH="$work/tools:$PATH" build_libs
cp libcrypto.a libssl.a "$work/lib/"
mkdir "$work/include/openssl"
cp "$sources"/openssl/include/openssl/*.h include/openssl/*.h "$work/include/openssl/"

cd /
rm -rf "$work"/{tools,objects}
mv "$work" "$out"
