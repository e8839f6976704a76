/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/lock_holder.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/offsite/offsite.h"
#include "store/store.h"

#define PREFIX "wherry-%.12s-n"

char *lock_holder_name(const char *cluster, int64_t node_id, int64_t run_index)
{
    return str_printf(PREFIX "%" PRId64 "-%" PRId64, cluster, node_id, run_index);
}

static void add_node(void *arg, const void *row)
{
    struct lock_holders *holders = arg;
    const struct node *node = row;
    LIST_ADD(holders->nodes) = (struct lock_node){.id = node->id, .up = node->status == NODE_UP};
}

static void add_job(void *arg, const void *row)
{
    struct lock_holders *holders = arg;
    const struct offsite_job *job = row;
    const struct offsite_run *last = job->failed.index != 0 ? &job->failed : &job->good;
    if (job->running.index != 0)
        LIST_ADD(holders->running) =
            lock_holder_name(holders->cluster, job->running.node_id, job->running.index);
    /* Another node may have marked it as interrupted. */
    if (last->index != 0 && reason_parse(last->reason) != REASON_BACKUP_INTERRUPTED)
        LIST_ADD(holders->reported) =
            lock_holder_name(holders->cluster, last->node_id, last->index);
}

void lock_holders_read(struct store *store, const char *cluster, struct lock_holders *ret)
{
    *ret = (struct lock_holders){.cluster = str_copy(cluster),
                                 .index = store_index(store),
                                 .last_node_id = store_last_node_id(store)};
    store_each(store, TABLE_NODE, add_node, ret);
    store_each(store, TABLE_OFFSITE_JOB, add_job, ret);
}

static bool is_listed(char *const *list, size_t n, const char *holder)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(list[i], holder))
            return true;
    return false;
}

bool lock_holder_has_ended(void *holders, const char *holder)
{
    const struct lock_holders *h = holders;
    cleanup_free char *prefix = str_printf(PREFIX, h->cluster);
    char *end;
    if (!str_starts(holder, prefix))
        return false;
    int64_t node_id = strtoll(holder + strlen(prefix), &end, 10);
    int64_t index = *end == '-' ? strtoll(end + 1, &end, 10) : -1;
    if (*end || index < 0 || index > h->index || node_id <= 0 || node_id > h->last_node_id)
        return false;
    for (size_t i = 0; i < h->nodes_n; i++)
        if (h->nodes[i].id == node_id)
            return index != 0 && !is_listed(h->running, h->running_n, holder) &&
                   (h->nodes[i].up || is_listed(h->reported, h->reported_n, holder));
    return true;
}
