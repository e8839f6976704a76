/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stalls - how long the loop was away from its sockets and timers: a count per length.
 */
#ifndef WHERRY_NODE_COMMON_STALLS_H
#define WHERRY_NODE_COMMON_STALLS_H

#include <stdbool.h>
#include <stdint.h>

struct stalls;
struct stalls_reply;
struct uv_loop_s;

/* Measure every turn of @loop from now on; before the loop runs. Blocks SIGCHLD in the calling
 * thread, which must be the loop's. */
struct stalls *stalls_new(struct uv_loop_s *loop);

/* The loop runs from now on: the time since stalls_new() was the start, and is no turn. */
void stalls_started(struct stalls *s);

/* Return true if this turn has taken so long that work which can wait should go to the next one. @s
 * may be NULL. */
bool stalls_turn_is_long(const struct stalls *s);

/* Stop measuring and free, once the loop has run a last time. */
void stalls_free(struct stalls *s);

/* What was measured since the last call. */
void stalls_take(struct stalls *s, struct stalls_reply *ret);

#endif
