/* SPDX-License-Identifier: Apache-2.0 */
/*
 * elsewhere - a call that another member is to answer, because its caller named that one or what it
 * is about is there.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_CALL_ELSEWHERE_H
#define WHERRY_NODE_CLUSTER_CALL_ELSEWHERE_H

#include "node/cluster/peers/forward.h"

#include <stdbool.h>
#include <stdint.h>

struct api_call;

/* True when @node names another member: @c was sent on to it with @request, or answered with why
 * not, and the caller of this does no more. False: it is for this member ("" or its own name, or it
 * was sent here by another). The verb needs VERB_MEMBERS. @wait_ms is how long the other may take.
 */
bool call_elsewhere(struct api_call *c, const char *node, const void *request, int64_t wait_ms);

/* The same for a call about containers of member @node: false when that is this one, which is no
 * witness. */
bool call_goes_on(struct api_call *c, int64_t node, const void *request, int64_t wait_ms);

/* Ask @node what @c asks, for the same caller, and give its reply to @cb. @c stays unanswered. */
void call_also_ask(struct api_call *c, int64_t node, const void *request, int64_t wait_ms,
                   forward_cb cb, void *arg);

#endif
