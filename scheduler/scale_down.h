/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scale_down - scaling down removes the highest slots, but not the last tasks that serve while
 * those that remain are still starting.
 */
#ifndef WHERRY_SCHEDULER_SCALE_DOWN_H
#define WHERRY_SCHEDULER_SCALE_DOWN_H

#include "scheduler/slots.h"

enum {
    SCALE_DOWN_WAIT_MS = 120000, /* at most: the others may never serve */
};

/* Return true if the surplus @task must keep running for now. Then the planner is woken when that
 * ends at the latest. */
bool scale_down_holds(const struct slots *slots, const struct task *task);

#endif
