/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/service/log_tail.h"
#include "cli/service/rollout.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"

#include <time.h>

enum {
    TURN_MS = 1000, /* judged again after this even when nothing changed */
    STEADY_TURN_MS = 150,
    PAUSE_MS = 100, /* at least, between two looks at a busy cluster */
    TIMEOUT_DEFAULT_MS = 300000,
    AWAY_MS = 20000, /* so long may the member be away */
};

struct waiting {
    struct cli *cli;
    const struct rollout_request *request;
    struct progress progress;
    struct rollout *rollouts; /* by request->names */
    int64_t start_ms;
    int64_t index;
    int64_t away_since_ms; /* 0: the member answers */
    bool steadying;        /* something runs and may soon count as done */
    bool away;             /* what is removed has tasks on members that are down */
    char **lines;          /* of this look */
    size_t lines_n;
    int width; /* of the longest name so far */
};

static void sleep_ms(int64_t ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
}

/* --- one look ----------------------------------------------------------------------------------
 */

struct look {
    struct service_list_reply services;
    struct task_list_reply tasks;
};

static void look_release(struct look *look)
{
    record_release(&service_list_reply_type, &look->services);
    record_release(&task_list_reply_type, &look->tasks);
}

static int look_take(struct cli *cli, const char *filter, struct look *look, struct err *err)
{
    struct filter_request request = {.name = (char *)(uintptr_t)filter};
    *look = (struct look){0};
    int rv = cli_brief(cli, "service.list", &request, &look->services, err);
    if (rv == 0)
        rv = cli_call(cli, "task.list", &request, &look->tasks, err);
    if (rv < 0)
        look_release(look);
    return rv;
}

static const struct service_info *find_service(const struct look *look, const char *name)
{
    for (size_t i = 0; i < look->services.services_n; i++)
        if (str_equal(look->services.services[i].name, name))
            return &look->services.services[i];
    return NULL;
}

static bool is_waited_for(const struct rollout_request *request, const char *name)
{
    for (size_t i = 0; i < request->names_n; i++)
        if (strcmp(request->names[i], name) == 0)
            return true;
    return false;
}

/* --- what is shown -----------------------------------------------------------------------------
 */

static bool is_leaving(const struct waiting *w, const struct service_info *s)
{
    return s->removed && !is_waited_for(w->request, s->name);
}

static void widen(struct waiting *w, const char *name)
{
    if ((int)strlen(name) > w->width)
        w->width = (int)strlen(name);
}

static void fit_width(struct waiting *w, const struct look *look)
{
    for (size_t i = 0; i < w->request->names_n; i++)
        widen(w, w->request->names[i]);
    for (size_t i = 0; i < look->services.services_n; i++)
        if (is_leaving(w, &look->services.services[i]))
            widen(w, look->services.services[i].name);
}

/* What is left of @s: tasks that are ending, and those on members that are down, which *@ret_nodes
 * names: "n2, n3". */
static int64_t count_left(const struct look *look, const struct service_info *s, int64_t *ret_away,
                          struct buf *ret_nodes)
{
    int64_t left = 0;
    const char *last = "";
    for (size_t i = 0; i < look->tasks.tasks_n; i++) {
        const struct task_info *t = &look->tasks.tasks[i];
        if (!str_equal(t->service, s->name))
            continue;
        left += !t->away;
        *ret_away += t->away;
        if (t->away && !str_equal(t->node, last))
            buf_printf(ret_nodes, "%s%s", ret_nodes->len ? ", " : "", t->node);
        last = t->away ? t->node : last;
    }
    return left;
}

/* Services that go away: those that a deploy prunes, or all. Nobody waits for members that are
 * down. Returns how many are to be waited for. */
