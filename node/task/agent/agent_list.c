/* SPDX-License-Identifier: Apache-2.0 */
/* A list of agents. Its owner walks the agents, and everyone else walks their views. */
#include "base/base.h"
#include "node/task/agent/agent_internal.h"

static void link_agents(struct agent *a, struct agent *next)
{
    a->next = next;
    a->view.next = next ? &next->view : NULL;
}

void agent_list_add(struct agent **list, struct agent *a)
{
    link_agents(a, *list);
    *list = a;
}

struct agent *agent_list_next(struct agent *a)
{
    return a->next;
}

struct agent *agent_list_find(struct agent *list, int64_t task_id)
{
    while (list && list->view.task_id != task_id)
        list = list->next;
    return list;
}

int64_t agent_list_due_ms(const struct agent *list, int64_t latest_ms)
{
    for (const struct agent *a = list; a; a = a->next) {
        const int64_t due_ms = agent_due_ms(a);
        if (due_ms != 0 && due_ms < latest_ms)
            latest_ms = due_ms;
    }
    return latest_ms;
}

static bool is_finished(const struct agent_view *a)
{
    return a->row_gone && a->phase == AGENT_GONE && !a->busy && !a->health->is_checking;
}

void agent_list_prune(struct agent **list)
{
    struct agent *kept = NULL;
    for (struct agent *a = *list, *next; a; a = next) {
        next = a->next;
        if (!is_finished(&a->view)) {
            kept = a;
            continue;
        }
        if (kept)
            link_agents(kept, next);
        else
            *list = next;
        agent_free(a);
    }
}
