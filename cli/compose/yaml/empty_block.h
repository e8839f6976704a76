/* SPDX-License-Identifier: Apache-2.0 */
/*
 * empty_block - work around a bug in libfyaml 0.7. Pure functions.
 *
 * If a block scalar ("key: |") is empty, the library mistakes the following keys for the scalar's
 * content. Helm charts write such scalars for each list that has no items.
 */
#ifndef WHERRY_CLI_COMPOSE_YAML_EMPTY_BLOCK_H
#define WHERRY_CLI_COMPOSE_YAML_EMPTY_BLOCK_H

#include <stddef.h>

struct buf;

/* Check whether a block scalar is really empty, although the library reports its content at offsets
 * @start to @end of the NUL-terminated @text. Returns the offset of the scalar's '|' or '>' if it
 * is empty, and 0 otherwise. */
size_t empty_block_find(const char *text, size_t start, size_t end);

/* Replace the '|' or '>' at offset @at of @text, and the rest of that line, with a quoted empty
 * string (""). All lines keep their numbers. */
void empty_block_fix(struct buf *text, size_t at);

#endif
