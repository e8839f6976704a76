/* SPDX-License-Identifier: Apache-2.0 */
/*
 * empty_block_workaround - work around a fault of libfyaml 0.7. Pure.
 *
 * If a block scalar ("key: |") is empty, the library takes the keys after it for its content.
 * Helm charts write such scalars for each list that has no items.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_EMPTY_BLOCK_WORKAROUND_H
#define WHERRY_CLI_COMPOSE_YAML_EMPTY_BLOCK_WORKAROUND_H

#include <stddef.h>

struct buf;

/* The library says that a block scalar's content is at offsets @start to @end of @text, which is
 * NUL-terminated. If the scalar is really empty, returns the offset of its '|' or '>', else 0. */
size_t empty_block_find(const char *text, size_t start, size_t end);

/* Replace the header at offset @at of @text with "". All lines keep their numbers. */
void empty_block_fix(struct buf *text, size_t at);

#endif