static size_t add_removed(struct waiting *w, const struct look *look)
{
    size_t n = 0;
    for (size_t i = 0; i < look->services.services_n; i++) {
        const struct service_info *s = &look->services.services[i];
        cleanup_buf struct buf nodes = BUF_INIT;
        int64_t away = 0;
        if (!is_leaving(w, s))
            continue;
        int64_t left = count_left(look, s, &away, &nodes);
        if (left == 0 && away > 0) {
            LIST_ADD(w->lines) = str_printf(
                "%-*s  removed; %" PRId64 " task%s on %s, which is down, stop%s when it is back up",
                w->width, s->name, away, away == 1 ? "" : "s", nodes.data, away == 1 ? "s" : "");
            w->away = true;
            continue;
        }
        LIST_ADD(w->lines) = str_printf("%-*s  removing, %" PRId64 " task%s left", w->width,
                                        s->name, left, left == 1 ? "" : "s");
        n++;
    }
    return n;
}

/* --- the wait ----------------------------------------------------------------------------------
 */

struct tally {
    size_t going;
    size_t failed;
    bool is_back; /* what was to be gone has been deployed again */
};

/* True when no other service came or comes up that @r may be waiting for. */
static bool is_alone(const struct waiting *w, const struct rollout *r)
{
    for (size_t i = 0; i < w->request->names_n; i++) {
        const struct rollout *other = &w->rollouts[i];
        if (other != r && other->moved && !other->ends && other->verdict != VERDICT_FAILED)
            return false;
    }
    return true;
}

static bool is_excused(const struct waiting *w, const struct rollout *r)
{
    for (size_t i = 0; i < w->request->names_n; i++) {
        const struct rollout *other = &w->rollouts[i];
        if (other != r && other->starting && !other->ends && other->verdict == VERDICT_GOING)
            return true;
    }
    return false;
}

static int64_t left_ms(const struct waiting *w)
{
    return w->start_ms + (w->request->timeout_ms ?: TIMEOUT_DEFAULT_MS) - clock_boot_ms();
}

static struct tally judge(struct waiting *w, const struct look *look)
{
    struct tally tally = {0};
    int64_t now = clock_boot_ms();
    fit_width(w, look);
    w->steadying = false;
    for (size_t i = 0; i < w->request->names_n; i++) {
        struct rollout *r = &w->rollouts[i];
        r->alone = is_alone(w, r);
        r->excused = is_excused(w, r);
        r->is_last = left_ms(w) <= TURN_MS;
        const struct service_info *s = find_service(look, r->name);
        rollout_judge(r, s, look->tasks.tasks, look->tasks.tasks_n, now);
        if (w->request->timeout_ms == 0 && r->updated_ms > w->start_ms)
            w->start_ms = r->updated_ms;
        if (w->request->may_be_removed && (!s || s->removed))
            r->verdict = VERDICT_DONE;
        LIST_ADD(w->lines) = str_printf("%-*s  %s", w->width, r->name, r->line);
        tally.failed += r->verdict == VERDICT_FAILED;
        tally.going += r->verdict == VERDICT_GOING;
        w->steadying |= r->verdict == VERDICT_GOING && r->good_since_ms != 0;
    }
    w->away = false;
    if (w->request->removed || w->request->gone)
        tally.going += add_removed(w, look);
    tally.is_back =
        w->request->gone && look->services.services_n > 0 && tally.going == 0 && !w->away;
    progress_show(&w->progress, w->lines, w->lines_n);
    while (w->lines_n > 0)
        free(w->lines[--w->lines_n]);
    return tally;
}

/* Show how far the rollout of @r is, or with @advises what undoes it, if it has one. */
static void explain_rollout(struct waiting *w, const struct rollout *r, bool advises)
{
    cleanup_of(why_reply) struct why_reply why = {0};
    cli_call(w->cli, "service.why", &(struct filter_request){.name = r->name}, &why,
             &(struct err){0});
    for (const struct why_item *item = why.items; item && item < why.items + why.items_n; item++) {
        if (str_equal(item->state, "rollout") && !advises)
            cli_warn("%s: %s", r->name, item->cause);
        else if (str_equal(item->state, "rollout") && *str_or_empty(item->advice))
            cli_warn("%s", item->advice);
    }
}

static void explain_failure(struct waiting *w, const struct rollout *r)
{
    cli_warn("%s", r->reason);
    if (r->culprit != 0 || r->back)
        log_tail_print(w->cli, r->name, r->revision, r->culprit);
    explain_rollout(w, r, true);
}

