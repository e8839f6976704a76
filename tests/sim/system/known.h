/* SPDX-License-Identifier: Apache-2.0 */
/*
 * known - the violations that today's code has. Any other fails the test suite.
 *
 * Each has a run in staged/known.c that shows it. Delete both when the fault is fixed.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_KNOWN_H
#define WHERRY_TESTS_SIM_SYSTEM_KNOWN_H

static const struct known_violation {
    const char *kind;
    const char *sentence; /* the start of its sentence in docs/reference/guarantees.md */
} known_violations[] = {
    {"rollback-stops-halfway", "The rollback of a stack is one change for each service"},
    {"two-writers-after-rollback", "A rollback can give a service a volume"},
    {"rollback-skips-late-rollback", "If a rollback cannot start its tasks at first"},
    {"hides-loss-of-first-task", "If a node is lost just when a replica starts"},
    {0},
};

#endif
