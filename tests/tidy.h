/* SPDX-License-Identifier: Apache-2.0 */
/* Read before each file that clang-tidy looks at (tests/tidy.sh): the analyzer sees one file at a
 * time. */
#include "base/err.h"

/* They return the code, which is negative. */
#define err_set(err, code, ...)        ((err_set)(err, code, __VA_ARGS__), (code))
#define err_set_reason(err, code, ...) ((err_set_reason)(err, code, __VA_ARGS__), (code))

/* The analyzer does not know the built-in function behind C23's va_start(). */
#include <stdarg.h>
#undef va_start
#define va_start(list, ...) __builtin_va_start(list, 0)
