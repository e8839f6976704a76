/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/cluster/drain.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/task_data.h"
#include "cli/text/confirm.h"
#include "cli/text/progress.h"
#include "cli/text/units.h"
#include "store/replication/replication_text.h"

#include <time.h>

enum {
    TURN_MS = 1000,    /* looked at again after this even when nothing changed */
    PAUSE_MS = 100,    /* at least, between two looks at a busy cluster */
    EXPLAIN_MS = 3000, /* a shorter wait needs no explanation */
    AWAY_MS = 20000    /* so long may the called member be away */
};

/* A task that was on the node at the beginning. */
struct mover {
    char *name;
    bool here;             /* still */
    char *line;            /* how it is with it */
    char *stays_for;       /* why its last move failed, or NULL */
    bool waits;            /* for a node */
    int64_t held_since_ms; /* since when it is here and waits; 0: it does not */
    bool is_explained;
    bool is_restarted; /* it runs elsewhere, and did not take its memory along */
    int64_t id;        /* of the task that was here; 0: it was not running */
    char *copying;     /* what its successor last said about copying its data; NULL: it does not */
};

struct draining {
    struct cli *cli;
    const char *node; /* its name */
    struct mover *movers;
    size_t n;
    size_t left;
    struct slot_list_reply slots; /* as of the last look that found no task left */
    struct progress progress;
    int64_t index;
    int64_t progress_ms;   /* when a copy last made progress */
    int64_t away_since_ms; /* 0: the member answers */
    bool live;
    bool knows_solo, solo; /* SOLO_STACK holds single containers */
};

static bool is_over(const struct task_info *t)
{
    return str_equal(t->state, "complete") || str_equal(t->state, "failed") ||
           str_equal(t->state, "ended");
}

/* Single containers do not move. But a user's stack may have the name of theirs. */
static bool stays(struct draining *d, const struct task_info *t)
{
    cleanup_of(service_info) struct service_info info = {0};
    struct err err;
    if (!str_starts(str_or_empty(t->name), SOLO_STACK "."))
        return false;
    if (!d->knows_solo && cli_call(d->cli, "service.inspect",
                                   &(struct name_request){.name = t->service}, &info, &err) == 0) {
        d->knows_solo = true;
        d->solo = spec_is_standalone(&info.spec);
    }
    return d->solo;
}

static bool is_here(struct draining *d, const struct task_info *t)
{
    return t->id != 0 && str_equal(t->node, d->node) && !is_over(t) && !stays(d, t);
}

static struct mover *mover_of(struct draining *d, const char *name)
{
    for (size_t i = 0; i < d->n; i++)
        if (str_equal(d->movers[i].name, name))
            return &d->movers[i];
    return NULL;
}

/* What is to be said of @t, a task of the slot elsewhere, or the slot that waits for a node. */
static char *describe(const struct task_info *t)
{
    const char *message = str_or_empty(t->message);
    if (t->id == 0)
        return str_printf("%s is waiting: %s", t->name, message);
    return str_printf("%s is %s on %s%s%s", t->name, t->state, t->node, *message ? ": " : "",
                      message);
}

static void note_copy(struct draining *d, struct mover *m, const struct task_list_reply *tasks)
{
    cleanup_free char *before = steal(&m->copying);
    for (const struct task_info *t = tasks->tasks; t < tasks->tasks + tasks->tasks_n; t++)
        if (!m->copying && str_equal(t->name, m->name) && task_data_is_on_its_way(t))
            m->copying = str_printf("%s on %s: %s", t->name, t->node, str_or_empty(t->message));
    if (m->copying && !str_equal(m->copying, before))
        d->progress_ms = clock_boot_ms();
}

static void look(struct draining *d, const struct task_list_reply *tasks)
{
    for (size_t i = 0; i < d->n; i++)
        d->movers[i].here = d->movers[i].waits = false;
    for (size_t i = 0; i < tasks->tasks_n; i++) {
        const struct task_info *t = &tasks->tasks[i];
        struct mover *m = mover_of(d, t->name);
        if (is_here(d, t) && !m) {
            m = &ARRAY_ADD(d->movers, d->n);
            *m = (struct mover){.name = str_copy(t->name)};
        }
        if (!m)
            continue;
        if (is_here(d, t)) {
            m->here = true;
            m->id = str_equal(t->state, "running") ? t->id : m->id;
            if (*str_or_empty(t->move_reason) && !*str_or_empty(t->moves_to) &&
                !str_equal(t->move_reason, m->stays_for)) {
                free(m->stays_for);
                m->stays_for = str_copy(t->move_reason);
            }
        } else if (!is_over(t) && str_equal(t->desired, "run")) {
            m->is_restarted = m->id != 0 && t->id != 0 && t->restored_from != m->id;
            free(m->line);
            m->line = describe(t);
            m->waits = t->id == 0;
        }
    }
    d->left = 0;
    for (size_t i = 0; i < d->n; i++) {
        d->left += d->movers[i].here;
        note_copy(d, &d->movers[i], tasks);
    }
}

