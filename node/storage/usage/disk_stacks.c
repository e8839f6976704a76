/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_stack.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "runtime/common/quota.h"
#include "store/owner.h"

struct disk_stack *disk_stacks_find(const struct disk_watch *w, const char *name)
{
    for (size_t i = 0; i < w->stacks_n; i++)
        if (str_equal(w->stacks[i]->name, name))
            return w->stacks[i];
    return NULL;
}

static void clear_volumes(struct disk_stack *s)
{
    while (s->volumes_n > 0)
        free(s->volumes[--s->volumes_n]);
}

void disk_stack_free(struct disk_stack *s)
{
    clear_volumes(s);
    disk_growth_release(&s->growth);
    free(s->volumes);
    free(s->waiting);
    free(s->admitted);
    free(s->name);
    free(s);
}

struct disk_use *disk_stack_use(struct disk_stack *s)
{
    struct disk_report *own = disk_balance_report(&s->watch->balance, s->watch->daemon->id);
    if (!disk_report_find(own, s->name))
        LIST_ADD(own->stacks) = (struct disk_use){.stack = str_copy(s->name)};
    return disk_report_find(own, s->name);
}

struct disk_amount disk_stack_allowance(const struct disk_stack *s)
{
    return (struct disk_amount){s->used.bytes + s->room.left.bytes,
                                s->used.files + s->room.left.files};
}

void disk_stack_judge(struct disk_stack *s)
{
    struct disk_watch *w = s->watch;
    enum disk_level before = s->room.level;
    s->room = disk_balance_room(&w->balance, s->name);
    if (s->room.level != before) {
        w->must_report = true;
        reconcile_wake(w->daemon->task->reconcile);
    }
    if (s->room.level != DISK_OVER)
        disk_growth_release(&s->growth);
    if (!s->room.limit)
        return;
    if (s->room.level != DISK_OVER)
        disk_stack_use(s)->stops = 0;
    const struct disk_amount allowance = disk_stack_allowance(s);
    bool moved = llabs(allowance.bytes - s->allowance.bytes) > s->room.margin.bytes / 4 ||
                 llabs(allowance.files - s->allowance.files) > s->room.margin.files / 4;
    /* The kernel needs its new limit, and disk_growth.h a size to compare with. */
    s->due |= (moved && w->project_quotas) || (s->room.level == DISK_OVER && !s->growth.over);
}

/* --- the balance ------------------------------------------------------------------------------ */

/* This node knows better than its row in the state, except just after a start. */
static void read_balance(struct disk_watch *w)
{
    struct daemon *d = w->daemon;
    struct disk_balance fresh;
    disk_balance_read(d->store, &fresh);
    if (!disk_balance_report(&fresh, d->id))
        LIST_ADD(fresh.reports) = (struct disk_report){.id = d->id};
    struct disk_report *own = disk_balance_report(&fresh, d->id);
    struct disk_report *current = disk_balance_report(&w->balance, d->id);
    record_release(&disk_report_type, &w->reported);
    record_copy(&disk_report_type, own, &w->reported);
    if (current) {
        struct disk_report stored = *own;
        *own = *current;
        *current = stored;
    }
    record_release(&disk_balance_type, &w->balance);
    w->balance = fresh;
}

/* Drop the lines of stacks that have no disk quota any more. */
static void trim_report(struct disk_watch *w)
{
    struct disk_report *own = disk_balance_report(&w->balance, w->daemon->id);
    size_t kept = 0;
    for (size_t i = 0; i < own->stacks_n; i++) {
        const struct disk_stack *s = disk_stacks_find(w, own->stacks[i].stack);
        if (s && s->project)
            own->stacks[kept++] = own->stacks[i];
        else
            record_release(&disk_use_type, &own->stacks[i]);
    }
    own->stacks_n = kept;
}

/* --- stacks and volumes ----------------------------------------------------------------------- */

static struct disk_stack *list_stack(struct disk_watch *w, const char *name)
{
    struct disk_stack *s = disk_stacks_find(w, name);
    if (!s) {
        s = mem_alloc(1, sizeof(*s));
        *s = (struct disk_stack){.watch = w, .name = str_copy(name)};
        LIST_ADD(w->stacks) = s;
    }
    s->listed = true;
    return s;
}

