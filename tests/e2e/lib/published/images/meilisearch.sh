# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
files=$(published meilisearch/meilisearch@5cb2f2e94)
conda_program meilisearch=1.5 /usr/bin/meilisearch
settings_of "$files/Dockerfile"
