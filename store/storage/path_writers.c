/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/path_writers.h"

#include "base/base.h"

static void add_task(struct path_writers *writers, struct store *store, const struct task *task)
{
    cleanup_of(spec) struct spec spec = {0};
    if (task_is_terminal(task->state) || store_task_spec(store, task, &spec) < 0)
        return;
    cleanup_path_uses struct path_uses uses = path_uses_of(&spec);
    for (size_t i = 0; i < uses.n; i++)
        if (path_use_gives_home(&spec, &uses.list[i]))
            ARRAY_ADD(writers->list, writers->n) =
                (struct path_writer){.path = str_copy(uses.list[i].path),
                                     .service = str_printf("%s.%s", task->stack, task->service),
                                     .ending = task->desired == DESIRED_END};
}

struct path_writers path_writers_of(struct store *store, int64_t node_id)
{
    struct path_writers writers = {0};
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_NODE_ID, node_id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        add_task(&writers, store, &tasks[i]);
    record_free_list(&task_type, tasks, n);
    return writers;
}

bool path_writers_have(const struct path_writers *writers, const char *path)
{
    for (size_t i = 0; i < writers->n; i++)
        if (str_equal(writers->list[i].path, path))
            return true;
    return false;
}

void path_writers_release(struct path_writers *writers)
{
    for (size_t i = 0; i < writers->n; i++) {
        free(writers->list[i].path);
        free(writers->list[i].service);
    }
    free(writers->list);
    *writers = (struct path_writers){0};
}
