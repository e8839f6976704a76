/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/slot_home.h"

#include "base/base.h"
#include "store/storage/datasets.h"

static int compare_rows(const void *a, const void *b)
{
    return strcmp(((const struct slot_data *)a)->name, ((const struct slot_data *)b)->name);
}

void slot_home_sort(struct slot_data *rows, size_t n)
{
    if (n > 1)
        qsort(rows, n, sizeof(*rows), compare_rows);
}

bool slot_home_has_data(const struct lookup *lookup, const struct service *service, int64_t slot)
{
    cleanup_datasets struct datasets data =
        datasets_of_slot(lookup->data, service, &service->spec, slot);
    return data.list_n > 0;
}

bool slot_home(const struct lookup *lookup, const struct service *service, int64_t slot,
               size_t *ret_place)
{
    cleanup_datasets struct datasets data =
        datasets_of_slot(lookup->data, service, &service->spec, slot);
    const struct node *home = data.list_n > 0 ? dataset_home(data.list) : NULL;
    return home && lookup_node(lookup, home->id, ret_place);
}

bool slot_home_is_pinned_to(const struct lookup *lookup, const struct service *service,
                            const struct task *task)
{
    cleanup_datasets struct datasets data =
        datasets_of_slot(lookup->data, service, &service->spec, task->slot);
    if (data.on_loss != ON_LOSS_WAIT || service->spec.stateful.on ||
        mode_is_global(service->spec.mode))
        return false;
    const struct slot_data *row = data.list->slot;
    if (!row)
        return true; /* its node may have been cut off before it could claim them */
    const bool has_claimed = task->volume_generation == row->current.generation ||
                             task->volume_generation == row->previous.generation;
    const bool is_renewed =
        row->renew_service_id == service->id && row->renew_revision == service->revision;
    /* A generation is the ID of the task that began it. */
    return has_claimed && !is_renewed && row->current.generation <= task->id;
}
