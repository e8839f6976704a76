/* SPDX-License-Identifier: Apache-2.0 */
/* Stores an encrypted copy of the project files that a stack was last deployed from. A deploy can
 * replace the copy, so no change is refused if it is lost. */
#include "store/apply/apply.h"

#include "base/base.h"

enum {
    SEAL_OVERHEAD_MAX = 64,
    SEALED_KEY_MAX = 128,
};

int stored_project_set(struct stack *stack, const struct sealed_project *given, struct err *err)
{
    if (given->data.data.len > STORED_PROJECT_MAX + SEAL_OVERHEAD_MAX ||
        given->key.data.len > SEALED_KEY_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "the stack's project files are too large to store in the cluster (limit %d KiB)",
            STORED_PROJECT_MAX >> 10);
    record_release(&sealed_project_type, &stack->stored);
    record_copy(&sealed_project_type, given, &stack->stored);
    return 0;
}
