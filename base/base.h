/* SPDX-License-Identifier: Apache-2.0 */
/*
 * base - what nearly every source file uses: memory and strings, growing buffers, errors, scoped
 * release, and the C library's headers that go with them.
 *
 * For .c files. A header includes or declares just what it needs.
 */
#ifndef WHERRY_BASE_BASE_H
#define WHERRY_BASE_BASE_H

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/err.h"
#include "base/list.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#endif
