/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/restored_cluster.h"

#include "base/base.h"
#include "base/buf.h"
#include "store/offsite/data_operation.h"
#include "store/store.h"

enum {
    NAMES_SHOWN = 20,
};

int restored_cluster_find(struct store *store, struct data_operation *ret)
{
    cleanup_free char *name = data_operation_name(OFFSITE_STATE, "");
    return store_find(store, TABLE_OFFSITE_RESTORE, name, ret);
}

bool restored_cluster_holds_tasks(struct store *store)
{
    cleanup_of(data_operation) struct data_operation state = {0};
    return restored_cluster_find(store, &state) == 0 && state.phase == RESTORE_HELD;
}

bool restored_cluster_awaits(const struct data_operation *state, const struct node *node)
{
    for (size_t i = 0; i < state->survey.reports_n; i++)
        if (state->survey.reports[i].node_id == node->id && state->survey.reports[i].is_last)
            return false;
    return state->survey.begun && !node->witness;
}

char *restored_cluster_awaited(struct store *store, const struct data_operation *state)
{
    struct buf names = BUF_INIT;
    struct node *nodes;
    size_t n;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (restored_cluster_awaits(state, &nodes[i]))
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", nodes[i].name);
    record_free_list(&node_type, nodes, n);
    return names.len > 0 ? buf_take(&names) : NULL;
}

void names_note_print(const struct names_note *note, struct buf *out)
{
    const char *after = str_or_empty(note->after);
    if (note->names_n == 0)
        return;
    buf_printf(out, "%s:", note->before);
    for (size_t i = 0; i < note->names_n && i < NAMES_SHOWN; i++)
        buf_printf(out, "%s %s", i > 0 ? "," : "", note->names[i]);
    if (note->names_n > NAMES_SHOWN)
        buf_printf(out, " and %zu more", note->names_n - NAMES_SHOWN);
    buf_printf(out, ".%s%s\n", *after ? " " : "", after);
}

static void find_image(void *found, const void *row)
{
    const struct data_operation *r = row;
    *(bool *)found |= r->kind == OFFSITE_IMAGE && data_operation_is_active(r);
}

bool restored_cluster_lacks_images(struct store *store)
{
    bool found = false;
    store_each(store, TABLE_OFFSITE_RESTORE, find_image, &found);
    return found;
}
