/* SPDX-License-Identifier: Apache-2.0 */
/* obstacle - what keeps a test from using namespaces, mounts and root's other privileges. */
#ifndef WHERRY_TESTS_UNIT_OBSTACLE_H
#define WHERRY_TESTS_UNIT_OBSTACLE_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns whether there is an obstacle, and if so prints the line that reports a skip. The runner
 * passes on what tests/obstacle.sh has found. */
static inline bool obstacle_reported(void)
{
    const char *obstacle = geteuid() != 0 ? "it requires root" : getenv("WHERRY_TEST_OBSTACLE");
    if (!obstacle || !*obstacle)
        return false;
    printf("skip %s: %s\n", program_invocation_short_name, obstacle);
    return true;
}

#endif
