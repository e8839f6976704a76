/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/layer_plan.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "node/plan/dangers.h"
#include "node/plan/risks.h"
#include "store/spec/spec_change.h"
#include "store/storage/host_path.h"
#include "store/storage/storage.h"
#include "store/task/task_layer.h"

static void put_written(const struct written_files *files, struct buf *out)
{
    buf_puts(out, "has written ");
    if (files->bytes >> 20 > 0)
        buf_printf(out, "about %" PRId64 " MiB of ", files->bytes >> 20);
    buf_puts(out, "files to ");
    written_files_describe(files, out);
    buf_puts(out, ", outside any volume");
}

static void put_cure(const struct written_files *files, const char *service, struct buf *out)
{
    cleanup_buf struct buf line = BUF_INIT;
    if (written_files_advise(files, service, &line))
        buf_printf(out, "; if they matter, add '%s' to the service", line.data);
}

/* --- a deploy --------------------------------------------------------------------------------- */

/* A task with data, and its service as the deploy leaves it. */
struct layer_writer {
    const struct task *task;
    const struct spec *spec;
    const struct service *service;
    const struct written_files *files;
    struct written_files exposed; /* those of @files that the service has no mount for */
    const struct plan_facts *facts;
};

static void for_each_writer(const struct plan_states *states, const char *stack,
                            const struct plan_facts *facts,
                            void (*visit)(const struct layer_writer *w, void *arg), void *arg)
{
    struct task *tasks;
    size_t n;
    store_list(states->before, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct written_files *files = plan_facts_written(facts, &tasks[i]);
        if (!files || !str_equal(tasks[i].stack, stack))
            continue;
        cleanup_of(spec) struct spec spec = {0};
        cleanup_of(service) struct service service = {0};
        struct layer_writer w = {&tasks[i], &spec, &service, files, {0}, facts};
        if (store_task_spec(states->before, w.task, &spec) < 0 ||
            store_get(states->after, TABLE_SERVICE, w.task->service_id, &service) < 0 ||
            !task_layer_matters(&spec) || service.spec.no_affinity)
            continue;
        for (size_t k = 0; k < files->directories_n; k++)
            if (!risks_is_mounted_over(&service.spec, files->directories[k]))
                LIST_ADD(w.exposed.directories) = str_copy(files->directories[k]);
        visit(&w, arg);
        written_files_cleanup(&w.exposed);
    }
    record_free_list(&task_type, tasks, n);
}

static void warn_once(const struct layer_writer *w, enum deploy_level level, const char *fate,
                      struct plan_reply *reply)
{
    cleanup_free char *title = str_printf("%s.%s", w->task->stack, w->task->service);
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t i = 0; i < reply->findings_n; i++)
        if (reason_parse(reply->findings[i].reason) == REASON_WRITTEN_FILES &&
            str_equal(reply->findings[i].object, title))
            return;
    put_written(w->files, &text);
    buf_printf(&text, ": %s", fate);
    put_cure(&w->exposed, w->task->service, &text);
    dangers_add(reply, level, REASON_WRITTEN_FILES, title, "%s %s", title, text.data);
}

static bool overlaps_written(const struct written_files *files, const char *target)
{
    cleanup_free char *path = host_path_clean(str_or_empty(target));
    for (size_t i = 0; i < files->directories_n; i++)
        if (!str_equal(files->directories[i], WRITTEN_ELSEWHERE) &&
            (fileset_below(path, files->directories[i]) ||
             fileset_below(files->directories[i], path)))
            return true;
    return false;
}

/* A new volume says that the files are data, and the program finds it without them. */
static bool gets_volume_over_files(const struct layer_writer *w)
{
    const struct spec *new = &w->service->spec;
    const struct surveyed_image *was = plan_facts_any_image(w->facts, w->spec);
    const struct surveyed_image *is = plan_facts_any_image(w->facts, new);
    for (size_t i = 0; i < new->mounts_n; i++) {
        cleanup_free char *path = host_path_clean(new->mounts[i].target);
        if (!new->mounts[i].read_only && storage_of_mount(&new->mounts[i], NULL) != STORAGE_COPY &&
            !risks_is_mounted_over(w->spec, path) && overlaps_written(w->files, path))
            return true;
    }
    /* Nobody sees in the file that an image has a new VOLUME, so a doubt is enough. */
    const bool may_be_anywhere =
        names_include(w->files->directories, w->files->directories_n, WRITTEN_ELSEWHERE);
    for (size_t i = 0; was && is && i < is->volumes_n; i++) {
        cleanup_free char *path = host_path_clean(str_or_empty(is->volumes[i]));
        if (!plan_facts_declares(was, path) && !risks_is_mounted_over(new, path) &&
            (may_be_anywhere || overlaps_written(w->files, path)))
            return true;
    }
    return false;
}