/* An entry script that failed halfway often skips the rest of its work the second time. */
static void warn_of_recovery(const struct waiting *w, const struct look *look, const char *service)
{
    for (size_t i = 0; i < look->tasks.tasks_n && w->request->index != 0; i++) {
        const struct task_info *t = &look->tasks.tasks[i];
        if (t->recovered_from.index <= w->request->index || !str_equal(t->service, service))
            continue;
        cli_warn("%s failed and was restarted, so its setup may be incomplete: %s", t->name,
                 str_or_empty(t->recovered_from.message));
        log_tail_print_run(w->cli, service, &t->recovered_from);
        return;
    }
}

/* Services that run may still have a problem that `wherry status` reports. */
static void warn_of_problems(const struct waiting *w, const struct look *look)
{
    for (size_t i = 0; i < w->request->names_n; i++) {
        const struct service_info *s = find_service(look, w->request->names[i]);
        if (s && (str_equal(s->condition, "failing") || str_equal(s->condition, "degraded")))
            cli_warn("%s: %s", s->name, str_or_empty(s->problem));
        warn_of_recovery(w, look, w->request->names[i]);
    }
}

/* Services that write to storage keep their new revision, and only the history says so. */
static void warn_of_partial_rollback(struct waiting *w)
{
    cleanup_of(stack_history_reply) struct stack_history_reply history = {0};
    const struct name_request request = {(char *)(uintptr_t)w->request->filter};
    if (!w->request->deploy ||
        cli_call(w->cli, "stack.history", &request, &history, &(struct err){0}) < 0)
        return;
    const struct deploy_info *last =
        history.deploys_n ? &history.deploys[history.deploys_n - 1] : NULL;
    if (last && last->kind == KIND_AUTOMATIC_ROLLBACK && last->restores == 0)
        cli_warn("other changes of this deploy are still in effect; run 'wherry rollback %s' to "
                 "undo them too",
                 request.name);
}

static int say_failed(struct waiting *w, const struct look *look, struct err *err)
{
    size_t failed = 0, back = 0, may_go_back = 0;
    for (size_t i = 0; i < w->request->names_n; i++)
        if (w->rollouts[i].replaced)
            return err_set(err, ERR_CONFLICT, "%.130s; see 'wherry service history %.80s'",
                           w->rollouts[i].reason, w->rollouts[i].name);
    for (size_t i = 0; i < w->request->names_n; i++) {
        const struct rollout *r = &w->rollouts[i];
        if (r->verdict != VERDICT_FAILED || r->is_blameless) {
            warn_of_recovery(w, look, r->name);
            continue;
        }
        explain_failure(w, r);
        failed++;
        back += r->back;
        may_go_back += r->back || r->may_go_back;
    }
    if (failed == 0)
        return err_set(err, ERR_FAILED,
                       "%s was rolled back before it had finished; see 'wherry "
                       "history' and 'wherry why'",
                       w->request->what);
    if (back == failed) {
        warn_of_partial_rollback(w);
        return err_set(err, ERR_FAILED,
                       "%zu of %zu services failed and were rolled back; see 'wherry history' and "
                       "'wherry why'",
                       back, w->request->names_n);
    }
    return err_set(err, ERR_FAILED,
                   "%zu of %zu services failed. %s %s; see 'wherry ps' and 'wherry logs'", failed,
                   w->request->names_n, w->request->what,
                   may_go_back == failed ? "will be rolled back unless they recover"
                                         : "stays in effect and continues where possible");
}

static int say_timeout(struct waiting *w, struct err *err)
{
    char after[UNITS_TEXT];
    for (size_t i = 0; i < w->request->names_n; i++) {
        const struct rollout *r = &w->rollouts[i];
        if (r->verdict != VERDICT_GOING)
            continue;
        explain_rollout(w, r, false);
        if (r->cause[0])
            cli_warn("%s", r->reason[0] ? r->reason : r->cause);
        if (r->culprit != 0)
            log_tail_print(w->cli, r->name, r->revision, r->culprit);
    }
    return err_set(err, ERR_TIMEOUT,
                   "timed out after %s%s. %s continues in the background; run 'wherry why' to see "
                   "what it is waiting for",
                   units_duration(w->request->timeout_ms ?: TIMEOUT_DEFAULT_MS, after),
                   w->request->timeout_ms ? "" : " without progress", w->request->what);
}

