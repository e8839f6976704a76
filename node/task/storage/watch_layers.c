/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_layers.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/storage_watch.h"
#include "runtime/volume/layer_data.h"
#include "store/level.h"
#include "store/task/task_layer.h"

#include <sys/param.h>

enum {
    LAYERS_GAP_MS = 200,
    LAYERS_TICK_MS = 10000,
    LAYERS_PERIOD_MS = 60000,
    LAYERS_MOVING_MS = 1000,
    PAUSE_PER_ENTRY_MS = 100,
    SIZE_CHANGE_FACTOR = 4, /* a smaller change is not worth a write to the state */
    SIZE_CHANGE_MIN_BYTES = 1 << 20,
};

#define LAYERS_KEY "layers of tasks"

struct layer_look {
    char id[AGENT_ID_BYTES]; /* "": there is nothing to read */
    struct task_layer layer;
    int64_t entries;
};

struct watch_layers {
    struct layer_look *looks; /* the job's while it runs */
    size_t looks_n;
    bool wants_all;
    void (*on_refreshed)(struct daemon *d);
};

struct layer_gate {
    int64_t due_ms; /* boot time of the next look at the layer; 0: not set yet */
};

const struct gate layer_gate = {.state_bytes = sizeof(struct layer_gate)};

bool watch_layers_includes(const struct agent_view *a)
{
    return a->run > 0 && a->state != TASK_COMPLETE && !agent_view_should_end(a) &&
           task_layer_matters(&a->spec);
}

static void release_looks(void *data)
{
    struct watch_layers *w = data;
    while (w->looks_n > 0)
        task_layer_cleanup(&w->looks[--w->looks_n].layer);
    free(steal(&w->looks));
}

static bool is_rebalanced(const struct agent_view *a)
{
    const struct agent_view *host = agent_view_partner(a) ?: a;
    return host->task.move_to != 0 && host->task.move_is_optional && !agent_view_should_end(a);
}

static void consider_layer(struct watched *item, const struct agent_view *a, int64_t now)
{
    struct watch_layers *w = item->data;
    const bool is_included = watch_layers_includes(a), moves = is_rebalanced(a);
    if (!is_included && !(moves && a->task.move_awaits_check))
        return;
    struct layer_gate *gate = gate_state(a, &layer_gate);
    if (gate->due_ms == 0)
        gate->due_ms = now + LAYERS_TICK_MS;
    storage_watch_tick(item, moves ? LAYERS_MOVING_MS : LAYERS_TICK_MS);
    if (!moves && !w->wants_all && now < gate->due_ms)
        return;
    struct layer_look *look = &LIST_ADD(w->looks);
    *look = (struct layer_look){
        .layer = {.task_id = a->task_id, .is_for_move = a->task.move_awaits_check}};
    str_fill(look->id, sizeof(look->id), is_included ? a->id : "");
}

static bool choose_layers(struct watched *item)
{
    struct watch_layers *w = item->data;
    const int64_t now = clock_boot_ms();
    if (item->is_proposing)
        return false;
    for (const struct agent_view *a = reconcile_agents(item->daemon->task->reconcile); a;
         a = a->next)
        consider_layer(item, a, now);
    w->wants_all = false;
    return w->looks_n > 0;
}

static void read_layers(struct watched *item)
{
    struct watch_layers *w = item->data;
    for (struct layer_look *look = w->looks; look < w->looks + w->looks_n; look++)
        if (*look->id)
            look->entries = layer_data_find(item->daemon->runtime, look->id, &look->layer.written);
}

static bool has_changed_much(const struct written_files *old, const struct written_files *new)
{
    struct written_files resized = *old; /* shallow */
    resized.bytes = new->bytes;
    return !record_equal(&written_files_type, &resized, new) ||
           new->bytes / SIZE_CHANGE_FACTOR > MAX(old->bytes, SIZE_CHANGE_MIN_BYTES);
}

static void report_layers(struct watched *item)
{
    struct watch_layers *w = item->data;
    struct daemon *d = item->daemon;
    cleanup_of(change_task_layers) struct change_task_layers change = {.node_id = d->id};
    const int64_t now = clock_boot_ms();
    for (const struct layer_look *look = w->looks; look < w->looks + w->looks_n; look++) {
        const struct agent_view *a = reconcile_find(d->task->reconcile, look->layer.task_id);
        if (!a || agent_view_should_end(a))
            continue;
        struct layer_gate *gate = gate_state(a, &layer_gate);
        const bool is_news =
            look->layer.is_for_move || has_changed_much(&a->task.written, &look->layer.written);
        /* News is read again soon, in case it does not arrive. The others share one job. */
        gate->due_ms = is_news ? now + LAYERS_TICK_MS
                               : roundup(now + 1 + look->entries * PAUSE_PER_ENTRY_MS,
                                         (int64_t)LAYERS_PERIOD_MS);
        if (is_news)
            record_copy(&task_layer_type, &look->layer, &LIST_ADD(change.layers));
    }
    release_looks(w);
    if (change.layers_n > 0)
        storage_watch_propose(item, CHANGE_TASK_LAYERS, &change);
    if (w->on_refreshed)
        waiters_wake(d->waiters);
}

static const struct watch_kind layers_kind = {
    .data_bytes = sizeof(struct watch_layers),
    .gap_ms = LAYERS_GAP_MS,
    .pool = POOL_CHECKS,
    .prepare = choose_layers,
    .work = read_layers,
    .report = report_layers,
    .release = release_looks,
};

void watch_layers_wake(struct daemon *d)
{
    if (reconcile_agents(d->task->reconcile) && store_level(d->store) >= TASK_LAYER_LEVEL)
        storage_watch_touch(storage_watch_add(d, &layers_kind, LAYERS_KEY));
}

static bool poll_layers(void *arg, bool last)
{
    const struct watched *item = arg;
    struct watch_layers *w = item->data;
    if (!last && (w->wants_all || item->is_checking || item->is_proposing))
        return false;
    w->on_refreshed(item->daemon);
    return true;
}

void watch_layers_refresh(struct daemon *d, void (*done)(struct daemon *d))
{
    struct watched *item = storage_watch_find(d, LAYERS_KEY);
    if (!item) {
        done(d);
        return;
    }
    struct watch_layers *w = item->data;
    w->wants_all = true;
    w->on_refreshed = done;
    storage_watch_check_now(item);
    waiters_add(d->waiters, LAYERS_REFRESH_MS, poll_layers, item);
}
