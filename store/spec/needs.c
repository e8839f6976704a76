/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/needs.h"

#include "base/base.h"
#include "store/store.h"

void needs_add(struct needs *to, const struct spec *spec)
{
    for (size_t i = 0; i < spec->depends_on_n; i++)
        record_copy(&depends_spec_type, &spec->depends_on[i], &LIST_ADD(to->list));
}

/* Revisions of different deploys can form a cycle. */
static bool is_new_migration(const struct needs *needs, size_t at)
{
    bool is_new = needs->list[at].condition == DEPENDS_COMPLETED;
    for (size_t i = 0; i < at && is_new; i++)
        is_new = needs->list[i].condition != DEPENDS_COMPLETED ||
                 !str_equal(needs->list[i].service, needs->list[at].service);
    return is_new;
}

struct needs needs_of(const struct spec *spec, needs_find_cb find, const void *arg)
{
    struct needs needs = {0};
    needs_add(&needs, spec);
    for (size_t i = 0; i < needs.list_n; i++) {
        const size_t known = needs.list_n;
        if (is_new_migration(&needs, i))
            find(arg, needs.list[i].service, &needs);
        for (size_t k = known; k < needs.list_n; k++)
            needs.list[k].optional |= needs.list[i].optional;
    }
    return needs;
}

struct stored_stack {
    struct store *store;
    const char *name;
};

static void find_stored(const void *arg, const char *name, struct needs *to)
{
    const struct stored_stack *stack = arg;
    cleanup_of(service) struct service service = {0};
    if (store_find_service(stack->store, stack->name, name, &service) == 0)
        needs_add(to, &service.spec);
}

struct needs needs_read(struct store *store, const char *stack, const struct spec *spec)
{
    return needs_of(spec, find_stored, &(struct stored_stack){store, stack});
}
