/* SPDX-License-Identifier: Apache-2.0 */
#include "store/owner.h"

#include "base/base.h"
#include "store/store.h"

bool name_is_of_stack(const char *name, const char *stack)
{
    return str_starts(name, stack) && name[strlen(stack)] == '_';
}

static struct owner owned_by(const char *stack)
{
    struct owner owner = {.kind = *str_or_empty(stack) ? OWNER_STACK : OWNER_CLUSTER};
    str_fill(owner.stack, sizeof(owner.stack), str_or_empty(stack));
    return owner;
}

/* Names of stacks may have underscores, but no dots. */
static struct owner guess_from(const char *name)
{
    const size_t len = strcspn(name, "_"), dot = strcspn(name, ".");
    if (len >= dot || len == 0 || memchr(name + len + 1, '_', dot - len - 1))
        return (struct owner){.kind = OWNER_UNCLEAR};
    cleanup_free char *stack = str_printf("%.*s", (int)len, name);
    return owned_by(stack);
}

bool name_is_unambiguous(const char *name)
{
    return guess_from(name).kind == OWNER_STACK;
}

static struct owner owner_of_row(struct store *store, int64_t stack_id, const char *former,
                                 const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    if (stack_id == 0 || store_get(store, TABLE_STACK, stack_id, &stack) == 0)
        return owned_by(stack.name);
    return *str_or_empty(former) ? owned_by(former) : guess_from(name);
}

struct owner owner_of_volume(struct store *store, const struct volume *volume)
{
    return owner_of_row(store, volume->stack_id, volume->former_stack, volume->name);
}

struct owner owner_of(struct store *store, enum owned_kind kind, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(network) struct network network = {0};
    cleanup_of(content) struct content content = {0};
    switch (kind) {
    case OWNED_VOLUME:
        if (store_find(store, TABLE_VOLUME, name, &volume) == 0)
            return owner_of_volume(store, &volume);
        break;
    case OWNED_NETWORK:
        if (store_find(store, TABLE_NETWORK, name, &network) == 0)
            return owner_of_row(store, network.stack_id, network.former_stack, name);
        break;
    case OWNED_CONFIG:
    case OWNED_SECRET:
        if (store_newest_content(store, kind == OWNED_SECRET ? CONTENT_SECRET : CONTENT_CONFIG,
                                 name, &content) == 0)
            return owned_by(content.stack);
        break;
    }
    return (struct owner){.kind = OWNER_NONE};
}

bool volume_may_be_of_stack(struct store *store, const struct volume *volume, const char *stack)
{
    const struct owner owner = owner_of_volume(store, volume);
    return owner.kind == OWNER_UNCLEAR ? name_is_of_stack(volume->name, stack)
                                       : owner.kind == OWNER_STACK && str_equal(owner.stack, stack);
}
