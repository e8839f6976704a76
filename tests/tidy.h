/* SPDX-License-Identifier: Apache-2.0 */
/* Read before each file that clang-tidy looks at (tests/tidy.sh): the analyzer sees one file at a
 * time. */
#include "base/err.h"

/* They return the code, which is negative. */
#define err_set(err, code, ...)        ((err_set)(err, code, __VA_ARGS__), (code))
#define err_set_reason(err, code, ...) ((err_set_reason)(err, code, __VA_ARGS__), (code))
