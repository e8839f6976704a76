/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prober - decides when this node probes the paths that users' traffic takes (survey.h).
 *
 * A sweep probes every path once, in rounds that each run as a job. One begins after the tasks or
 * the machine's network have changed, when somebody asks for the status, and otherwise every few
 * minutes. A path that fails is probed again until it works or its verdict is confirmed. Without
 * tasks, the prober has no timer, no thread and no rule. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_PROBE_PROBER_H
#define WHERRY_NODE_NETWORK_PROBE_PROBER_H

#include <stdint.h>

struct daemon;
struct health_reply;

enum {
    PROBER_ANSWER_MS = 700,   /* how long a node waits for its probes when another one asks */
    PROBER_VERDICT_MS = 7000, /* how long the status waits in all; clients wait 10 s */
};

/* Start the prober. Do not call this on a witness. */
void prober_start(struct daemon *d);

/* Call this after each application of the network's state. */
void prober_on_network(struct daemon *d);

/* Begin a sweep unless the last one is fresh, and call @done when it has ended, or after @wait_ms.
 * @done may be called before this function returns. */
void prober_refresh(struct daemon *d, int64_t wait_ms, void (*done)(void *arg), void *arg);

/* Add the findings of this node's probes to @to. Unless @is_detailed, they name no task or rule. */
void prober_diagnose(struct daemon *d, bool is_detailed, struct health_reply *to);

/* Return true if a node has said in @reply that it has no verdict yet, so it should be asked again.
 */
bool prober_is_undecided(const struct health_reply *reply);

#endif
