/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/path_survey.h"

#include "base/base.h"
#include "node/api/deploy/bind_homes.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/foresee.h"
#include "node/task/storage/path_check.h"
#include "store/level.h"

enum {
    WAIT_MS = 6000,
};

struct asking {
    struct path_survey *survey;
    size_t waiting;
    void (*cb)(void *arg);
    void *arg;
};

struct question {
    struct asking *asking;
    int64_t node_id;
    struct path_check_reply reply;
};

static void count_answer(struct asking *asking)
{
    if (--asking->waiting > 0)
        return;
    asking->cb(asking->arg);
    free(asking);
}

static void on_answered(void *arg)
{
    struct question *q = arg;
    LIST_ADD(q->asking->survey->reports) =
        (struct change_path_report){.node_id = q->node_id,
                                    .observations = q->reply.observations,
                                    .observations_n = q->reply.observations_n};
    count_answer(q->asking);
    free(q);
}

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    struct question *q = arg;
    struct err ignored = {0};
    if (err->code == 0 && reply_get_err(reply, &ignored) == 0)
        record_decode(&path_check_reply_type, reply->body.data, reply->body.len, false, &q->reply,
                      &ignored);
    on_answered(q);
}

static void check_here(void *arg)
{
    struct question *q = arg;
    for (size_t i = 0; i < q->reply.observations_n; i++)
        path_check(&q->reply.observations[i]);
}

static void ask(struct daemon *d, struct asking *asking, int64_t node_id,
                const struct path_check_request *request)
{
    cleanup_buf struct buf body = BUF_INIT;
    cleanup_free char *method = str_copy("path.check");
    struct question *q = mem_alloc(1, sizeof(*q));
    *q = (struct question){.asking = asking, .node_id = node_id};
    asking->waiting++;
    if (node_id == d->id) {
        for (size_t i = 0; i < request->paths_n; i++)
            LIST_ADD(q->reply.observations) =
                (struct path_observation){.path = str_copy(request->paths[i])};
        daemon_job(d, POOL_CALLS, check_here, on_answered, q);
        return;
    }
    record_encode(&path_check_request_type, request, &body);
    struct call call = {.verb = method, .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, node_id, &call, WAIT_MS, on_reply, q);
}

static void add_paths(struct path_check_request *request, const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    for (size_t i = 0; i < uses.n; i++) {
        bool listed = false;
        for (size_t k = 0; k < request->paths_n && !listed; k++)
            listed = str_equal(request->paths[k], uses.list[i].path);
        if (!listed)
            LIST_ADD(request->paths) = steal(&uses.list[i].path);
    }
}

void path_survey_run(struct daemon *d, const struct deploy_request *request,
                     struct path_survey *survey, void (*cb)(void *arg), void *arg)
{
    cleanup_of(path_check_request) struct path_check_request paths = {0};
    struct asking *asking = mem_alloc(1, sizeof(*asking));
    struct node *nodes = NULL;
    size_t n = 0;
    *asking = (struct asking){.survey = survey, .waiting = 1, .cb = cb, .arg = arg};
    for (size_t i = 0; i < request->services_n; i++)
        add_paths(&paths, &request->services[i].spec);
    for (size_t i = 0; i < request->own_volumes_n; i++) {
        char *bound = bind_homes_directory(d->store, request, &request->own_volumes[i]);
        if (bound)
            LIST_ADD(paths.paths) = bound;
    }
    if (paths.paths_n > 0 && store_level(d->store) >= HOST_PATH_LEVEL)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (!nodes[i].witness && nodes[i].status == NODE_UP)
            ask(d, asking, nodes[i].id, &paths);
    record_free_list(&node_type, nodes, n);
    count_answer(asking);
}

void path_survey_apply(const struct path_survey *survey, struct store *copy)
{
    struct err ignored;
    for (size_t i = 0; i < survey->reports_n; i++) {
        const struct change_path_report *all = &survey->reports[i];
        for (size_t at = 0; at < all->observations_n; at += PATH_REPORT_MAX) {
            size_t left = all->observations_n - at;
            const struct change_path_report part = {
                .node_id = all->node_id,
                .observations = all->observations + at,
                .observations_n = left < PATH_REPORT_MAX ? left : PATH_REPORT_MAX};
            foresee_apply(copy, store_time_ms(copy), CHANGE_PATH_REPORT, &part, &ignored);
        }
    }
}

void path_survey_release(struct path_survey *survey)
{
    record_free_list(&change_path_report_type, survey->reports, survey->reports_n);
    *survey = (struct path_survey){0};
}
