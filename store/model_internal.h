/* SPDX-License-Identifier: Apache-2.0 */
/*
 * model_internal - what the store shares with its checks of specs. Clients run those checks too,
 * and have no database.
 */
#ifndef WHERRY_STORE_MODEL_INTERNAL_H
#define WHERRY_STORE_MODEL_INTERNAL_H

#include <stdint.h>

#define CPU_MILLI_MAX    INT64_C(1000000000)
#define MEMORY_BYTES_MAX (INT64_C(1) << 50)
#define DURATION_MS_MAX  (INT64_C(366) * 24 * 3600 * 1000)

/* Return the three as a new string, several times faster than by str_printf(). NULL is "". */
char *joined(const char *first, char between, const char *second);

#endif
