#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# wherry-cri's volumes of the type "image".
exec "$(dirname "$0")/../lib/cri/run.sh" image_volumes "$@"
