/* SPDX-License-Identifier: Apache-2.0 */
/*
 * base - include the headers that nearly every source file needs: memory and strings, growing
 * buffers, errors, cleanup at the end of a scope, and the related C library headers.
 *
 * Include this only from .c files. A header includes or declares just what it needs.
 */
#ifndef WHERRY_BASE_BASE_H
#define WHERRY_BASE_BASE_H

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/err.h"
#include "base/list.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#endif
