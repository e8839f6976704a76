/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/refound/restored_globals.h"

#include "base/base.h"
#include "store/offsite/data_operation.h"

static bool waits_for_node(struct store *store, const struct data_operation *row)
{
    cleanup_of(node) struct node node = {0};
    const char *name = data_operation_node_name(row);
    return name && data_operation_is_active(row) && store_find(store, TABLE_NODE, name, &node) < 0;
}

/* The first node's item of the same volume as @row that nothing is restored to, or NULL. */
static char *find_empty_item(struct store *store, const struct data_operation *row)
{
    cleanup_free char *volume = offsite_item_volume(row->destination);
    char *found = NULL;
    struct node *nodes;
    size_t n;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !found; i++) {
        cleanup_of(data_operation) struct data_operation other = {0};
        cleanup_free char *item = str_printf("%s@%s", volume, nodes[i].name);
        cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, item);
        if (!nodes[i].witness && store_find(store, TABLE_OFFSITE_RESTORE, name, &other) < 0)
            found = steal(&item);
    }
    record_free_list(&node_type, nodes, n);
    return found;
}

static void stop_users(struct apply *apply, const struct data_operation *row, const char *empty,
                       struct data_operation *state)
{
    struct service *services;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        struct service *s = &services[i];
        if (s->removed || s->stopped || !mode_is_global(s->spec.mode) ||
            !data_operation_is_mounted(row, s->stack, s->name, 0, &s->spec))
            continue;
        service_mark_stopped(apply, s, STOP_NO_NODE_DATA);
        cleanup_free char *title = service_title(s);
        cleanup_free char *notes = steal(&state->note);
        state->note = str_printf(
            "%s%s is stopped, because it would start without its data. Give each node the volumes "
            "of an old one, as in 'wherry volume restore %s --from %s --at latest', and run "
            "'wherry start %s'.\n",
            str_or_empty(notes), title, empty, row->source, title);
    }
    record_free_list(&service_type, services, n);
}

void restored_globals_stop(struct apply *apply, struct data_operation *state)
{
    struct data_operation *rows;
    size_t n;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *empty =
            waits_for_node(apply->store, &rows[i]) ? find_empty_item(apply->store, &rows[i]) : NULL;
        if (empty)
            stop_users(apply, &rows[i], empty, state);
    }
    record_free_list(&data_operation_type, rows, n);
}

void restored_globals_hand_over(struct apply *apply, const struct data_operation *row)
{
    cleanup_of(data_operation) struct data_operation old = {0};
    cleanup_free char *name = data_operation_name(row->kind, row->source);
    cleanup_free char *from = offsite_item_volume(row->source);
    cleanup_free char *to = offsite_item_volume(row->destination);
    if (data_operation_node_name(row) && str_equal(from, to) && !*str_or_empty(row->entry) &&
        store_find(apply->store, TABLE_OFFSITE_RESTORE, name, &old) == 0 &&
        waits_for_node(apply->store, &old))
        apply_delete(apply, TABLE_OFFSITE_RESTORE, old.id);
}