/* The member may be away for a moment: it restarts, or a leader is being elected. */
static int on_call_failed(struct waiting *w, struct err *err)
{
    int64_t now = clock_boot_ms();
    if (!cli_may_retry(err->code))
        return err->code;
    if (w->away_since_ms == 0)
        w->away_since_ms = now;
    if (now - w->away_since_ms > AWAY_MS)
        return err->code;
    sleep_ms(TURN_MS / 2);
    return 0;
}

/* Returns once something may have changed. */
static int pause_turn(struct waiting *w, struct err *err)
{
    int64_t left = left_ms(w);
    int64_t turn = w->steadying ? STEADY_TURN_MS : TURN_MS;
    struct wait_request request = {.after = w->index, .wait_ms = left < turn ? left : turn};
    struct wait_reply reply;
    sleep_ms(left < PAUSE_MS ? left : PAUSE_MS);
    if (cli_call(w->cli, "cluster.wait", &request, &reply, err) < 0)
        return on_call_failed(w, err);
    w->index = reply.index;
    return 0;
}

static int wait_turn(struct waiting *w, bool *ret_done, struct err *err)
{
    struct look look;
    int rv = look_take(w->cli, w->request->filter, &look, err);
    if (rv == ERR_NOTFOUND && w->request->gone) {
        *ret_done = true;
        return 0;
    }
    if (rv < 0)
        return on_call_failed(w, err);
    w->away_since_ms = 0;
    struct tally tally = judge(w, &look);
    *ret_done = tally.going + tally.failed == 0;
    if (*ret_done)
        warn_of_problems(w, &look);
    rv = tally.failed > 0 ? say_failed(w, &look, err) : 0;
    if (tally.is_back)
        rv = err_set(err, ERR_CONFLICT,
                     "%.200s was deployed again while it was being removed; see 'wherry cluster "
                     "events %.200s'",
                     w->request->filter, w->request->filter);
    look_release(&look);
    return rv;
}

/* 0 if there is no @deploy, or its node does not say. */
static int64_t deployed_revision(const struct deploy_reply *deploy, const char *name)
{
    for (size_t i = 0; deploy && i < deploy->services_n; i++)
        if (str_equal(deploy->services[i].name, name))
            return deploy->services[i].revision;
    return 0;
}

int rollout_wait(struct cli *cli, const struct rollout_request *request, struct err *err)
{
    struct waiting w = {.cli = cli,
                        .request = request,
                        .rollouts = mem_alloc(request->names_n, sizeof(struct rollout)),
                        .start_ms = clock_boot_ms(),
                        .index = request->index};
    bool done = false;
    int rv = 0;
    for (size_t i = 0; i < request->names_n; i++)
        w.rollouts[i] =
            (struct rollout){.name = (char *)(uintptr_t)request->names[i],
                             .changed = request->changed,
                             .is_deploy = request->deploy != NULL,
                             .is_scale = request->is_scale,
                             .revision = deployed_revision(request->deploy, request->names[i])};
    progress_init(&w.progress, stdout);
    while (rv == 0 && !done) {
        rv = wait_turn(&w, &done, err);
        if (rv == 0 && !done && left_ms(&w) <= 0)
            rv = say_timeout(&w, err);
        else if (rv == 0 && !done && request->is_canceled && request->is_canceled())
            rv = err_set(err, ERR_CANCELED, "interrupted");
        else if (rv == 0 && !done)
            rv = pause_turn(&w, err);
    }
    progress_end(&w.progress);
    if (request->ret_away)
        *request->ret_away = w.away;
    free(w.rollouts);
    free(w.lines);
    return rv;
}
