/* SPDX-License-Identifier: Apache-2.0 */
/* move: a task goes to another member. */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/task_data.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <time.h>

enum {
    TIMEOUT_DEFAULT_MS = 300000,
    POLL_MS = 200,
    GONE_MS = 3000,  /* a slot that is still wanted has a task again by then */
    AWAY_MS = 20000, /* so long may the called member be away */
};

struct move_options {
    bool detach;
    bool live;
    int64_t timeout_ms;
};

struct moving {
    struct cli *cli;
    char *name;
    int64_t task_id; /* of the one that goes */
    char *from;
    bool live;
    char *copying;       /* what its successor last said about copying its data */
    int64_t progress_ms; /* when that was new */
    int64_t gone_ms;     /* since when its slot has had no task; 0: it has one */
    struct progress progress;
};

static const struct task_info *find(const struct task_list_reply *tasks, const char *desired,
                                    int64_t other_than)
{
    for (size_t i = 0; i < tasks->tasks_n; i++)
        if (tasks->tasks[i].id != 0 && tasks->tasks[i].id != other_than &&
            str_equal(tasks->tasks[i].desired, desired))
            return &tasks->tasks[i];
    return NULL;
}

static const struct task_info *find_id(const struct task_list_reply *tasks, int64_t id)
{
    for (size_t i = 0; i < tasks->tasks_n; i++)
        if (tasks->tasks[i].id == id)
            return &tasks->tasks[i];
    return NULL;
}

static int fail_as_gone(const struct moving *m, struct err *err)
{
    return err_set(err, ERR_NOTFOUND, "%s was stopped or removed during the move", m->name);
}

/* One look: shows how far it is. *@ret_done: it serves elsewhere. */
static int look(struct moving *m, const struct task_list_reply *tasks, bool *ret_done,
                struct err *err)
{
    const struct task_info *old = find_id(tasks, m->task_id);
    const struct task_info *next = find(tasks, "run", m->task_id);
    const struct task_info *held = next ? next : find(tasks, "ready", m->task_id);
    bool stays = old && str_equal(old->desired, "run");
    char *line;
    if (stays && !held && !*str_or_empty(old->moves_to))
        return err_set(err, ERR_CONFLICT, "%s stays on %s: %s", m->name, m->from,
                       *str_or_empty(old->move_reason) ? old->move_reason
                                                       : "the move was canceled");
    m->gone_ms = tasks->tasks_n > 0 ? 0 : m->gone_ms ?: clock_boot_ms();
    if (m->gone_ms != 0 && clock_boot_ms() - m->gone_ms >= GONE_MS)
        return fail_as_gone(m, err);
    *ret_done = !stays && next && str_equal(next->state, "running") &&
                !str_equal(next->health, "starting") && !str_equal(next->health, "unhealthy");
    if (*ret_done && str_equal(next->node, m->from))
        return err_set(err, ERR_FAILED,
                       "%s could not move, and has restarted on %s; see 'wherry cluster events'",
                       m->name, m->from);
    if (*ret_done && m->live && next->restored_from != m->task_id)
        return err_set(err, ERR_FAILED,
                       "%s runs on %s, but it may have lost its memory, because the move was "
                       "interrupted; see 'wherry cluster events'",
                       m->name, next->node);
    if (held && task_data_is_on_its_way(held) && !str_equal(held->message, m->copying)) {
        free(m->copying);
        m->copying = str_copy(held->message);
        m->progress_ms = clock_boot_ms();
    }
    if (*ret_done)
        line = str_printf("%s is running on %s", m->name, next->node);
    else if (held)
        line = str_printf("%s: its replacement on %s is %s%s%s", m->name, held->node, held->state,
                          *str_or_empty(held->message) ? ": " : "", str_or_empty(held->message));
    else
        line = str_printf("%s is waiting to leave %s", m->name, m->from);
    progress_show(&m->progress, &line, 1);
    free(line);
    return 0;
}

/* Without @given_ms, it waits for as long as a copy makes progress. */
static int await(struct moving *m, int64_t given_ms, struct err *err)
{
    const int64_t timeout_ms = given_ms ?: TIMEOUT_DEFAULT_MS;
    int64_t start_ms = clock_boot_ms(), answered_ms = start_ms;
    bool done = false;
    int rv = 0;
    progress_init(&m->progress, stdout);
    while (rv == 0 && !done) {
        struct task_list_reply tasks;
        int64_t now_ms = clock_boot_ms();
        rv = cli_call(m->cli, "task.list", &(struct filter_request){.name = m->name}, &tasks, err);
        if (rv == 0) {
            answered_ms = now_ms;
            rv = look(m, &tasks, &done, err);
            record_release(&task_list_reply_type, &tasks);
        } else if (rv == ERR_NOTFOUND) {
            fail_as_gone(m, err);
        } else if (cli_may_retry(rv) && now_ms - answered_ms < AWAY_MS) {
            rv = 0;
        }
        char after[UNITS_TEXT];
        const int64_t since_ms = given_ms ? start_ms : m->progress_ms ?: start_ms;
        if (rv == 0 && !done && now_ms - since_ms >= timeout_ms)
            rv = err_set(
                err, ERR_TIMEOUT,
                "%s has not moved after %s; the move continues in the background, see 'wherry ps'",
                m->name, units_duration(timeout_ms, after));
        else if (rv == 0 && !done)
            nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000}, NULL);
    }
    progress_end(&m->progress);
    return rv;
}

