/* SPDX-License-Identifier: Apache-2.0 */
#include "base/dockerfile/recipe.h"

#include "base/base.h"

void recipe_digest(const struct recipe *recipe, char out[DIGEST_HEX + 1])
{
    cleanup_buf struct buf bytes = BUF_INIT;
    unsigned char raw[DIGEST_BYTES];
    record_encode(&recipe_type, recipe, &bytes);
    digest_of(bytes.data, bytes.len, raw);
    hex_encode(raw, sizeof(raw), out);
}

void recipe_set(struct pair **pairs, size_t *n, const char *key, const char *value)
{
    struct pair pair = {.key = str_copy(key), .value = str_copy(str_or_empty(value))};
    size_t at = 0;
    while (at < *n && strcmp((*pairs)[at].key, key) < 0)
        at++;
    if (at < *n && strcmp((*pairs)[at].key, key) == 0) {
        record_release(&pair_type, &(*pairs)[at]);
    } else {
        *pairs = mem_resize(*pairs, ++*n, sizeof(pair));
        memmove(*pairs + at + 1, *pairs + at, (*n - 1 - at) * sizeof(pair));
    }
    (*pairs)[at] = pair;
}
