#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# generate.sh API.PROTO FOLDER: write the C code of the CRI's messages to FOLDER.
#
#   api.proto              the definition, without what only Go's generator understands
#   api.pb-c.h, api.pb-c.c protobuf-c's code
#   api.descriptors.h      CRI_DESCRIPTOR_OF(pointer): the descriptor of a message, by its C type
set -e
out=$2
command -v protoc-c >/dev/null || { echo "protoc-c is not installed: run 'sudo make deps-cri'" >&2; exit 1; }
mkdir -p "$out"
# In GNU C, "linux" is a macro. Field names are not on the wire. Kubernetes 1.33 added the subpath of image volumes.
sed '/gogo/d; s/ \[debug_redact = true\]//; s/ linux = / linux_ = /
    /^message Mount {/,/^}/s/^}/    string image_sub_path = 10;\n}/' "$1" >"$out/api.proto"
protoc-c --proto_path="$out" --c_out="$out" "$out/api.proto"
{
    echo "#define CRI_DESCRIPTOR_OF(pointer) _Generic((pointer) \\"
    awk '/^struct +Runtime__/ { type = $2 }
        /PROTOBUF_C_MESSAGE_INIT/ {
            match($0, /&[a-z0-9_]+/)
            descriptor = substr($0, RSTART, RLENGTH)
            printf "    , %s *: %s, const %s *: %s \\\n", type, descriptor, type, descriptor
        }' "$out/api.pb-c.h"
    echo ')'
} >"$out/api.descriptors.h"
