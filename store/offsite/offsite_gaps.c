/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_gaps.h"

#include "base/base.h"
#include "base/list.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/cluster_data.h"

struct search {
    struct store *store;
    const char *stack;
    struct offsite_gap *gaps;
    size_t gaps_n;
};

static struct offsite_gap *find_or_add_gap(struct search *s, const struct service *service,
                                           const char *what)
{
    for (size_t i = 0; i < s->gaps_n; i++)
        if (str_equal(s->gaps[i].what, what) && str_equal(s->gaps[i].stack, service->stack))
            return &s->gaps[i];
    LIST_ADD(s->gaps) =
        (struct offsite_gap){.user = str_printf("%s.%s", service->stack, service->name),
                             .what = str_copy(what),
                             .stack = str_copy(service->stack)};
    return &s->gaps[s->gaps_n - 1];
}

/* A host path may be backed up for one of its services, and not for another. */
static void add_unsaved_mounts(struct search *s, const struct data_entry *data, const char *noun)
{
    cleanup_free char *what = str_printf("%s %s", noun, data->name);
    for (size_t i = 0; i < data->users_n; i++) {
        const struct service *service = data->users[i].service;
        const struct mount_spec *mount = data->users[i].mount;
        if (s->stack && !str_equal(service->stack, s->stack))
            continue;
        cleanup_free char *saved = offsite_path_of_mount(s->store, &service->spec, mount);
        if (!saved)
            find_or_add_gap(s, service, what)->is_written |=
                !mount->read_only && !str_equal(service->spec.backup.schedule, OFFSITE_OFF);
    }
}

static void add_gaps_of(struct search *s, const struct data_entry *data)
{
    if (data->kind == DATASET_HOST_PATH)
        add_unsaved_mounts(s, data, "host path");
    else if (data->kind == DATASET_VOLUME && data->is_shared)
        add_unsaved_mounts(s, data, "network volume");
    else if (data->is_local && !s->stack)
        LIST_ADD(s->gaps) =
            (struct offsite_gap){.user = str_printf("node %s", data->place.node_name),
                                 .what = str_printf("local volume %s", data->name),
                                 .stack = str_copy(""),
                                 .is_written = true,
                                 .is_local = true};
}

void offsite_gaps_list(struct store *store, const char *stack, struct offsite_gap **ret,
                       size_t *ret_n)
{
    cleanup_cluster_data struct cluster_data data = cluster_data_read(store);
    struct search s = {.store = store, .stack = stack};
    for (size_t i = 0; i < data.entries_n; i++)
        add_gaps_of(&s, &data.entries[i]);
    *ret = s.gaps;
    *ret_n = s.gaps_n;
}