/* A task has not left until its successor has copied its anonymous volumes. */
static int look_at_slots(struct draining *d, struct err *err)
{
    record_release(&slot_list_reply_type, &d->slots);
    int rv = cli_call(d->cli, "slot.list", &(struct filter_request){0}, &d->slots, err);
    if (rv < 0)
        return rv == ERR_UNSUPPORTED || rv == ERR_NOTFOUND ? 0 : rv; /* an older node has none */
    for (size_t i = 0; i < d->slots.volumes_n; i++) {
        const struct slot_volume_info *volume = &d->slots.volumes[i];
        struct mover *m = mover_of(d, volume->task);
        if (!volume->moving || !str_equal(volume->node, d->node))
            continue;
        if (!m) {
            m = &ARRAY_ADD(d->movers, d->n);
            *m = (struct mover){.name = str_copy(volume->task)};
        }
        d->left += !m->here;
        m->here = true;
    }
    return 0;
}

/* Say once what keeps a task on the node, since that may never end by itself. */
static void explain_waits(struct draining *d)
{
    const int64_t now = clock_boot_ms();
    for (size_t i = 0; i < d->n; i++) {
        struct mover *m = &d->movers[i];
        m->held_since_ms = m->here && m->waits && !m->copying ? m->held_since_ms ?: now : 0;
        if (m->is_explained || m->held_since_ms == 0 || now - m->held_since_ms < EXPLAIN_MS)
            continue;
        m->is_explained = true;
        progress_clear(&d->progress);
        cli_warn("%s", m->line);
    }
}

static void show(struct draining *d)
{
    cleanup_free char *line = d->left ? str_printf("%s: %zu of %zu task%s left", d->node, d->left,
                                                   d->n, d->n == 1 ? "" : "s")
                                      : str_printf("%s: empty", d->node);
    cleanup_free char **lines = mem_alloc(d->n + 1, sizeof(*lines));
    size_t n = 0;
    lines[n++] = line;
    for (size_t i = 0; i < d->n; i++)
        if (d->movers[i].copying)
            lines[n++] = d->movers[i].copying;
    progress_show(&d->progress, lines, n);
}

static void sleep_ms(int64_t ms)
{
    nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
}

static int on_call_failed(struct draining *d, struct err *err)
{
    int64_t now = clock_boot_ms();
    if (!cli_may_retry(err->code))
        return err->code;
    if (d->away_since_ms == 0)
        d->away_since_ms = now;
    if (now - d->away_since_ms > AWAY_MS)
        return err->code;
    sleep_ms(TURN_MS / 2);
    return 0;
}

/* By a user, or by the cluster because a task's data could not be copied. */
static bool is_canceled(const struct draining *d)
{
    cleanup_of(node_info) struct node_info node = {0};
    const struct name_request request = {.name = (char *)(uintptr_t)d->node};
    struct err ignored;
    return cli_call(d->cli, "node.inspect", &request, &node, &ignored) == 0 &&
           !str_equal(node.availability, "drain");
}

static int on_canceled(struct draining *d, struct err *err)
{
    progress_clear(&d->progress);
    for (const struct mover *m = d->movers; d->live && m < d->movers + d->n; m++)
        if (m->here && m->stays_for)
            cli_warn("%s stays on %s: %s", m->name, d->node, m->stays_for);
    return err_set(
        err, ERR_CONFLICT,
        "the drain of %s was canceled, and it still has tasks; see 'wherry cluster events'",
        d->node);
}

static int turn(struct draining *d, bool *ret_looked, struct err *err)
{
    struct task_list_reply tasks;
    struct wait_request wait = {.after = d->index, .wait_ms = TURN_MS};
    struct wait_reply reply;
    *ret_looked = false;
    if (d->index) {
        sleep_ms(PAUSE_MS);
        if (cli_call(d->cli, "cluster.wait", &wait, &reply, err) < 0)
            return on_call_failed(d, err);
        d->index = reply.index;
    } else {
        d->index = 1;
    }
    if (cli_call(d->cli, "task.list", &(struct filter_request){0}, &tasks, err) < 0)
        return on_call_failed(d, err);
    d->away_since_ms = 0;
    look(d, &tasks);
    record_release(&task_list_reply_type, &tasks);
    if (d->left == 0 && look_at_slots(d, err) < 0)
        return on_call_failed(d, err);
    if (d->left > 0 && is_canceled(d))
        return on_canceled(d, err);
    explain_waits(d);
    show(d);
    *ret_looked = true;
    return 0;
}

