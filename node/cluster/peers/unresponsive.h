/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unresponsive - members that were asked something and say nothing at all.
 *
 * An answer may take its time, but a member whose loop turns says so when it is asked whether it is
 * there. One that hangs, or that nothing reaches, is not waited for. Pure: the caller tells the
 * time, of which only what passed while its own loop turned may count.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_UNRESPONSIVE_H
#define WHERRY_NODE_CLUSTER_PEERS_UNRESPONSIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    SILENCE_MS = 4000,       /* so long nothing may come from a member that was asked */
    SILENCE_ASK_MS = 1500,   /* of silence before it is asked whether it is there */
    SILENCE_AGAIN_MS = 1000, /* for one that said nothing the last time */
};

struct unresponsive {
    struct silent_member {
        int64_t id;
        int64_t since_ms; /* it was asked, or last heard */
        int64_t asked_ms; /* whether it is there */
        size_t calls;     /* that wait for it */
        bool silent;      /* it was given up, and not heard since */
    } * members;
    size_t n;
};

enum silence_verdict {
    SILENCE_FINE,
    SILENCE_ASK, /* ask it now whether it is there */
    SILENCE_LONG,
};

/* A call went to member @id. */
void unresponsive_begin(struct unresponsive *s, int64_t id, int64_t now_ms);

/* A call to it is over, however it ended. */
void unresponsive_end(struct unresponsive *s, int64_t id);

/* Something came from it. */
void unresponsive_heard(struct unresponsive *s, int64_t id, int64_t now_ms);

/* What to do about it, whom a call waits for. Its link may hold answers up for @slack_ms. */
enum silence_verdict unresponsive_poll(struct unresponsive *s, int64_t id, int64_t now_ms,
                                       int64_t slack_ms);

/* For @ms nobody could hear: our own loop stood still. */
void unresponsive_skip(struct unresponsive *s, int64_t ms);

/* Free what it holds. */
void unresponsive_release(struct unresponsive *s);

#endif
