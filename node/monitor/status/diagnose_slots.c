/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_slots.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "store/storage/datasets.h"

enum {
    NAMED_MAX = 3, /* volumes in one finding */
};

static void put_place(const struct slot_data *data, const struct dataset_copy *place,
                      struct buf *text)
{
    const struct slot_copy *old = &data->previous;
    const struct node *node = place->node;
    if (old->targets_n == 0 || place->namesake) {
        buf_printf(text, "it was on an earlier machine named %s", place->node_name);
        return;
    }
    buf_printf(text, "the %s data is in volume%s ",
               slot_data_predates(data, old->generation) ? "newer" : "old",
               old->targets_n > 1 ? "s" : "");
    for (size_t i = 0; i < old->targets_n && i < NAMED_MAX; i++) {
        cleanup_free char *volume = slot_volume_name(data->stack, data->service, data->slot,
                                                     old->generation, old->targets[i]);
        buf_printf(text, "%s%s", i > 0 ? ", " : "", volume);
    }
    if (old->targets_n > NAMED_MAX)
        buf_printf(text, " and %zu more", old->targets_n - NAMED_MAX);
    buf_printf(text, " on %s", old->node);
    if (!node || node->status != NODE_UP)
        buf_puts(text, node ? ", which is down" : ", which is not in the cluster");
}

void diagnose_slots(const struct view *view, const struct data_index *index,
                    const struct service *service, struct health_reply *to)
{
    const struct slot_data *first = NULL;
    int64_t others = 0;
    for (size_t i = 0; i < view->slot_data_n; i++) {
        const struct slot_data *data = &view->slot_data[i];
        if (data->lost_ms == 0 || data->unused || !str_equal(data->stack, service->stack) ||
            !str_equal(data->service, service->name))
            continue;
        others += first != NULL;
        first = first ? first : data;
    }
    if (!first || service->removed)
        return;
    cleanup_buf struct buf text = BUF_INIT, advice = BUF_INIT;
    cleanup_free char *name = str_printf("%s.%s", service->stack, service->name);
    const bool is_newer = slot_data_predates(first, first->previous.generation);
    buf_printf(&text, "%s %s", first->name,
               is_newer ? "lacks what it wrote after the cluster's backup was saved"
                        : "started without its data");
    if (others > 0)
        buf_printf(&text, ", as %s %" PRId64 " other task%s", is_newer ? "may" : "did", others,
                   plural(others));
    buf_puts(&text, "; ");
    const struct dataset_copy place = data_index_locate(index, first, &first->previous);
    put_place(first, &place, &text);
    if (first->previous.targets_n > 0 && place.namesake)
        buf_printf(&advice,
                   "only if %s still has that machine's disk, run 'wherry volume old restore %s'; ",
                   place.node_name, name);
    else if (first->previous.targets_n > 0 && place.node)
        buf_printf(&advice, "run 'wherry volume old restore %s' to go back to %s data; ", name,
                   is_newer ? "that" : "the old");
    else if (first->previous.targets_n > 0)
        buf_printf(&advice, "join that node and run 'wherry volume old restore %s'; ", name);
    buf_printf(&advice, "if the data does not matter, run 'wherry volume abandon %s'", name);
    diagnose_add(to, REASON_STARTED_WITHOUT_DATA, FINDING_WARNING, "service", name, advice.data,
                 "%s", text.data);
}