/* By the name, because data outlives its stack's row. Two stacks of one node must not share one. */
static uint32_t choose_project(const struct disk_watch *w, const char *name)
{
    uint32_t number = 0;
    for (const char *c = name; *c; c++)
        number = (number ^ (unsigned char)*c) * 16777619U;
    for (;; number++) {
        uint32_t project = disk_project_id(w->daemon->data_dir, number);
        size_t i = 0;
        while (i < w->stacks_n && w->stacks[i]->project != project)
            i++;
        if (i == w->stacks_n)
            return project;
    }
}

static void list_limited(struct disk_watch *w, const char *name)
{
    struct disk_stack *s = list_stack(w, name);
    if (s->project)
        return;
    const struct disk_use *use = disk_stack_use(s);
    s->project = choose_project(w, name);
    s->used = (struct disk_amount){use->bytes, use->files};
    s->known = false;
    s->due = true;
}

static void on_stack(void *arg, const void *row)
{
    list_stack(arg, str_or_empty(((const struct stack *)row)->name));
}

static struct disk_stack *stack_of(struct disk_watch *w, const struct volume *volume)
{
    const struct owner owner = owner_of_volume(w->daemon->store, volume);
    cleanup_free char *name = str_copy(str_or_empty(volume->name));
    if (owner.kind == OWNER_STACK)
        return disk_stacks_find(w, owner.stack);
    /* Otherwise it counts for the longest name that fits. */
    for (char *end; (end = strrchr(name, '_'));) {
        *end = '\0';
        if (disk_stacks_find(w, name))
            return disk_stacks_find(w, name);
    }
    return NULL;
}

static void read_volumes(struct disk_watch *w)
{
    struct volume *volumes;
    size_t n;
    store_list(w->daemon->store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        /* A copy that a move has left behind is not the owner's to delete. */
        bool elsewhere = volumes[i].home_node_id != 0 && volumes[i].home_node_id != w->daemon->id &&
                         volumes[i].replication.second_node_id != w->daemon->id;
        struct disk_stack *s = elsewhere ? NULL : stack_of(w, &volumes[i]);
        if (s)
            LIST_ADD(s->volumes) = steal(&volumes[i].name);
    }
    record_free_list(&volume_type, volumes, n);
}

static void read_stacks(struct disk_watch *w)
{
    for (size_t i = 0; i < w->stacks_n; i++) {
        w->stacks[i]->listed = false;
        clear_volumes(w->stacks[i]);
    }
    for (size_t i = 0; i < w->balance.limits_n; i++)
        for (size_t k = 0; k < w->balance.limits[i].stacks_n; k++)
            list_limited(w, w->balance.limits[i].stacks[k]);
    for (size_t i = 0; i < w->stacks_n; i++) {
        struct disk_stack *s = w->stacks[i];
        if (s->listed || !s->project)
            continue;
        s->project = 0;
        s->waiting_n = 0;
        w->must_lift = true;
        disk_growth_release(&s->growth);
        reconcile_wake(w->daemon->task->reconcile);
    }
    if (w->asked_ms)
        store_each(w->daemon->store, TABLE_STACK, on_stack, w);
    if (w->stacks_n > 0)
        read_volumes(w);
    trim_report(w);
}

void disk_stacks_read(struct disk_watch *w)
{
    const uint64_t quotas = TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_GIT_STACK);
    uint64_t changed = w->changed;
    w->changed = 0;
    if (changed & (quotas | TABLE_BIT(TABLE_DISK_REPORT)))
        read_balance(w);
    if (changed & (quotas | TABLE_BIT(TABLE_STACK) | TABLE_BIT(TABLE_VOLUME)))
        read_stacks(w);
    if (changed &
        (TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_SLOT_DATA) | TABLE_BIT(TABLE_STORAGE_MARK)))
        w->settled_ms = clock_boot_ms() + SETTLE_MS;
    for (size_t i = 0; i < w->stacks_n && changed & (quotas | TABLE_BIT(TABLE_DISK_REPORT)); i++)
        disk_stack_judge(w->stacks[i]);
}
