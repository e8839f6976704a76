/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/shared_network.h"

#include "node/task/agent/agent_view.h"

/* The scheduler may end a sharer one round after the owner. */
static bool ends_with(const struct agent_view *sharer, const struct agent_view *owner)
{
    return agent_view_should_end(sharer) ||
           (owner->task.desired == DESIRED_END && !spec_is_standalone(&sharer->spec));
}

bool shared_network_is_needed(const struct agent_view *agents, const struct agent_view *owner)
{
    for (const struct agent_view *a = agents; a && owner->phase != AGENT_GONE; a = a->next)
        if (a->task.network_task == owner->task_id && a->has_netns && a->phase < AGENT_DONE &&
            (owner->phase != AGENT_REMOVE || ends_with(a, owner)))
            return true;
    return false;
}

/* A new daemon that finds the owner's container ended knows of the namespace only by a sharer. */
bool shared_network_is_up(const struct agent_view *agents, const struct agent_view *owner)
{
    return (owner->has_netns && owner->phase != AGENT_REMOVE) ||
           shared_network_is_needed(agents, owner);
}