/* Tasks that are not there any more and do not run elsewhere either, or still are there. */
static void say_rest(const struct draining *d)
{
    for (size_t i = 0; i < d->n; i++) {
        const struct mover *m = &d->movers[i];
        if (m->here)
            cli_warn("%s is still on %s%s%s", m->name, d->node, m->line ? "; " : "",
                     str_or_empty(m->line));
        else if (m->waits)
            cli_warn("%s", m->line);
        else if (d->live && m->is_restarted)
            cli_warn("%s has restarted without its memory", m->name);
    }
    for (size_t i = 0; i < d->slots.volumes_n; i++) {
        const struct slot_volume_info *volume = &d->slots.volumes[i];
        if (volume->used && !volume->moving && str_equal(volume->node, d->node) &&
            !strchr(volume->task, '@'))
            cli_warn("%s is not running, so its data at %s stays on %s in volume %s; it is copied "
                     "when the task starts elsewhere, so do that before you remove the node",
                     volume->task, volume->target, d->node, volume->name);
    }
}

/* Volumes with two copies leave a draining node only for a copy that is current. */
static void say_only_copies(const struct draining *d)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply all = {0};
    struct err ignored;
    if (cli_call(d->cli, "volume.locate", &(struct volume_request){0}, &all, &ignored) < 0)
        return;
    for (size_t i = 0; i < all.volumes_n; i++) {
        const struct volume_info *v = &all.volumes[i];
        if (str_equal(v->node, d->node) && *str_or_empty(v->copies.state) &&
            !str_equal(v->copies.state, COPIES_CURRENT) &&
            !str_equal(v->copies.state, COPIES_SWITCHING))
            cli_warn("%s still has the only current copy of volume %s: see 'wherry status' before "
                     "you switch it off",
                     d->node, v->name);
    }
}

/* Without @given_ms, it waits for as long as a copy makes progress. */
static int wait_until_empty(struct draining *d, int64_t given_ms, struct err *err)
{
    const int64_t timeout_ms = given_ms ?: DRAIN_TIMEOUT_MS, start_ms = clock_boot_ms();
    char after[UNITS_TEXT];
    int rv = 0;
    bool looked = false;
    progress_init(&d->progress, stdout);
    while (rv == 0 && !(looked && d->left == 0)) {
        rv = turn(d, &looked, err);
        const int64_t since_ms = given_ms ? start_ms : d->progress_ms ?: start_ms;
        if (rv == 0 && !(looked && d->left == 0) && clock_boot_ms() - since_ms >= timeout_ms)
            rv = err_set(err, ERR_TIMEOUT,
                         "%s still has tasks after %s; the drain continues, see 'wherry ps'",
                         d->node, units_duration(timeout_ms, after));
    }
    progress_end(&d->progress);
    if (rv == 0 || rv == ERR_TIMEOUT) {
        say_rest(d);
        say_only_copies(d);
    }
    return rv;
}

int drain_begin(struct cli *cli, const char *name, bool yes, bool live, struct err *err)
{
    struct node_set_request request = {.name = (char *)(uintptr_t)name,
                                       .availability = (char[]){"drain"},
                                       .yes = yes,
                                       .live = live,
                                       .interactive = !yes && confirm_is_possible()};
    cleanup_of(node_change_reply) struct node_change_reply first = {0}, second = {0};
    cleanup_free char *what = str_printf("drain %s", name);
    if (cli_call(cli, "node.set", &request, &first, err) < 0)
        return err->code;
    if (first.done)
        confirm_print(str_or_empty(first.warning));
    else if (confirm(str_or_empty(first.warning), what, err) < 0)
        return err->code;
    request.yes = true;
    return first.done ? 0 : cli_call(cli, "node.set", &request, &second, err);
}

int drain_node(struct cli *cli, const char *name, bool yes, bool live, int64_t timeout_ms,
               struct err *err)
{
    struct node_info node;
    int rv = drain_begin(cli, name, yes, live, err);
    if (rv == 0)
        rv = cli_call(cli, "node.inspect", &(struct name_request){.name = (char *)(uintptr_t)name},
                      &node, err);
    if (rv < 0)
        return rv;
    struct draining d = {.cli = cli, .node = node.name, .live = live};
    rv = wait_until_empty(&d, timeout_ms, err);
    for (size_t i = 0; i < d.n; i++) {
        free(d.movers[i].name);
        free(d.movers[i].line);
        free(d.movers[i].copying);
        free(d.movers[i].stays_for);
    }
    free(d.movers);
    record_release(&slot_list_reply_type, &d.slots);
    record_release(&node_info_type, &node);
    return rv;
}
