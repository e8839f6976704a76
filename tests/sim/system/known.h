/* SPDX-License-Identifier: Apache-2.0 */
/*
 * known - the violations that today's code has. Any other fails the test suite.
 *
 * Give each a staged run that shows it, and delete the entry when the fault is fixed.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_KNOWN_H
#define WHERRY_TESTS_SIM_SYSTEM_KNOWN_H

static const struct known_violation {
    const char *kind;
    const char *sentence; /* the start of its sentence in docs/reference/guarantees.md */
} known_violations[] = {
    {0},
};

#endif
