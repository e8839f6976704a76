/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/list_mounted_paths.h"

#include "base/base.h"
#include "base/list.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/security/auth/visible_rows.h"
#include "store/storage/storage.h"

enum {
    USES_MAX = 2000, /* keeps the reply within one message */
};

/* Of "HOST:PATH". */
static void split_origin(const char *origin, char **ret_host, char **ret_path)
{
    const char *colon = strstr(str_or_empty(origin), ":/");
    if (!colon)
        return;
    *ret_host = str_printf("%.*s", (int)(colon - origin), origin);
    *ret_path = str_copy(colon + 1);
}

static void describe_copy(struct store *store, const struct service *s, const struct mount_spec *m,
                          struct files_use *use)
{
    cleanup_of(stack) struct stack stack = {0};
    if (!m->read_only || *m->source != '.' ||
        store_get(store, TABLE_STACK, s->stack_id, &stack) < 0)
        return;
    split_origin(stack.project, &use->host, &use->project);
    if (use->project)
        use->path = str_printf("%s/%s", use->project, m->source);
}

static char *node_name(struct store *store, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(store, TABLE_NODE, id, &node) == 0 ? steal(&node.name) : NULL;
}

static void describe_volume(struct store *store, const struct mount_spec *m, struct files_use *use)
{
    cleanup_of(volume) struct volume v = {0};
    if (store_find(store, TABLE_VOLUME, m->source, &v) < 0)
        return;
    const char *device = str_or_empty(pair_get(v.options, v.options_n, "device"));
    const char *subpath = str_or_empty(m->subpath);
    const char *folder = *str_or_empty(v.folder) ? v.folder : device;
    if (*folder != '/' || storage_of_volume(&v) != STORAGE_VOLUME) {
        split_origin(v.source, &use->host, &use->path);
        return;
    }
    use->node = node_name(store, v.home_node_id);
    use->path = str_printf("%s%s%s", folder, *subpath ? "/" : "", subpath);
}

/* The path is the called node's, unless all tasks of @s run elsewhere. */
static void describe_host_path(struct daemon *d, const struct service *s,
                               const struct mount_spec *m, struct files_use *use)
{
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &n);
    int64_t node_id = n > 0 ? tasks[0].node_id : d->id;
    for (size_t i = 0; i < n; i++)
        node_id = tasks[i].node_id == d->id ? d->id : node_id;
    record_free_list(&task_type, tasks, n);
    use->node = node_name(d->store, node_id);
    use->path = str_copy(m->source);
}

static void add_mount(struct daemon *d, const struct service *s, const struct mount_spec *m,
                      struct files_look_reply *reply)
{
    struct files_use use = {.service = str_printf("%s.%s", s->stack, s->name),
                            .writes = !m->read_only};
    enum storage_class storage = storage_of_mount(m, NULL);
    if (storage == STORAGE_COPY)
        describe_copy(d->store, s, m, &use);
    else if (storage == STORAGE_VOLUME && use.writes)
        describe_volume(d->store, m, &use);
    else if (storage == STORAGE_HOST && use.writes)
        describe_host_path(d, s, m, &use);
    if (use.path)
        LIST_ADD(reply->uses) = use;
    else
        record_release(&files_use_type, &use);
}

void files_uses_list(const struct api_call *c, struct files_look_reply *reply)
{
    struct service *services;
    size_t n;
    visible_rows_list(c->daemon->store, &c->caller, TABLE_SERVICE, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        if (s->removed)
            continue;
        for (size_t k = 0; k < s->spec.mounts_n && reply->uses_n < USES_MAX; k++)
            add_mount(c->daemon, s, &s->spec.mounts[k], reply);
    }
    record_free_list(&service_type, services, n);
}
