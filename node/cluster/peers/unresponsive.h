/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unresponsive - detects nodes that have stopped responding while a call to them is open.
 *
 * An answer may be slow, but a node whose event loop runs still answers a ping. Calls do not keep
 * waiting for a node that hangs or is unreachable. Pure: the caller passes the time, and must leave
 * out any time in which its own loop was stalled.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_UNRESPONSIVE_H
#define WHERRY_NODE_CLUSTER_PEERS_UNRESPONSIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SILENCE_MS = 4000,       /* how long a node that was called may stay silent */
    SILENCE_ASK_MS = 1500,   /* of silence before it is pinged */
    SILENCE_AGAIN_MS = 1000, /* the limit for a node that was silent last time */
};

struct unresponsive {
    struct silent_member {
        int64_t id;
        int64_t since_ms; /* when it was called, or last heard */
        int64_t asked_ms; /* when it was last pinged */
        size_t calls;     /* that wait for it */
        bool silent;      /* it was given up, and not heard since */
    } * members;
    size_t n;
};

enum silence_verdict {
    SILENCE_FINE,
    SILENCE_ASK, /* ping it now */
    SILENCE_LONG,
};

/* A call went to node @id. */
void unresponsive_begin(struct unresponsive *s, int64_t id, int64_t now_ms);

/* A call to it is over, however it ended. */
void unresponsive_end(struct unresponsive *s, int64_t id);

/* Something came from it. */
void unresponsive_heard(struct unresponsive *s, int64_t id, int64_t now_ms);

/* Decide what to do about node @id, for which a call is waiting. Its link may delay answers by
 * @slack_ms. */
enum silence_verdict unresponsive_poll(struct unresponsive *s, int64_t id, int64_t now_ms,
                                       int64_t slack_ms);

/* Do not count @ms as silence, because our own loop was stalled for that long. */
void unresponsive_skip(struct unresponsive *s, int64_t ms);

/* Free what it holds. */
void unresponsive_release(struct unresponsive *s);

#endif