static void warn_of_replacement(const struct layer_writer *w, void *arg)
{
    if (w->task->desired != DESIRED_RUN)
        return;
    const enum deploy_level level =
        !w->service->removed && gets_volume_over_files(w) ? DEPLOY_DANGEROUS : DEPLOY_WARNING;
    if (!task_layer_is_kept(w->task, w->spec, w->service))
        warn_once(w, level,
                  level == DEPLOY_DANGEROUS
                      ? "this deploy deletes them, and the service gets an empty volume"
                      : "this deploy deletes them with their container",
                  arg);
    else if (spec_change(w->spec, &w->service->spec) == SPEC_REPLACE)
        warn_once(w, level,
                  "this deploy keeps them as old data, which 'wherry volume old restore NAME "
                  "VOLUME' puts into a volume",
                  arg);
}

static void warn_of_exposure(const struct layer_writer *w, void *arg)
{
    if (w->task->desired == DESIRED_RUN)
        warn_once(w, DEPLOY_WARNING, "a task that replaces it starts without them", arg);
}

void layer_plan_deploy(const struct plan_states *states, const char *stack,
                       const struct plan_facts *facts, struct plan_reply *reply)
{
    for_each_writer(states, stack, facts, warn_of_replacement, reply);
}

void layer_plan_exposure(const struct plan_states *states, const char *stack,
                         const struct plan_facts *facts, struct plan_reply *reply)
{
    for_each_writer(states, stack, facts, warn_of_exposure, reply);
}

/* A task that the deploy replaces counts too, because the next one will write the same. */
static void add_layer_risk(const struct layer_writer *w, void *arg)
{
    struct risks *risks = arg;
    const struct service *s = w->service;
    cleanup_buf struct buf line = BUF_INIT;
    if (s->removed || !task_layer_matters(&s->spec))
        return;
    for (size_t i = 0; i < w->exposed.directories_n; i++)
        phrases_add(&risks->causes, "no volume has the files in", "%s of %s.%s",
                    w->exposed.directories[i], s->stack, s->name);
    if (written_files_advise(&w->exposed, s->name, &line))
        phrases_add(&risks->advice, "add", "'%s' to %s.%s", line.data, s->stack, s->name);
}

void layer_plan_risks(const struct plan_states *states, const char *stack,
                      const struct plan_facts *facts, struct risks *risks)
{
    for_each_writer(states, stack, facts, add_layer_risk, risks);
}

/* --- a restart -------------------------------------------------------------------------------- */

/* What tasks have reported can be a minute old, so it does not count here. */
void layer_plan_restart(struct store *store, const struct service *service,
                        struct plan_reply *reply)
{
    cleanup_free char *title = str_printf("%s.%s", service->stack, service->name);
    if (task_layer_restart_deletes(store, service))
        dangers_add(
            reply, DEPLOY_DANGEROUS, REASON_WRITTEN_FILES, title,
            "the disk quota of %s is used up, so a restart deletes all files that %s has written "
            "outside its volumes; to keep them, free some space or raise the quota first",
            service->stack, title);
}

/* --- a drain ---------------------------------------------------------------------------------- */

static bool leaves_layer(struct store *store, const struct task *task, bool live)
{
    cleanup_of(service) struct service service = {0};
    struct service *all = NULL;
    size_t n = 0;
    if (!risks_task_counts(task) ||
        store_get(store, TABLE_SERVICE, task->service_id, &service) < 0 ||
        !task_layer_matters(&service.spec))
        return false;
    if (!live || service.spec.mode != MODE_REPLICATED)
        return true;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &all, &n);
    const bool restarts = live_move_obstacle(&service, task, all, n) != NULL;
    record_free_list(&service_type, all, n);
    return restarts;
}

void layer_plan_drain(struct store *store, int64_t node_id, bool live,
                      const struct plan_facts *facts, struct plan_reply *reply)
{
    cleanup_of(node) struct node node = {0};
    struct task *tasks;
    size_t n;
    if (store_get(store, TABLE_NODE, node_id, &node) < 0 || node.availability == AVAILABLE_DRAIN)
        return;
    store_list(store, TABLE_TASK, BY_NODE_ID, node_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *t = &tasks[i];
        const struct written_files *files = plan_facts_written(facts, t);
        struct buf text = BUF_INIT;
        if (!files || !leaves_layer(store, t, live))
            continue;
        put_written(files, &text);
        buf_printf(&text, ": they stay on %s as old data, and its next task starts without them",
                   node.name);
        put_cure(files, t->service, &text);
        LIST_ADD(reply->items) = (struct plan_item){
            .action = str_copy("data"),
            .object = str_printf("%s.%s.%" PRId64, t->stack, t->service, t->slot),
            .node = str_copy(node.name),
            .detail = buf_take(&text),
            .reason = str_copy(reason_name(REASON_WRITTEN_FILES))};
    }
    record_free_list(&task_type, tasks, n);
}
