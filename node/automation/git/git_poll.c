/* SPDX-License-Identifier: Apache-2.0 */
/* Polls: one `git ls-remote` for all sources that reach a repository in the same way. */
#include "base/base.h"
#include "base/reason.h"
#include "node/automation/git/git_listing.h"
#include "node/automation/git/git_task.h"
#include "node/security/trust/git_credentials.h"
#include "store/level.h"

#include <ctype.h>

/* An error that differs only in its numbers, such as "after 3 ms", is not written again. */
static bool is_alike(const char *a, const char *b)
{
    for (;; a++, b++) {
        while (isdigit((unsigned char)*a))
            a++;
        while (isdigit((unsigned char)*b))
            b++;
        if (*a != *b || !*a)
            return *a == *b;
    }
}

static bool is_news(const struct git_source *source, const struct change_git_report *report)
{
    if (source->requests != source->answered ||
        !str_equal(str_or_empty(report->reason), str_or_empty(source->reason)) ||
        (*str_or_empty(report->known_hosts) && !*str_or_empty(source->settings.known_hosts)))
        return true;
    return report->problem ? !is_alike(report->problem, str_or_empty(source->problem))
                           : !str_equal(report->listing, source->listing);
}

static void on_polled(void *arg)
{
    struct git_task *t = arg;
    const struct git_answer *answer = &t->answer;
    for (size_t i = 0; i < t->sources_n && !git_task_is_canceled(t); i++) {
        const struct git_source *source = &t->sources[i];
        cleanup_of(change_git_report) struct change_git_report report = {
            .source_id = source->id,
            .expected_reports = source->reports,
            .requests = source->requests,
            .known_hosts = str_copy(answer->known_hosts)};
        cleanup_of(git_stack) struct git_stack row = {0};
        store_find(t->gitops->daemon->store, TABLE_GIT_STACK, source->name, &row);
        *gitops_due(t->gitops, source->id) =
            clock_boot_ms() + (source->settings.interval_ms ?: GIT_INTERVAL_MS);
        if (*str_or_empty(answer->outcome.error))
            report.problem = str_copy(answer->outcome.error);
        else
            git_listing_read(answer->listing, &source->settings, &row, &report);
        if (store_level(t->gitops->daemon->store) >= GIT_REASON_LEVEL)
            report.reason = str_copy(reason_name(reason_parse(answer->reason)));
        if (is_news(source, &report))
            git_task_propose(t, CHANGE_GIT_REPORT, &report);
    }
    git_task_end(t);
}

static bool is_being_polled(const struct gitops *g, const struct git_source *source)
{
    for (const struct git_task *t = g->tasks; t; t = t->next)
        for (size_t i = 0; i < t->sources_n; i++)
            if (t->sources[i].id == source->id && t->sources[i].reports == source->reports)
                return true;
    return false;
}

/* Set @order to all that a poll of @source depends on. */
static int describe_access(struct daemon *d, const struct git_source *source,
                           struct git_order *order, struct err *err)
{
    const struct git_settings *s = &source->settings;
    order->settings = (struct git_settings){.url = str_copy(s->url),
                                            .username = str_copy(s->username),
                                            .ca = str_copy(s->ca),
                                            .known_hosts = str_copy(s->known_hosts)};
    int rv = git_credentials_open(d, source, &order->credentials, err);
    free(steal(&order->credentials.webhook_secret));
    return rv;
}

static void ask_for_refs(const struct git_settings *s, struct git_order *order)
{
    const bool by_tag = *str_or_empty(s->tag);
    order->lists_tags |= by_tag;
    order->lists_branches |= !by_tag || *str_or_empty(s->previews);
    order->lists_default |= !by_tag && !*str_or_empty(s->branch);
}

static void start_poll(struct gitops *g, const struct git_source *due,
                       const struct git_source *sources, size_t n)
{
    struct git_task *t = git_task_new(g, GIT_JOB_POLL);
    struct err err;
    t->tenant = tenants_find(&g->queue.tenants, due->name);
    record_copy(&git_source_type, due, &LIST_ADD(t->sources));
    if (describe_access(g->daemon, due, &t->order, &err) < 0) {
        t->answer.outcome.error = str_copy(err.msg);
        on_polled(t);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        cleanup_of(git_order) struct git_order other = {.kind = GIT_JOB_POLL};
        if (str_equal(sources[i].settings.url, due->settings.url) &&
            !is_being_polled(g, &sources[i]) &&
            describe_access(g->daemon, &sources[i], &other, &err) == 0 &&
            record_equal(&git_order_type, &other, &t->order))
            record_copy(&git_source_type, &sources[i], &LIST_ADD(t->sources));
    }
    for (size_t i = 0; i < t->sources_n; i++)
        ask_for_refs(&t->sources[i].settings, &t->order);
    git_task_run(t, on_polled);
}

static bool has_room(struct gitops *g, const struct git_source *source, size_t places)
{
    const struct tenant tenant = tenants_find(&g->queue.tenants, source->name);
    size_t taken = 0, held = 0;
    for (const struct git_task *t = g->tasks; t; t = t->next) {
        taken += t->order.kind == GIT_JOB_POLL;
        held += t->order.kind == GIT_JOB_POLL && str_equal(t->tenant.name, tenant.name);
    }
    return fair_share_allows(places, taken, held);
}

/* Requests come first, and routine polls of servers that hang must leave them a place. The rest
 * goes by the longest wait. */
static const struct git_source *next_due(struct gitops *g, const struct git_source *sources,
                                         size_t n)
{
    const struct git_source *oldest = NULL;
    int64_t oldest_ms = INT64_MAX;
    for (size_t i = 0; i < n; i++) {
        int64_t at_ms = *gitops_due(g, sources[i].id);
        if (is_being_polled(g, &sources[i]))
            continue;
        if (sources[i].requests != sources[i].answered &&
            has_room(g, &sources[i], GIT_POLLS_AT_ONCE))
            return &sources[i];
        if (gitops_is_due(g, at_ms) && at_ms < oldest_ms &&
            has_room(g, &sources[i], GIT_POLLS_AT_ONCE / 2)) {
            oldest = &sources[i];
            oldest_ms = at_ms;
        }
    }
    return oldest;
}

void git_polls_step(struct gitops *g, const struct git_source *sources, size_t n)
{
    const struct git_source *due;
    for (size_t i = 0; i < n && (due = next_due(g, sources, n)); i++)
        start_poll(g, due, sources, n);
}
