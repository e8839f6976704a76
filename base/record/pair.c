/* SPDX-License-Identifier: Apache-2.0 */
#include "base/record/pair.h"

#include "base/mem.h"

const char *pair_get(const struct pair *pairs, size_t n, const char *key)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(pairs[i].key, key))
            return str_or_empty(pairs[i].value);
    return NULL;
}
