/* SPDX-License-Identifier: Apache-2.0 */
/* The product's main(), under another name. */
#include "world.h"

#define main wherry_main
#include "cli/main.c" /* NOLINT(bugprone-suspicious-include) */
