/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/stored_projects.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_parts.h"
#include "node/security/trust/keys.h"
#include "store/level.h"

enum {
    STORED_PROJECT_LEVEL = 10,
};

void stored_projects_seal(struct daemon *d, const char *stack, const struct bytes *plain,
                          struct sealed_project *ret)
{
    const struct seal_key *key;
    struct seal_key own;
    struct err ignored;
    if (plain->len == 0 || store_level(d->store) < STORED_PROJECT_LEVEL ||
        keys_current(d->trust->keys, &key, &ignored) < 0)
        return;
    seal_key_new(0, &own);
    seal_close(&own, "project", stack, plain->data, plain->len, &ret->data);
    seal_close(key, "project key", stack, own.bytes, sizeof(own.bytes), &ret->key);
    seal_key_wipe(&own);
}

static bool open_key(const struct seal_key *key, const struct stack *stack, struct seal_key *ret)
{
    cleanup_secret struct buf opened = BUF_INIT;
    struct err ignored;
    if (stack->stored.key.data.len == 0 ||
        seal_open(key, "project key", stack->name, &stack->stored.key, &opened, &ignored) < 0 ||
        opened.len != sizeof(ret->bytes))
        return false;
    *ret = (struct seal_key){0};
    memcpy(ret->bytes, opened.data, sizeof(ret->bytes));
    return true;
}

int stored_projects_open(struct daemon *d, const struct stack *stack, struct buf *out,
                         struct err *err)
{
    const struct seal_key *key;
    struct seal_key own;
    if (stack->stored.key.data.len == 0)
        return err_set(err, ERR_NOTFOUND, "its files are not stored in the cluster");
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err->code;
    if (!open_key(key, stack, &own))
        return err_set(err, ERR_UNAVAILABLE,
                       "its files were encrypted with another cluster key, as after a restore");
    int rv = seal_open(&own, "project", stack->name, &stack->stored.data, out, err);
    seal_key_wipe(&own);
    return rv < 0 ? err_set(err, ERR_CORRUPT, "the stored files are damaged") : 0;
}

void stored_projects_reseal_keys(struct store *store, const struct seal_key *now,
                                 const struct seal_key *fresh, struct change_key_set *change)
{
    struct stack *stacks;
    size_t n;
    store_list(store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (size_t i = 0; i < n; i++) {
        struct project_key resealed = {.stack_id = stacks[i].id, .revision = stacks[i].revision};
        struct seal_key own;
        if (!open_key(now, &stacks[i], &own))
            continue;
        seal_close(fresh, "project key", stacks[i].name, own.bytes, sizeof(own.bytes),
                   &resealed.key);
        seal_key_wipe(&own);
        LIST_ADD(change->projects) = resealed;
    }
    record_free_list(&stack_type, stacks, n);
}
