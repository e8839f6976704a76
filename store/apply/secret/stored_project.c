/* SPDX-License-Identifier: Apache-2.0 */
/* The encrypted project of a stack. A deploy can replace it, so losing it refuses no change. */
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
        return err_set(err, ERR_TOOBIG, "the stack's stored files are too large (limit %d KiB)",
                       STORED_PROJECT_MAX >> 10);
    record_release(&sealed_project_type, &stack->stored);
    record_copy(&sealed_project_type, given, &stack->stored);
    return 0;
}

static const struct sealed *new_key(const struct change_key_set *change, const struct stack *stack)
{
    for (size_t i = 0; i < change->projects_n; i++)
        if (change->projects[i].stack_id == stack->id &&
            change->projects[i].revision == stack->revision)
            return &change->projects[i].key;
    return NULL;
}

void stored_projects_reseal(struct apply *apply, const struct change_key_set *change)
{
    struct stack *stacks;
    size_t n;
    store_list(apply->store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (size_t i = 0; i < n; i++) {
        struct sealed_project *stored = &stacks[i].stored;
        if (stored->key.data.len == 0)
            continue;
        const struct sealed *key = new_key(change, &stacks[i]);
        record_release(&sealed_type, &stored->key);
        if (key)
            record_copy(&sealed_type, key, &stored->key);
        else
            record_release(&sealed_project_type, stored);
        apply_put(apply, TABLE_STACK, &stacks[i]);
    }
    record_free_list(&stack_type, stacks, n);
}
