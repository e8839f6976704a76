/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_mounts.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/storage_watch.h"
#include "node/task/storage/task_storage.h"
#include "runtime/container/mounts/mounted_directory.h"
#include "store/storage/host_path.h"

enum {
    PERIOD_MS = 10000,
    GATHER_MS = 200,
    PATH_SHOWN_MAX = 80,
};

#define KEY "mounts of tasks"

/* One run of a task. */
struct task_run {
    int64_t task_id, run;
    char id[AGENT_ID_BYTES];
    struct task_storage storage;
    struct mounted_directory *seen; /* for each mount */
    char replaced[PATH_SHOWN_MAX];  /* the first path that was; "": none */
    int64_t sequence;               /* of its last report about that */
};

struct watch_mounts {
    struct daemon *daemon;
    struct task_run *tasks; /* the job's while it runs */
    size_t n;
    int64_t begun, finished; /* checks */
};

static void release_tasks(void *data)
{
    struct watch_mounts *w = data;
    for (size_t i = 0; i < w->n; i++) {
        task_storage_release(&w->tasks[i].storage);
        free(w->tasks[i].seen);
    }
    free(w->tasks);
}

static struct task_run take_run(struct watch_mounts *w, const struct agent_view *a)
{
    struct task_run task = {.task_id = a->task_id, .run = a->run};
    for (size_t i = 0; i < w->n; i++)
        if (w->tasks[i].task_id == a->task_id && w->tasks[i].run == a->run) {
            task = w->tasks[i];
            w->tasks[i] = (struct task_run){0};
            return task;
        }
    memcpy(task.id, a->id, sizeof(task.id));
    task_storage_read(w->daemon, &a->spec, false, false, &task.storage);
    task.seen = mem_alloc(task.storage.mounts_n, sizeof(*task.seen));
    return task;
}

/* Returns how many mounts there are to check. */
static size_t read_tasks(struct watch_mounts *w)
{
    struct task_run *tasks = NULL;
    size_t n = 0, mounts = 0;
    for (const struct agent_view *a = reconcile_agents(w->daemon->task->reconcile); a; a = a->next)
        if (a->phase == AGENT_RUN && a->step == 0 && a->spec.mounts_n > 0) {
            ARRAY_ADD(tasks, n) = take_run(w, a);
            mounts += tasks[n - 1].storage.mounts_n;
        }
    release_tasks(w);
    w->tasks = tasks;
    w->n = n;
    return mounts;
}

static void check_task(struct runtime *rt, struct task_run *task, int inotify_fd)
{
    task->replaced[0] = '\0';
    for (size_t i = 0; i < task->storage.mounts_n; i++) {
        const struct stored_mount *m = &task->storage.mounts[i];
        cleanup_free char *whole = storage_identity_path(rt, m->use.key);
        cleanup_free char *path = str_printf("%s%s%s", whole, *m->subpath ? "/" : "", m->subpath);
        bool replaced = *m->target && mounted_directory_is_replaced(rt, task->id, path, m->target,
                                                                    &task->seen[i]);
        /* The system replaces files such as /etc/localtime all the time. A file inside a volume
         * belongs to the programs that write there. */
        const bool is_routine =
            task->seen[i].is_file && (*m->subpath || host_path_kind(path) != PATH_KIND_DATA);
        if (replaced && !is_routine && !*task->replaced)
            str_shorten(task->replaced, sizeof(task->replaced), path);
        /* For what an older release started, and what another machine writes over the network. */
        if (!replaced && !m->check_only)
            storage_identity_survey(rt, &m->use, inotify_fd);
    }
}

static void check_tasks(struct watched *item)
{
    struct watch_mounts *w = item->data;
    for (size_t i = 0; i < w->n; i++)
        check_task(w->daemon->runtime, &w->tasks[i], item->inotify_fd);
}

static void tell_agent(struct watch_mounts *w, struct task_run *task)
{
    const struct agent_view *a = reconcile_find(w->daemon->task->reconcile, task->task_id);
    if (!a || a->phase != AGENT_RUN || a->run != task->run)
        return;
    int64_t before = a->sequence;
    if (*task->replaced) {
        char note[sizeof(a->note)];
        snprintf(note, sizeof(note), "%s was replaced or deleted; the task still has the old one",
                 task->replaced);
        reconcile_note(a->daemon->task->reconcile, a->task_id, REASON_STORAGE_REPLACED, note);
    } else if (*a->note && a->note_reason == REASON_STORAGE_REPLACED) {
        reconcile_note(a->daemon->task->reconcile, a->task_id, REASON_NONE, "");
    }
    if (a->sequence != before)
        task->sequence = a->sequence;
}

static void report(struct watched *item)
{
    struct watch_mounts *w = item->data;
    w->finished = w->begun;
    for (size_t i = 0; i < w->n; i++)
        tell_agent(w, &w->tasks[i]);
    storage_watch_tick(item, PERIOD_MS);
    waiters_wake(w->daemon->waiters);
}

static bool prepare(struct watched *item)
{
    struct watch_mounts *w = item->data;
    w->begun++;
    if (read_tasks(w) > 0)
        return true;
    w->finished = w->begun;
    return false;
}

static const struct watch_kind kind = {
    .data_bytes = sizeof(struct watch_mounts),
    .pool = POOL_CHECKS,
    .prepare = prepare,
    .work = check_tasks,
    .report = report,
    .release = release_tasks,
};

void watch_mounts_start(struct daemon *d)
{
    ((struct watch_mounts *)storage_watch_add(d, &kind, KEY)->data)->daemon = d;
}

void watch_mounts_wake(struct daemon *d)
{
    struct watched *item = storage_watch_find(d, KEY);
    if (item && !storage_watch_is_due(item))
        storage_watch_check_in(item, GATHER_MS);
}

/* --- for callers ------------------------------------------------------------------------------ */

struct refresh {
    const struct watch_mounts *mounts;
    int64_t check; /* the first that began after the call */
    void (*done)(void *arg);
    void *arg;
};

static bool is_reported(const struct watch_mounts *w)
{
    for (size_t i = 0; i < w->n; i++) {
        cleanup_of(task) struct task row = {0};
        if (w->tasks[i].sequence > 0 &&
            store_get(w->daemon->store, TABLE_TASK, w->tasks[i].task_id, &row) == 0 &&
            row.sequence < w->tasks[i].sequence)
            return false;
    }
    return true;
}

static bool poll_refresh(void *arg, bool last)
{
    struct refresh *r = arg;
    const struct watch_mounts *w = r->mounts;
    if (!last && (w->finished < r->check || !is_reported(w)))
        return false;
    r->done(r->arg);
    free(r);
    return true;
}

void watch_mounts_refresh(struct daemon *d, void (*done)(void *arg), void *arg)
{
    struct watched *item = d->stopping ? NULL : storage_watch_find(d, KEY);
    if (!item) {
        done(arg);
        return;
    }
    const struct watch_mounts *w = item->data;
    struct refresh *r = mem_alloc(1, sizeof(*r));
    *r = (struct refresh){.mounts = w, .check = w->begun + 1, .done = done, .arg = arg};
    storage_watch_check_now(item);
    waiters_add(d->waiters, STORAGE_REFRESH_MS, poll_refresh, r);
}
