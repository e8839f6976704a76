/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/log_tail.h"

#include "base/base.h"
#include "base/container/logline.h"
#include "cli/common/cli.h"
#include "cli/service/earlier_tasks.h"
#include "cli/text/logprint.h"

enum {
    LINES = 5,
    LINE_BYTES_MAX = 300,
    ANSWER_MS = 3000,
};

/* The exit code says little, because a rollback also stops the tasks that were well. */
static int suspicion_of(const struct task_info *t)
{
    if (str_equal(t->state, "failed") || str_equal(t->state, "waiting") ||
        str_equal(t->health, "unhealthy"))
        return 2;
    return t->restarts > 0;
}

static const struct task_info *find_culprit(const struct task_list_reply *list, int64_t revision,
                                            int64_t task_id)
{
    const struct task_info *worst = NULL;
    for (size_t i = 0; i < list->tasks_n; i++) {
        const struct task_info *t = &list->tasks[i];
        const bool matches =
            task_id != 0 ? t->id == task_id : t->revision == revision && t->run > 0;
        if (matches && (!worst || suspicion_of(t) > suspicion_of(worst)))
            worst = t;
    }
    return worst;
}

/* @kept_on is as in struct logs_request. If @run is 0, all runs count. */
static bool read_tail(struct cli *cli, int64_t task_id, int64_t run, const char *kept_on,
                      struct logs_reply *ret)
{
    const struct logs_request request = {.task_id = task_id,
                                         .run = run,
                                         .only_run = run != 0,
                                         .has_tail = true,
                                         .tail = LINES,
                                         .kept_on = (char *)(uintptr_t)kept_on};
    struct err ignored;
    return cli_call_within(cli, "logs.read", &request, ret, ANSWER_MS, &ignored) == 0;
}

/* A task can leave the state at any moment, so the history is always asked second. */
static bool read_culprit(struct cli *cli, char *service, int64_t revision, int64_t task_id,
                         int64_t run, struct logs_reply *ret)
{
    cleanup_of(task_list_reply) struct task_list_reply list = {0};
    struct err ignored;
    if (task_id != 0 && read_tail(cli, task_id, run, NULL, ret))
        return true;
    if (cli_call(cli, "task.list", &(struct filter_request){.name = service}, &list, &ignored) < 0)
        return false;
    earlier_tasks_add(cli, &service, 1, true, &list);
    const struct task_info *t = find_culprit(&list, revision, task_id);
    return t && (read_tail(cli, t->id, run, NULL, ret) || read_tail(cli, t->id, run, t->node, ret));
}

static void print_tail(struct cli *cli, const char *service, int64_t revision, int64_t task_id,
                       int64_t run)
{
    struct logs_reply reply;
    struct logjoin join = {0};
    if (cli->is_stored ||
        !read_culprit(cli, (char *)(uintptr_t)service, revision, task_id, run, &reply))
        return;
    logjoin_add(&join, reply.lines.data, reply.lines.len);
    for (int i = 0; i < LINES && logjoin_last(&join); i++) {
        cleanup_buf struct buf line = BUF_INIT;
        log_plain(str_or_empty(join.text.data),
                  join.text.len < LINE_BYTES_MAX ? join.text.len : LINE_BYTES_MAX, &line);
        fprintf(stderr, "  %s | %s\n", service, str_or_empty(line.data));
    }
    logjoin_release(&join);
    record_release(&logs_reply_type, &reply);
}

void log_tail_print(struct cli *cli, const char *service, int64_t revision, int64_t task_id)
{
    print_tail(cli, service, revision, task_id, 0);
}

void log_tail_print_run(struct cli *cli, const char *service, const struct failed_run *run)
{
    print_tail(cli, service, 0, run->task_id, run->run);
}
