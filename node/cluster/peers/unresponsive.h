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

#include <stddef.h>
#include <stdint.h>

enum {
    SILENCE_MS = 4000,       /* how long a node that was called may stay silent */
    SILENCE_ASK_MS = 1500,   /* how long a node may stay silent before it is pinged */
    SILENCE_AGAIN_MS = 1000, /* replaces SILENCE_MS for a node that timed out last time */
};

/* For each node that this node has called, how long it has been silent. */
struct unresponsive {
    struct silent_member {
        int64_t id;
        int64_t since_ms; /* when the node was called or last heard from */
        int64_t asked_ms; /* when the node was last pinged */
        size_t calls;     /* the number of calls that wait for the node */
        bool silent;      /* the node timed out, and has not been heard from since */
    } * members;
    size_t n;
};

enum silence_verdict {
    SILENCE_FINE, /* keep waiting */
    SILENCE_ASK,  /* ping the node now */
    SILENCE_LONG, /* the node has been silent for too long, so give up the call */
};

/* Record that a call was sent to node @id. */
void unresponsive_begin(struct unresponsive *s, int64_t id, int64_t now_ms);

/* Record that a call to node @id has ended, whether or not it succeeded. */
void unresponsive_end(struct unresponsive *s, int64_t id);

/* Record that a message has arrived from node @id. */
void unresponsive_heard(struct unresponsive *s, int64_t id, int64_t now_ms);

/* Decide what to do about node @id, for which a call is waiting. @slack_ms is extra time to allow
 * for a slow link to the node. */
enum silence_verdict unresponsive_poll(struct unresponsive *s, int64_t id, int64_t now_ms,
                                       int64_t slack_ms);

/* Do not count @ms as silence, because our own loop was stalled for that long. */
void unresponsive_skip(struct unresponsive *s, int64_t ms);

/* Free what @s holds, and zero it. */
void unresponsive_release(struct unresponsive *s);

#endif
