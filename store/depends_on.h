/* SPDX-License-Identifier: Apache-2.0 */
/*
 * depends_on - which services of its stack a service needs. Pure.
 */
#ifndef WHERRY_STORE_DEPENDS_ON_H
#define WHERRY_STORE_DEPENDS_ON_H

#include "base/mem.h"
#include "store/spec.h"

/* Return true if the depends_on of @spec has the service with the short name @name. */
static inline bool spec_depends_on(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->depends_on_n; i++)
        if (str_equal(spec->depends_on[i].service, name))
            return true;
    return false;
}

#endif
