/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/task_storage.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/storage_use.h"
#include "store/storage/storage.h"

struct stored_mount *task_storage_add(struct task_storage *storage, char *key)
{
    struct stored_mount *mount = &LIST_ADD(storage->mounts);
    *mount = (struct stored_mount){.use.temporary = storage_key_is_temporary(key)};
    mount->use.key = key;
    return mount;
}

void task_storage_read(struct daemon *d, const struct spec *spec, bool has_run, bool waits,
                       struct task_storage *ret)
{
    *ret = (struct task_storage){0};
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct mount_spec *m = &spec->mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (m->kind == MOUNT_VOLUME)
            store_find(d->store, TABLE_VOLUME, str_or_empty(m->source), &volume);
        char *key = storage_key(m, volume.id ? &volume : NULL);
        if (!key)
            continue;
        struct stored_mount *mount = task_storage_add(ret, key);
        mount->subpath = str_copy(str_or_empty(m->subpath));
        mount->target = str_copy(m->step == 0 ? str_or_empty(m->target) : "");
        mount->check_only = m->kind == MOUNT_BIND && spec->solo.remove_ms > 0;
        mount->use = storage_use_of(d, key);
        mount->use.existed = has_run && !mount->check_only;
        mount->use.settle = waits;
    }
}

void task_storage_release(struct task_storage *storage)
{
    for (size_t i = 0; i < storage->mounts_n; i++) {
        free(storage->mounts[i].use.key);
        free(storage->mounts[i].subpath);
        free(storage->mounts[i].target);
    }
    free(storage->mounts);
    *storage = (struct task_storage){0};
}

int task_storage_check(const struct runtime *rt, const struct task_storage *storage,
                       struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < storage->mounts_n && rv == 0; i++)
        rv = storage_identity_check(rt, &storage->mounts[i].use, err);
    return rv;
}

void task_storage_note(const struct runtime *rt, const struct task_storage *storage)
{
    for (size_t i = 0; i < storage->mounts_n; i++)
        if (!storage->mounts[i].check_only)
            storage_identity_note(rt, &storage->mounts[i].use);
}
