/* SPDX-License-Identifier: Apache-2.0 */
/* path.*: the host paths that services mount (cluster/api/api_host_path.h). */
#include "base/base.h"
#include "node/api/api.h"
#include "node/cluster/leader/leader.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/storage/path_check.h"
#include "store/level.h"
#include "store/storage/written_file.h"

enum {
    CHECK_PATHS_MAX = 4096,
};

/* False after @c was refused. */
static bool paths_are_reported(struct api_call *c)
{
    if (store_level(c->daemon->store) >= HOST_PATH_LEVEL)
        return true;
    api_fail_with(c, ERR_UNSUPPORTED,
                  "tracking host paths requires all nodes to be upgraded; see 'wherry node ls' for "
                  "their versions");
    return false;
}

static void describe(const struct view *view, const struct host_path *row, struct path_info *info)
{
    *info = (struct path_info){.path = str_copy(row->path),
                               .shared = host_path_shared_identity(row) != 0};
    for (size_t i = 0; i < row->homes_n && !info->shared; i++) {
        bool listed = false;
        for (size_t k = 0; k < info->homes_n; k++)
            listed |= str_equal(info->homes[k], row->homes[i].node);
        if (!listed)
            LIST_ADD(info->homes) = str_copy(row->homes[i].node);
        info->held_data |= row->homes[i].held_data;
    }
    for (size_t i = 0; i < view->nodes_n; i++) {
        enum path_state state = host_path_status(row, view->nodes[i].id).state;
        if (state != PATH_UNKNOWN)
            LIST_ADD(info->nodes) =
                (struct path_node_info){.node = str_copy(view->nodes[i].name), .state = state};
    }
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp(((const struct path_info *)a)->path, ((const struct path_info *)b)->path);
}

static void add_user(struct path_list_reply *reply, const struct path_info *key,
                     const struct service *service)
{
    struct path_info *info =
        bsearch(key, reply->paths, reply->paths_n, sizeof(*key), compare_paths);
    if (info)
        LIST_ADD(info->services) = str_printf("%s.%s", service->stack, service->name);
}

static void add_service(struct path_list_reply *reply, const struct service *service)
{
    const struct spec *spec = &service->spec;
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++)
        add_user(reply, &(struct path_info){.path = uses.list[i].path}, service);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        if (!written_file_may_have_home(spec, &spec->mounts[i]))
            continue;
        cleanup_free char *name = written_file_name(service->stack, spec->mounts[i].source);
        add_user(reply, &(struct path_info){.path = name}, service);
    }
}

void api_path_list(struct api_call *c, const void *request)
{
    cleanup_of(path_list_reply) struct path_list_reply reply = {0};
    struct view view;
    (void)request;
    if (!paths_are_reported(c))
        return;
    view_read(c->daemon->store, daemon_now_ms(c->daemon), &view);
    reply.paths = mem_alloc(view.paths_n, sizeof(*reply.paths));
    for (; reply.paths_n < view.paths_n; reply.paths_n++)
        describe(&view, &view.paths[reply.paths_n], &reply.paths[reply.paths_n]);
    qsort(reply.paths, reply.paths_n, sizeof(*reply.paths), compare_paths);
    for (size_t i = 0; i < view.services_n; i++)
        add_service(&reply, &view.services[i]);
    view_release(&view);
    api_reply(c, &reply);
}

void api_path_home(struct api_call *c, const void *request)
{
    const struct path_home_request *r = request;
    if (paths_are_reported(c))
        api_propose(c, CHANGE_PATH_HOME,
                    &(struct change_path_home){.path = r->path, .node = r->node});
}

struct checking {
    struct api_call *call;
    struct path_check_reply reply;
};

static void work_check(void *arg)
{
    struct checking *w = arg;
    for (size_t i = 0; i < w->reply.observations_n; i++)
        path_check(&w->reply.observations[i]);
}

static void done_check(void *arg)
{
    struct checking *w = arg;
    api_reply(w->call, &w->reply);
    record_release(&path_check_reply_type, &w->reply);
    free(w);
}

void api_path_check(struct api_call *c, const void *request)
{
    const struct path_check_request *r = request;
    if (r->paths_n > CHECK_PATHS_MAX) {
        api_fail_with(c, ERR_TOOBIG, "too many host paths to check in one request (limit %d)",
                      CHECK_PATHS_MAX);
        return;
    }
    struct checking *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    for (size_t i = 0; i < r->paths_n; i++)
        LIST_ADD(w->reply.observations) =
            (struct path_observation){.path = host_path_clean(r->paths[i])};
    daemon_job(c->daemon, POOL_CALLS, work_check, done_check, w);
}
