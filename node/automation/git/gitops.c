/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/git/gitops.h"

#include "base/base.h"
#include "cluster/raft/consensus.h"
#include "node/automation/git/git_task.h"
#include "node/common/controller.h"
#include "store/git/git_stack.h"

int64_t *gitops_due(struct gitops *g, int64_t id)
{
    for (size_t i = 0; i < g->dues_n; i++)
        if (g->dues[i].id == id)
            return &g->dues[i].at_ms;
    LIST_ADD(g->dues) = (struct git_due){.id = id};
    return &g->dues[g->dues_n - 1].at_ms;
}

bool gitops_is_due(struct gitops *g, int64_t at_ms)
{
    if (at_ms <= clock_boot_ms())
        return true;
    if (at_ms < g->wake_ms)
        g->wake_ms = at_ms;
    return false;
}

/* Moves the sources that are neither paused nor without their token to the front. */
static size_t keep_active(struct daemon *d, struct git_source *sources, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        cleanup_of(token) struct token owner = {0};
        if (!sources[i].paused &&
            git_source_owner(d->store, &sources[i], daemon_now_ms(d), &owner, NULL) == 0)
            sources[kept++] = sources[i];
        else
            record_release(&git_source_type, &sources[i]);
    }
    return kept;
}

static void forget_deleted(struct gitops *g, const struct git_source *sources, size_t sources_n,
                           const struct git_stack *rows, size_t rows_n)
{
    size_t kept = 0;
    for (size_t i = 0; i < g->dues_n; i++) {
        bool exists = false;
        for (size_t k = 0; k < sources_n + rows_n && !exists; k++)
            exists = g->dues[i].id == (k < sources_n ? sources[k].id : rows[k - sources_n].id);
        if (exists)
            g->dues[kept++] = g->dues[i];
    }
    g->dues_n = kept;
    for (struct git_task *t = g->tasks; t; t = t->next) {
        bool exists = t->order.kind == GIT_JOB_POLL;
        for (size_t k = 0; k < rows_n && !exists; k++)
            exists = rows[k].id == t->order.stack.id;
        if (!exists)
            atomic_store(&t->cancel, true);
    }
}

/* Each source has one row that is no preview. */
static bool may_have_to_yield(struct store *store)
{
    return store_count(store, TABLE_STACK_QUOTA) > 0 &&
           store_count(store, TABLE_GIT_STACK) > store_count(store, TABLE_GIT_SOURCE);
}

/* A deploy drops its checkout once its commit is applied. */
static void count_places(struct gitops *g)
{
    struct store *store = g->daemon->store;
    git_queue_init(&g->queue, store);
    for (const struct git_task *t = g->tasks; t; t = t->next) {
        cleanup_of(git_stack) struct git_stack row = {0};
        if (t->order.kind == GIT_JOB_POLL)
            continue;
        store_get(store, TABLE_GIT_STACK, t->order.stack.id, &row);
        git_queue_take(&g->queue, &t->tenant, t->order.kind == GIT_JOB_DEPLOY && !row.applied);
    }
}

/* Previews get the places that production leaves. Otherwise the longest wait goes first. */
static int compare_turns(const void *left, const void *right)
{
    const struct git_stack *a = left, *b = right;
    if (git_stack_is_preview(a) != git_stack_is_preview(b))
        return git_stack_is_preview(a) ? 1 : -1;
    if (a->since_ms != b->since_ms)
        return a->since_ms < b->since_ms ? -1 : 1;
    return (a->id > b->id) - (a->id < b->id);
}

static void step_all(struct gitops *g)
{
    struct git_source *sources;
    struct git_stack *rows;
    size_t sources_n, rows_n;
    store_list(g->daemon->store, TABLE_GIT_SOURCE, BY_NONE, 0, &sources, &sources_n);
    store_list(g->daemon->store, TABLE_GIT_STACK, BY_NONE, 0, &rows, &rows_n);
    sources_n = keep_active(g->daemon, sources, sources_n);
    forget_deleted(g, sources, sources_n, rows, rows_n);
    count_places(g);
    git_polls_step(g, sources, sources_n);
    if (rows_n > 0)
        qsort(rows, rows_n, sizeof(*rows), compare_turns);
    for (size_t i = 0; i < rows_n; i++) {
        size_t k = 0;
        while (k < sources_n && !str_equal(sources[k].name, rows[i].source))
            k++;
        git_stack_step(g, k < sources_n ? &sources[k] : NULL, &rows[i]);
    }
    if (may_have_to_yield(g->daemon->store))
        git_previews_yield(g, rows, rows_n);
    git_queue_release(&g->queue);
    record_free_list(&git_source_type, sources, sources_n);
    record_free_list(&git_stack_type, rows, rows_n);
}

static void cancel_all(void *self)
{
    struct gitops *g = self;
    for (struct git_task *t = g->tasks; t; t = t->next)
        atomic_store(&t->cancel, true);
    g->dues_n = 0;
}

static void step(void *self)
{
    struct gitops *g = self;
    g->wake_ms = INT64_MAX;
    if (!consensus_is_ready(g->daemon->consensus))
        cancel_all(g);
    else if (gitops_is_due(g, g->hold_ms))
        step_all(g);
    if (g->wake_ms != INT64_MAX)
        controller_wake_in(g->controller, g->wake_ms - clock_boot_ms());
}

void gitops_wake(struct gitops *g)
{
    if (g->tasks || store_count(g->daemon->store, TABLE_GIT_STACK) > 0)
        controller_wake(g->controller);
}

static void on_leader(void *self)
{
    gitops_wake(self);
}

#define GIT_TABLES                                                                                 \
    (TABLE_BIT(TABLE_GIT_SOURCE) | TABLE_BIT(TABLE_GIT_STACK) | TABLE_BIT(TABLE_TOKEN) |           \
     TABLE_BIT(TABLE_STACK))

static void on_change(void *self, uint64_t tables)
{
    struct gitops *g = self;
    if (tables & GIT_TABLES ||
        (consensus_is_ready(g->daemon->consensus) && may_have_to_yield(g->daemon->store)))
        gitops_wake(g);
}

static void release(void *self)
{
    struct gitops *g = self;
    free(g->dues);
    free(g);
}

static const struct controller_ops ops = {
    .tables = GIT_TABLES | TABLE_BIT(TABLE_STACK_QUOTA) | TABLE_BIT(TABLE_SERVICE) |
              TABLE_BIT(TABLE_JOB_RUN) | TABLE_BIT(TABLE_NODE),
    .step = step,
    .on_change = on_change,
    .on_leader = on_leader,
    .stop = cancel_all,
    .release = release,
};

void gitops_start(struct daemon *d)
{
    struct gitops *g = d->gitops = mem_alloc(1, sizeof(*g));
    g->daemon = d;
    g->controller = controller_new(d, &ops, g);
}
