/* SPDX-License-Identifier: Apache-2.0 */
/*
 * model_internal - limits and helpers that the store shares with the code that validates specs.
 * Clients run those checks too, and have no database.
 */
#ifndef WHERRY_STORE_MODEL_INTERNAL_H
#define WHERRY_STORE_MODEL_INTERNAL_H

#include <stdint.h>

#define CPU_MILLI_MAX    INT64_C(1000000000)
#define MEMORY_BYTES_MAX (INT64_C(1) << 50)
#define DURATION_MS_MAX  (INT64_C(366) * 24 * 3600 * 1000)

/* Return @first, @between and @second joined as a new string. NULL counts as "". This is several
 * times faster than str_printf(). */
char *joined(const char *first, char between, const char *second);

#endif
