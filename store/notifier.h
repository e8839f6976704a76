/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notifier - the rows and changes for notifiers (webhooks, chats, mail) and the alerts sent to
 * them.
 */
#ifndef WHERRY_STORE_NOTIFIER_H
#define WHERRY_STORE_NOTIFIER_H

#include "store/model.h"

enum {
    NOTIFIERS_MAX = 32,
    NOTIFIER_ALERTS_MAX = 500, /* open at once; further ones wait */
    NOTIFIER_ADDRESS_MAX = 16 << 10,
    NOTIFIER_AFTER_MS = 60000,
};

enum notifier_kind {
    NOTIFIER_WEBHOOK,
    NOTIFIER_NTFY,
    NOTIFIER_GOTIFY,
    NOTIFIER_SLACK,
    NOTIFIER_DISCORD,
    NOTIFIER_MATRIX,
    NOTIFIER_TELEGRAM,
    NOTIFIER_MAIL,
} WORDS(notifier_kind);

/* What is sent, and when. */
struct notifier_rules {
    char **stacks; /* only about their services and certificates; none: about everything */
    size_t stacks_n;
    int64_t after_ms; /* a problem must last so long, and be gone so long */
    char *quiet;      /* "22:00-07:00"; "": never */
    char *time_zone;  /* of those hours; "": UTC */
    bool wake;        /* what is broken is sent in quiet hours too */
} RECORD(notifier_rules);

/* A finding of `wherry status` that was sent and is not resolved yet. */
struct alert {
    char *level;
    char *kind;
    char *about;
    char *text;
    char *advice;
    int64_t since_ms;
    char *stack;                     /* as in the finding */
    char *reason FIELD(.since = 10); /* as in the finding */
} RECORD(alert);

enum delivery_state {
    DELIVERY_OK,
    DELIVERY_SENDING,
    DELIVERY_RETRYING, /* it did not arrive: other nodes try too */
    DELIVERY_FAILED,   /* not tried again: it may have arrived, or the problem is over */
} WORDS(delivery_state);

/* The open alerts of a notifier, and the result of its last message. */
struct delivery {
    int64_t stamp; /* random, and new with each change */
    struct alert *alerts;
    size_t alerts_n;
    enum delivery_state state;
    char *problem;
    int64_t at_ms;
} RECORD(delivery);

struct notifier {
    int64_t id;
    char *name;
    enum notifier_kind kind;
    char *host;            /* the only part of its URL that is no secret */
    struct sealed address; /* a struct notify_address; empty after a restore */
    struct notifier_rules rules;
    struct delivery delivery;
    int64_t created_index;
    int64_t modified_index;
} RECORD(notifier);

struct change_notifier_add {
    struct notifier notifier; /* without id, delivery and indexes */
    bool replace;             /* one of that name; its alerts stay open */
} RECORD(change_notifier_add);

struct change_notifier_remove {
    char *name;
} RECORD(change_notifier_remove);

/* Fails with ERR_CONFLICT unless the row has @expected_stamp, so that only one node sends each
 * message. */
struct change_notifier_mark {
    int64_t notifier_id;
    int64_t expected_stamp;
    struct delivery delivery;
} RECORD(change_notifier_mark);

/* A notifier's address, encrypted again with the next cluster key. */
struct notifier_resealed {
    int64_t notifier_id;
    int64_t expected_index;
    struct sealed address;
} RECORD(notifier_resealed);

#endif
