/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/storage_not_backed_up.h"

#include "base/base.h"
#include "base/list.h"
#include "store/offsite/offsite_host_paths.h"
#include "store/offsite/offsite_items.h"
#include "store/storage/locate_task_data.h"
#include "store/storage/storage.h"
#include "store/store.h"

struct search {
    struct store *store;
    struct data_index *index;
    const char *stack;
    struct offsite_gap *gaps;
    size_t gaps_n;
};

/* A host path counts also if it is no dataset, being read-only or that of a standalone container.
 */
static char *describe(const struct data_index *index, const struct datasets *all,
                      const struct mount_spec *mount)
{
    const struct dataset *data = datasets_find_mounted(all, mount);
    if (data && data->kind == DATASET_VOLUME && data->is_shared)
        return str_printf("network volume %s", data->name);
    cleanup_free char *path =
        storage_of_mount(mount, NULL) == STORAGE_HOST ? storage_key_of_path(mount->source) : NULL;
    return path && data_index_is_data_path(index, path) ? str_printf("host path %s", path) : NULL;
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
    if (service->removed || service->spec.mounts_n == 0 ||
        (s->stack && !str_equal(service->stack, s->stack)))
        return;
    cleanup_datasets struct datasets all = datasets_of(s->index, service, &service->spec, 1);
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        cleanup_free char *what = describe(s->index, &all, &service->spec.mounts[i]);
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
    struct search s = {.store = store, .index = data_index_read(store), .stack = stack};
    store_each(store, TABLE_SERVICE, on_service, &s);
    data_index_free(s.index);
    *ret = s.gaps;
    *ret_n = s.gaps_n;
}
