/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/volume_move.h"

#include "base/base.h"
#include "store/spec/companion.h"
#include "store/store.h"
#include "store/task/run_once.h"

static bool mounts_volume(const struct spec *spec, const char *volume)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && str_equal(spec->mounts[i].source, volume))
            return true;
    return false;
}

static bool joins(const struct moving_services *moving, const struct service *s, const char *volume)
{
    bool is_tied = mounts_volume(&s->spec, volume);
    for (size_t i = 0; i < moving->list_n; i++) {
        if (moving->list[i].id == s->id)
            return false;
        is_tied |= companion_is_with(s, &moving->list[i]) || companion_is_with(&moving->list[i], s);
    }
    return is_tied && !s->removed && !mode_is_global(s->spec.mode);
}

void volume_move_services(struct store *store, const char *volume, struct moving_services *ret)
{
    cleanup_of(moving_services) struct moving_services all = {0};
    size_t before;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &all.list, &all.list_n);
    *ret = (struct moving_services){0};
    do {
        before = ret->list_n;
        for (size_t i = 0; i < all.list_n; i++)
            if (joins(ret, &all.list[i], volume))
                record_copy(&service_type, &all.list[i], &LIST_ADD(ret->list));
    } while (ret->list_n > before);
}

static bool has_task(struct store *store, const struct service *service,
                     bool (*matches)(const struct task *task))
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= matches(&tasks[i]);
    record_free_list(&task_type, tasks, n);
    return found;
}

static bool is_running(const struct task *task)
{
    return task->desired == DESIRED_RUN && task->state == TASK_RUNNING;
}

bool volume_move_has_reached(struct store *store, int64_t group, enum offsite_restore_phase phase,
                             struct data_operation *ret_behind)
{
    struct data_operation *rows;
    const struct data_operation *behind = NULL;
    size_t n;
    bool exists = false;
    store_list(store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (rows[i].origin != ORIGIN_MOVE || rows[i].group != group)
            continue;
        exists = true;
        if (rows[i].phase != phase || rows[i].percent < 100)
            behind = &rows[i];
    }
    if (behind && ret_behind)
        record_copy(&data_operation_type, behind, ret_behind);
    const bool has_reached = exists && !behind;
    record_free_list(&data_operation_type, rows, n);
    return has_reached;
}

bool volume_move_interrupts(struct store *store, const struct service *service)
{
    return !service->stopped && has_task(store, service, is_running);
}

char *volume_move_awaited_work(struct store *store, const char *volume)
{
    cleanup_of(moving_services) struct moving_services moving;
    volume_move_services(store, volume, &moving);
    for (size_t i = 0; i < moving.list_n; i++) {
        const struct service *s = &moving.list[i];
        cleanup_of(moving_services) struct moving_services stack = {0};
        store_list(store, TABLE_SERVICE, BY_STACK_ID, s->stack_id, &stack.list, &stack.list_n);
        if (run_once_applies_to_service(s, &s->spec, stack.list, stack.list_n) &&
            has_task(store, s, task_may_be_working))
            return str_printf("%s.%s", s->stack, s->name);
    }
    return NULL;
}
