/* SPDX-License-Identifier: Apache-2.0 */
#include "node/status/diagnose_files.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/task_standing.h"
#include "store/written_file.h"

static const struct host_path *find_row(const struct view *view, const char *name)
{
    for (size_t i = 0; i < view->paths_n; i++)
        if (str_equal(view->paths[i].path, name))
            return &view->paths[i];
    return NULL;
}

/* The node of a task of @service that runs on no home of @digest, or NULL. */
static const char *find_stray(const struct view *view, const struct service *service,
                              const struct host_path *row, const char *digest)
{
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id != service->id || task->desired != DESIRED_RUN ||
            task->state != TASK_RUNNING || task_is_outdated(service, task))
            continue;
        for (size_t k = 0; k < view->nodes_n; k++)
            if (view->nodes[k].id == task->node_id &&
                !written_file_has_home(row, digest, view->nodes[k].name))
                return view->nodes[k].name;
    }
    return NULL;
}

static const char *first_home(const struct host_path *row, const char *digest)
{
    for (size_t i = 0; row && i < row->homes_n; i++)
        if (str_equal(row->homes[i].digest, digest))
            return row->homes[i].node;
    return NULL;
}

void diagnose_files(const struct view *view, const struct service *service, struct health_reply *to)
{
    const struct spec *spec = &service->spec;
    /* Replicas on different nodes never saw each other's changes. */
    for (size_t i = 0; i < spec->mounts_n && spec->replicas == 1 && !service->removed; i++) {
        const struct mount_spec *mount = &spec->mounts[i];
        if (!written_file_may_have_home(spec, mount))
            continue;
        cleanup_free char *file = written_file_name(service->stack, mount->source);
        const struct host_path *row = find_row(view, file);
        const char *home = first_home(row, mount->digest);
        const char *node = home ? find_stray(view, service, row, mount->digest) : NULL;
        if (!node)
            continue;
        cleanup_free char *name = str_printf("%s.%s", service->stack, service->name);
        cleanup_free char *advice =
            str_printf("run 'wherry restart %s' to go back to %s; if the changes do not matter, "
                       "run 'wherry path forget %s'",
                       name, home, file);
        diagnose_add(to, REASON_STARTED_WITHOUT_DATA, FINDING_WARNING, "service", name, advice,
                     "%s runs on %s without its changes to %s, which are on %s", name, node,
                     mount->source, home);
        return;
    }
}
