/* SPDX-License-Identifier: Apache-2.0 */
/* Linked into every unit test and simulation, so that each change of the state is checked. */
#include "store/apply/state_check.h"

__attribute__((constructor)) static void enable_state_check(void)
{
    state_check_enable(true);
}
