#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# ldd.sh FILE...: ldd for files that go into an image. It prefers Debian's libraries to those in a directory that
# ld.so.conf adds, such as that of a newer GCC, because the linker in the image would not look there.
multiarch=$(uname -m)-linux-gnu
LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}/lib/$multiarch:/usr/lib/$multiarch exec ldd "$@"
