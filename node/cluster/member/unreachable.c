/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/unreachable.h"

#include "base/base.h"

struct pinger {
    int64_t id;
    struct ping_report report;
    int64_t contradicted_ms; /* since when its verdict has looked wrong; 0: it does not */
};

/* The result is valid until the next call. */
static struct pinger *pinger_of(struct unreachable *u, int64_t id)
{
    for (size_t i = 0; i < u->pingers_n; i++)
        if (u->pingers[i].id == id)
            return &u->pingers[i];
    LIST_ADD(u->pingers) = (struct pinger){.id = id};
    return &u->pingers[u->pingers_n - 1];
}

void unreachable_take_report(struct unreachable *u, int64_t id, struct ping_report *report)
{
    struct pinger *pinger = pinger_of(u, id);
    record_release(&ping_report_type, &pinger->report);
    pinger->report = *report;
    *report = (struct ping_report){0};
}

static bool carries_traffic(const struct node *node)
{
    return node->status == NODE_UP && !node->witness;
}

static bool gets_answers(const struct ping_report *report, int64_t from_id)
{
    for (size_t i = 0; i < report->silent_n; i++)
        if (report->silent[i].id == from_id)
            return false;
    return report->pings;
}

/* True if one of @nodes other than @ignored reaches @target. */
static bool is_reached(struct unreachable *u, const struct node *target, const struct node *ignored,
                       const struct node *nodes, size_t n)
{
    for (const struct node *from = nodes; from < nodes + n; from++)
        if (from != target && from != ignored && carries_traffic(from) &&
            gets_answers(&pinger_of(u, from->id)->report, target->id))
            return true;
    return false;
}

static bool looks_unreachable(struct unreachable *u, const struct node *node,
                              const struct node *nodes, size_t n)
{
    if (is_reached(u, node, NULL, nodes, n))
        return false;
    for (const struct node *other = nodes; other < nodes + n; other++)
        if (carries_traffic(other) && is_reached(u, other, node, nodes, n))
            return true;
    return false;
}

bool unreachable_judge(struct unreachable *u, const struct node *node, const struct node *nodes,
                       size_t n, int64_t now_ms)
{
    const bool seen =
        carries_traffic(node) ? looks_unreachable(u, node, nodes, n) : node->unreachable;
    int64_t *since_ms = &pinger_of(u, node->id)->contradicted_ms;
    *since_ms = seen == node->unreachable ? 0 : *since_ms ?: now_ms;
    if (now_ms - *since_ms < (seen ? UNREACHABLE_AFTER_MS : REACHABLE_AFTER_MS))
        return node->unreachable;
    *since_ms = 0; /* the way back takes its whole time too */
    return seen;
}

void unreachable_release(struct unreachable *u)
{
    for (size_t i = 0; i < u->pingers_n; i++)
        record_release(&ping_report_type, &u->pingers[i].report);
    free(u->pingers);
    *u = (struct unreachable){0};
}
