/* SPDX-License-Identifier: Apache-2.0 */
/* controller_propose - lets a controller (node/common/controller.h) propose changes to the cluster
 * state. Loop thread. */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_CONTROLLER_PROPOSE_H
#define WHERRY_NODE_CLUSTER_MEMBER_CONTROLLER_PROPOSE_H

#include "node/cluster/member/propose.h"
#include "node/common/controller.h"

/* Propose a change of @kind with @body (copied), with this node as its author. @c is not released
 * until @cb has returned. The proposal is retried for up to PROPOSE_TIMEOUT_MS. */
void controller_propose(struct controller *c, enum change_kind kind, const void *body,
                        propose_cb cb, void *arg);

/* Like controller_propose(), but record @author as the author of the change
 * (store/author.h). */
void controller_propose_by(struct controller *c, const char *author, enum change_kind kind,
                           const void *body, propose_cb cb, void *arg);

#endif
