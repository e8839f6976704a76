/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the ordered list of all gates, the checks that can delay or stop a task (gate.h). */
#include "node/task/gates/gate.h"

#include <stddef.h>

#define ADDRESS_OF_GATE(name) &(name),

const struct gate *const *gates_list(void)
{
    static const struct gate *const gates[] = {GATES(ADDRESS_OF_GATE) NULL};
    return gates;
}
