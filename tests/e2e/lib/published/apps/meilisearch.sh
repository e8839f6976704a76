# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# Meilisearch, whose database is a set of memory-mapped files. Coolify declares the volumes of its templates itself.

prepare() {
    cp "$(published coollabsio/coolify@379abb2526 templates/compose/meilisearch.yaml)" compose.yaml &&
        echo SERVICE_PASSWORD_MEILISEARCH=a-long-enough-secret >.env && echo "volumes: {meilisearch-data: {}}" >compose.override.yaml
}

notes() { inside meilisearch curl -sS --fail-with-body --oauth2-bearer a-long-enough-secret "localhost:7700/indexes/notes/$1" "${@:2}"; }
write() { notes documents --json "[{\"id\": $1, \"title\": \"text $1\"}]"; }
has() { prints "text $1" notes "search?q=$1"; }
