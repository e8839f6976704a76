/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shared_network - how long the network of a task lasts when other containers share it.
 *
 * The task that owns a network namespace keeps it, with its addresses and rules, until the last
 * container in it has ended. @agents is the list of all agents of this node. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_SHARED_NETWORK_H
#define WHERRY_NODE_TASK_AGENT_SHARED_NETWORK_H

struct agent_view;

/* Return true if another container still needs the network of @owner. Once @owner is ending, that
 * leaves out containers that do not end with it, such as those of `docker run`. */
bool shared_network_is_needed(const struct agent_view *agents, const struct agent_view *owner);

/* Return true if the namespace of @owner exists and is to be connected. One that nobody needs may
 * be gone at any moment while its task is being removed. */
bool shared_network_is_up(const struct agent_view *agents, const struct agent_view *owner);

#endif
