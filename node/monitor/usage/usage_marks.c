/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_marks.h"

#include "base/base.h"
#include "store/deploy/deploy_history.h"
#include "store/offsite/offsite.h"
#include "store/owner.h"
#include "store/storage/slot_data.h"

#include <inttypes.h>

struct search {
    struct store *store;
    int64_t node_id, index;
    usage_mark_cb cb;
    void *arg;
};

static void find_deploys(const struct search *s, const char *name)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_history struct deploy_history history = {0};
    if (store_find(s->store, TABLE_STACK, name, &stack) < 0 || stack.modified_index <= s->index)
        return;
    store_list(s->store, TABLE_DEPLOY_RECORD, BY_STACK_ID, stack.id, &history.records, &history.n);
    for (size_t i = 0; i < history.n; i++) {
        const struct deploy_record *record = &history.records[i];
        const char *author = str_or_empty(record->author.name);
        cleanup_free char *text = str_printf(
            "deploy %" PRId64 "%s%s%s", record->number,
            deploy_record_is_rollback(record) ? ", a rollback" : "", *author ? " by " : "", author);
        s->cb(s->arg, &(struct usage_mark){record->created_ms, MARK_DEPLOY, stack.name, text});
    }
}

/* The row of the old task stays until its node is back or removed. */
static void find_failover(const struct search *s, const struct task *task)
{
    struct task *others;
    size_t n;
    store_list(s->store, TABLE_TASK, BY_SERVICE_ID, task->service_id, &others, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(node) struct node node = {0};
        if (others[i].slot != task->slot || others[i].id >= task->id ||
            others[i].modified_index <= s->index ||
            store_get(s->store, TABLE_NODE, others[i].node_id, &node) < 0 ||
            node.status != NODE_DOWN)
            continue;
        cleanup_free char *name =
            str_printf("%s.%s.%" PRId64, task->stack, task->service, task->slot);
        cleanup_free char *text = str_printf("replaced, because %s was down", node.name);
        s->cb(s->arg, &(struct usage_mark){task->created_ms, MARK_FAILOVER, name, text});
    }
    record_free_list(&task_type, others, n);
}

static void find_backup(void *arg, const void *row)
{
    const struct search *s = arg;
    const struct offsite_job *job = row;
    if (job->kind != OFFSITE_VOLUME || job->modified_index <= s->index ||
        job->good.node_id != s->node_id)
        return;
    cleanup_free char *stack =
        slot_volume_stack(job->item) ?: str_copy(owner_of(s->store, OWNED_VOLUME, job->item).stack);
    cleanup_free char *text = str_printf("backup of %s, which took %" PRId64 " s", job->item,
                                         (job->good.ended_ms - job->good.started_ms + 999) / 1000);
    if (*stack)
        s->cb(s->arg, &(struct usage_mark){job->good.started_ms, MARK_BACKUP, stack, text});
}

void usage_marks_of_node(struct store *store, int64_t node_id, int64_t index, usage_mark_cb cb,
                         void *arg)
{
    struct search s = {store, node_id, index, cb, arg};
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_NODE_ID, node_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        size_t first = 0;
        while (!str_equal(tasks[first].stack, tasks[i].stack))
            first++;
        if (first == i)
            find_deploys(&s, tasks[i].stack);
        if (tasks[i].created_index > index)
            find_failover(&s, &tasks[i]);
    }
    record_free_list(&task_type, tasks, n);
    store_each(store, TABLE_OFFSITE_JOB, find_backup, &s);
}

void usage_marks_of_stack(struct store *store, const char *name, usage_mark_cb cb, void *arg)
{
    find_deploys(&(struct search){.store = store, .cb = cb, .arg = arg}, name);
}
