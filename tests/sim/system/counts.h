/* SPDX-License-Identifier: Apache-2.0 */
/* counts - how much the random runs have judged and achieved, and the floors for that. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_COUNTS_H
#define WHERRY_TESTS_SIM_SYSTEM_COUNTS_H

#include "guarantees.h"

enum {
    FLOOR_SEEDS = 40, /* the floors apply to so many runs or more */
};

/* Add @more to @sum. */
void counts_add(struct counts *sum, const struct counts *more);

/* Print the counts that are below their floors, or with @all every one. Returns true if none is
 * below. */
bool counts_report(const struct counts *counts, bool all);

#endif
