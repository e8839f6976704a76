/* SPDX-License-Identifier: Apache-2.0 */
/* plural - counts in messages: "1 task", "2 tasks". */
#ifndef WHERRY_BASE_TEXT_PLURAL_H
#define WHERRY_BASE_TEXT_PLURAL_H

#include <stdint.h>

/* Return the suffix of a regular noun that follows @count: "" or "s". */
static inline const char *plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

#endif
