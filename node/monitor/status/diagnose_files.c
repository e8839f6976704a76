/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_files.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/storage/datasets.h"
#include "store/task/task_standing.h"

static bool has_copy_on(const struct dataset *file, const struct node *node)
{
    for (size_t i = 0; i < file->copies_n; i++)
        if (dataset_copy_node(&file->copies[i]) == node)
            return true;
    return false;
}

/* The node of a task of @service that runs on no home of @file, or NULL. */
static const char *find_stray(const struct view *view, const struct service *service,
                              const struct dataset *file)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id != service->id || task->desired != DESIRED_RUN ||
            task->state != TASK_RUNNING || task_standing_is_outdated(service, task))
            continue;
        for (size_t k = 0; k < view->nodes_n; k++)
            if (view->nodes[k].id == task->node_id && !has_copy_on(file, &view->nodes[k]))
                return view->nodes[k].name;
    }
    return NULL;
}

void diagnose_files(const struct view *view, const struct data_index *index,
                    const struct service *service, struct health_reply *to)
{
    /* Replicas on different nodes never saw each other's changes. */
    if (service->spec.replicas != 1 || service->spec.mounts_n == 0)
        return;
    cleanup_datasets struct datasets all = datasets_of(index, service, &service->spec, 1);
    for (size_t i = 0; i < all.list_n; i++) {
        const struct dataset *file = &all.list[i];
        const char *node = file->kind == DATASET_FILE ? find_stray(view, service, file) : NULL;
        if (!node)
            continue;
        const char *home = file->copies->node_name;
        cleanup_free char *name = str_printf("%s.%s", service->stack, service->name);
        cleanup_free char *advice =
            str_printf("run 'wherry restart %s' to go back to %s; if the changes do not matter, "
                       "run 'wherry volume abandon %s'",
                       name, home, file->name);
        diagnose_add(to, REASON_STARTED_WITHOUT_DATA, FINDING_WARNING, "service", name, advice,
                     "%s runs on %s without its changes to %s, which are on %s", name, node,
                     file->mount->source, home);
        return;
    }
}
