/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage_watch.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/shorten.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/task/agent.h"
#include "node/task/daemon_parts.h"
#include "node/task/reconcile.h"
#include "node/task/storage_survey.h"
#include "node/task/task_storage.h"
#include "runtime/container/mount_replaced.h"
#include "store/host_path.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    PERIOD_MS = 10000,
    GATHER_MS = 200,
    PATH_SHOWN_MAX = 80,
};

/* One run of a task. */
struct watched {
    int64_t task_id, run;
    char id[sizeof(((struct agent *)0)->id)];
    struct task_storage storage;
    struct mounted_directory *seen; /* for each mount */
    char replaced[PATH_SHOWN_MAX];  /* the first path that was; "": none */
    int64_t sequence;               /* of its last report about that */
};

struct storage_watch {
    struct daemon *daemon;
    struct storage_survey *survey;
    struct controller *controller;
    struct watched *tasks; /* the job's while it runs */
    size_t n;
    int inotify_fd;          /* the job's own copy of the survey's */
    int64_t begun, finished; /* checks */
};

static void release_tasks(struct storage_watch *w)
{
    for (size_t i = 0; i < w->n; i++) {
        task_storage_release(&w->tasks[i].storage);
        free(w->tasks[i].seen);
    }
    free(w->tasks);
}

static struct watched take_watched(struct storage_watch *w, const struct agent *a)
{
    struct watched task = {.task_id = a->task_id, .run = a->run};
    for (size_t i = 0; i < w->n; i++)
        if (w->tasks[i].task_id == a->task_id && w->tasks[i].run == a->run) {
            task = w->tasks[i];
            w->tasks[i] = (struct watched){0};
            return task;
        }
    memcpy(task.id, a->id, sizeof(task.id));
    task_storage_read(w->daemon, &a->spec, false, false, &task.storage);
    task.seen = mem_alloc(task.storage.mounts_n, sizeof(*task.seen));
    return task;
}

/* Returns how many mounts there are to check. */
static size_t read_tasks(struct storage_watch *w)
{
    struct watched *tasks = NULL;
    size_t n = 0, mounts = 0;
    for (const struct agent *a = reconcile_agents(w->daemon->task->reconcile); a; a = a->next)
        if (a->phase == AGENT_RUN && a->step == 0 && a->spec.mounts_n > 0) {
            ARRAY_ADD(tasks, n) = take_watched(w, a);
            mounts += tasks[n - 1].storage.mounts_n;
        }
    release_tasks(w);
    w->tasks = tasks;
    w->n = n;
    return mounts;
}

static void check_task(struct runtime *rt, struct watched *task, int inotify_fd)
{
    task->replaced[0] = '\0';
    for (size_t i = 0; i < task->storage.mounts_n; i++) {
        const struct stored_mount *m = &task->storage.mounts[i];
        cleanup_free char *whole = storage_identity_path(rt, m->use.key);
        cleanup_free char *path = str_printf("%s%s%s", whole, *m->subpath ? "/" : "", m->subpath);
        bool replaced =
            *m->target && mount_is_replaced(rt, task->id, path, m->target, &task->seen[i]);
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

static void work_check(void *arg)
{
    struct storage_watch *w = arg;
    for (size_t i = 0; i < w->n; i++)
        check_task(w->daemon->runtime, &w->tasks[i], w->inotify_fd);
    if (w->inotify_fd >= 0)
        close(w->inotify_fd);
}

static void tell_agent(struct storage_watch *w, struct watched *task)
{
    struct agent *a = reconcile_find(w->daemon->task->reconcile, task->task_id);
    if (!a || a->phase != AGENT_RUN || a->run != task->run)
        return;
    int64_t before = a->sequence;
    if (*task->replaced) {
        a->note_reason = REASON_STORAGE_REPLACED;
        snprintf(a->note, sizeof(a->note),
                 "%s was replaced or deleted; the task still has the old one", task->replaced);
        agent_say(a, TASK_RUNNING, a->note_reason, a->note);
    } else if (*a->note && a->note_reason == REASON_STORAGE_REPLACED) {
        a->note[0] = '\0';
        agent_say(a, TASK_RUNNING, REASON_NONE, "");
    }
    if (a->sequence != before)
        task->sequence = a->sequence;
}

static void done_check(void *arg)
{
    struct storage_watch *w = arg;
    w->finished = w->begun;
    if (controller_is_stopped(w->controller))
        return;
    for (size_t i = 0; i < w->n; i++)
        tell_agent(w, &w->tasks[i]);
    controller_tick(w->controller, PERIOD_MS);
    waiters_wake(w->daemon->waiters);
}

static void step(void *self)
{
    struct storage_watch *w = self;
    w->begun++;
    if (read_tasks(w) == 0) {
        w->finished = w->begun;
        return;
    }
    int fd = storage_survey_fd(w->survey);
    w->inotify_fd = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 0);
    controller_job(w->controller, POOL_CHECKS, work_check, done_check, w);
}

static void release(void *self)
{
    struct storage_watch *w = self;
    release_tasks(w);
    free(w);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .gather_ms = GATHER_MS,
    .step = step,
    .release = release,
};

struct storage_watch *storage_watch_new(struct daemon *d, struct storage_survey *survey)
{
    struct storage_watch *w = mem_alloc(1, sizeof(*w));
    w->daemon = d;
    w->survey = survey;
    w->controller = controller_new(d, &ops, w);
    return w;
}

void storage_watch_wake(struct storage_watch *w)
{
    if (w && controller_due_in_ms(w->controller) < 0)
        controller_wake(w->controller);
}

/* --- for callers ------------------------------------------------------------------------------ */

struct refresh {
    struct daemon *daemon;
    int64_t check; /* the first that began after the call */
    void (*done)(void *arg);
    void *arg;
};

static bool is_reported(const struct storage_watch *w)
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
    const struct storage_watch *w = reconcile_storage_watch(r->daemon->task->reconcile);
    if (w && !last && (w->finished < r->check || !is_reported(w)))
        return false;
    r->done(r->arg);
    free(r);
    return true;
}

void storage_watch_refresh(struct daemon *d, void (*done)(void *arg), void *arg)
{
    struct storage_watch *w = reconcile_storage_watch(d->task->reconcile);
    if (!w) {
        done(arg);
        return;
    }
    struct refresh *r = mem_alloc(1, sizeof(*r));
    *r = (struct refresh){.daemon = d, .check = w->begun + 1, .done = done, .arg = arg};
    if (controller_is_busy(w->controller)) {
        controller_wake_in(w->controller, 0);
    } else {
        controller_rest(w->controller);
        step(w);
    }
    waiters_add(d->waiters, STORAGE_REFRESH_MS, poll_refresh, r);
}
