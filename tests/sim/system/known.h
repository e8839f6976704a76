/* SPDX-License-Identifier: Apache-2.0 */
/*
 * known - the violations that today's code has. Any other fails the test suite.
 *
 * An entry covers the findings of its kind that have at least its circumstances. To see one as
 * commands, run "system_test --seed SEED KIND". Delete an entry when its fault is fixed.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_KNOWN_H
#define WHERRY_TESTS_SIM_SYSTEM_KNOWN_H

#include "story.h"

static const struct known_violation {
    const char *kind;
    unsigned circumstances;
    uint64_t seed;
} known_violations[] = {
    {0},
};

#endif
