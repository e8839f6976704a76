/* SPDX-License-Identifier: Apache-2.0 */
/* controller_propose - proposals of a controller (node/common/controller.h). Loop thread. */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_CONTROLLER_PROPOSE_H
#define WHERRY_NODE_CLUSTER_MEMBER_CONTROLLER_PROPOSE_H

#include "node/cluster/member/propose.h"
#include "node/common/controller.h"

/* Propose a change of @kind with @body (copied) in the node's name, and hold @c until @cb has
 * returned. It is tried for PROPOSE_TIMEOUT_MS. */
void controller_propose(struct controller *c, enum change_kind kind, const void *body,
                        propose_cb cb, void *arg);

/* As controller_propose(), and recorded as made by @author (store/change_author.h). */
void controller_propose_by(struct controller *c, const char *author, enum change_kind kind,
                           const void *body, propose_cb cb, void *arg);

#endif
