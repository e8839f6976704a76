/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite_gaps.h"

#include "base/base.h"
#include "base/list.h"
#include "store/host_path.h"
#include "store/offsite_items.h"
#include "store/offsite_paths.h"
#include "store/storage.h"
#include "store/store.h"

struct search {
    struct store *store;
    const char *stack;
    struct offsite_gap *gaps;
    size_t gaps_n;
};

static char *describe(struct store *store, const struct mount_spec *mount)
{
    cleanup_of(volume) struct volume volume = {0};
    if (mount->kind == MOUNT_VOLUME)
        store_find(store, TABLE_VOLUME, str_or_empty(mount->source), &volume);
    enum storage_class class = storage_of_mount(mount, volume.id ? &volume : NULL);
    if (class == STORAGE_REMOTE)
        return str_printf("network volume %s", volume.name);
    cleanup_free char *path = class == STORAGE_HOST ? storage_key_of_path(mount->source) : NULL;
    return path && host_path_kind(path) == PATH_KIND_DATA ? str_printf("host path %s", path) : NULL;
}

static struct offsite_gap *find_or_add_gap(struct search *s, const struct service *service,
                                           const char *what)
{
    for (size_t i = 0; i < s->gaps_n; i++)
        if (str_equal(s->gaps[i].what, what) && str_equal(s->gaps[i].stack, service->stack))
            return &s->gaps[i];
    LIST_ADD(s->gaps) =
        (struct offsite_gap){.service = str_printf("%s.%s", service->stack, service->name),
                             .what = str_copy(what),
                             .stack = str_copy(service->stack)};
    return &s->gaps[s->gaps_n - 1];
}

static void on_service(void *arg, const void *row)
{
    struct search *s = arg;
    const struct service *service = row;
    if (service->removed || (s->stack && !str_equal(service->stack, s->stack)))
        return;
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        cleanup_free char *what = describe(s->store, &service->spec.mounts[i]);
        cleanup_free char *saved =
            offsite_path_of_mount(s->store, &service->spec, &service->spec.mounts[i]);
        if (what && !saved)
            find_or_add_gap(s, service, what)->is_written |=
                !service->spec.mounts[i].read_only &&
                !str_equal(service->spec.backup.schedule, OFFSITE_OFF);
    }
}

void offsite_gaps_list(struct store *store, const char *stack, struct offsite_gap **ret,
                       size_t *ret_n)
{
    struct search s = {.store = store, .stack = stack};
    store_each(store, TABLE_SERVICE, on_service, &s);
    *ret = s.gaps;
    *ret_n = s.gaps_n;
}