/* The task that is to go, as it is now. */
static int find_old(struct cli *cli, char *name, struct moving *m, struct err *err)
{
    struct task_list_reply tasks;
    if (cli_call(cli, "task.list", &(struct filter_request){.name = name}, &tasks, err) < 0)
        return err->code;
    const struct task_info *old = find(&tasks, "run", 0);
    if (old) {
        m->task_id = old->id;
        m->from = str_copy(old->node);
    }
    record_release(&task_list_reply_type, &tasks);
    return 0;
}

static bool mounts(const struct volume_info *v, const struct moving *m)
{
    for (size_t i = 0; i < v->services_n; i++)
        if (str_starts(m->name, v->services[i]) && m->name[strlen(v->services[i])] == '.')
            return true;
    return false;
}

/* It stayed: when a volume keeps it there, say how that moves. */
static void advise(struct moving *m, const char *to, struct err *err)
{
    struct volume_list_reply reply;
    struct err ignored;
    const struct volume_info *kept = NULL;
    if (cli_call(m->cli, "volume.list", &(struct volume_request){.node = m->from}, &reply,
                 &ignored) < 0)
        return;
    for (size_t i = 0; i < reply.volumes_n && !kept; i++)
        if (reply.volumes[i].home && !reply.volumes[i].anonymous &&
            str_equal(reply.volumes[i].node, m->from) && mounts(&reply.volumes[i], m))
            kept = &reply.volumes[i];
    if (kept) {
        struct err why = *err;
        err_set_from(err, &why, why.code,
                     "%.130s; run 'wherry volume move %.60s %s' to move it with its volume",
                     why.msg, kept->name, *to ? to : "NODE");
    }
    record_release(&volume_list_reply_type, &reply);
}

static int run_move(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct move_options *o = options;
    struct empty reply;
    struct moving m = {.cli = cli, .name = words[0], .live = o->live};
    struct task_move_request request = {
        .name = words[0], .node = words_n > 1 ? words[1] : (char *)(uintptr_t) "", .live = o->live};
    int rv = find_old(cli, words[0], &m, err);
    if (rv == 0)
        rv = cli_call(cli, "task.move", &request, &reply, err);
    if (rv == 0 && o->detach)
        printf("%s is moving%s%s; run 'wherry ps' to check progress.\n", words[0],
               words_n > 1 ? " to " : "", words_n > 1 ? words[1] : "");
    else if (rv == 0)
        rv = await(&m, o->timeout_ms, err);
    if (rv == ERR_CONFLICT && m.from && !o->live)
        advise(&m, request.node, err);
    free(m.from);
    free(m.copying);
    return rv;
}

const struct command command_move = {
    .name = "move",
    .usage = "[--live] [--detach] [--timeout DURATION] STACK.SERVICE.SLOT [NODE]",
    .summary = "move a task to another node",
    .details = "The replacement starts first, and the old task stops once the new one is\n"
               "serving. Without NODE, the scheduler picks a node. If the task does not fit,\n"
               "it stays where it is and the reason is shown. Anonymous and per-replica volumes\n"
               "are copied while the task runs, and it stops first for the last changes.\n"
               "\n"
               "With --live, the task is paused and goes on with its memory on the other node.\n"
               "Named volumes that only it uses go along, if NODE is given. This is\n"
               "experimental, and requires CRIU on both nodes. If it fails, the task goes on\n"
               "where it was.",
    .examples = "  wherry service move app.web.2 n3\n"
                "  wherry service move --live app.cache.1 n2\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct move_options, ARG_FLAG, live, 0, "live", NULL,
                       "keep the task's memory (experimental)"),
            ARG_OPTION(struct move_options, ARG_FLAG, detach, 'd', "detach", NULL, "do not wait"),
            ARG_OPTION(struct move_options, ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                       "how long to wait (default 5m without progress of a copy)"),
            ARG_END,
        },
    .options_size = sizeof(struct move_options),
    .words_min = 1,
    .words_max = 2,
    .run = run_move,
};
