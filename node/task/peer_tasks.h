/* SPDX-License-Identifier: Apache-2.0 */
/*
 * peer_tasks - what other nodes themselves say of their tasks.
 *
 * After a power cut, the state says that a task runs until its node has booted and reported. So a
 * node that must be sure asks the other. An answer is kept until the connection to that node ends,
 * which it does at every reboot. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_PEER_TASKS_H
#define WHERRY_NODE_TASK_PEER_TASKS_H

#include "store/model.h"

struct daemon;

/* Return true if @node has said since its boot that its @task runs, and with @healthy that it is
 * healthy. Otherwise the node is asked, and the agents take a step when it has news. A node that is
 * too old to answer counts as having said so. */
bool peer_tasks_confirm(struct daemon *d, const struct node *node, const struct task *task,
                        bool healthy);

/* Handle a BUS_TASKS message from the node @from. */
void peer_tasks_on_message(struct daemon *d, int64_t from, const void *data, size_t len);

/* Forget what the node @id has said, because the connection to it has begun or ended. */
void peer_tasks_on_peer(struct daemon *d, int64_t id);

/* Forget all answers. */
void peer_tasks_release(struct daemon *d);

#endif
