/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notifier - the rows and changes for notifiers (webhooks, chats, mail) and the alerts sent to
 * them.
 *
 * An alert is a problem that `wherry status` reports (a "finding"). It is open from when it is sent
 * until it is resolved.
 */
#ifndef WHERRY_STORE_NOTIFIER_H
#define WHERRY_STORE_NOTIFIER_H

#include "store/model.h"

enum {
    NOTIFIERS_MAX = 32,
    NOTIFIER_ALERTS_MAX = 500, /* alerts that are open at once; further alerts wait */
    NOTIFIER_ADDRESS_MAX = 16 << 10,
    NOTIFIER_AFTER_MS = 60000, /* the default of notifier_rules.after_ms */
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
    /* Send only alerts about the services and certificates of these stacks. If the list is empty,
     * send all alerts. */
    char **stacks;
    size_t stacks_n;
    /* How long a problem must last before it is sent, and how long it must be gone to count as
     * resolved. */
    int64_t after_ms;
    char *quiet;     /* the quiet hours, "22:00-07:00"; "": none */
    char *time_zone; /* of the quiet hours; "": UTC */
    bool wake;       /* send alerts of the severity "broken" in quiet hours too */
} RECORD(notifier_rules);

/* A finding of `wherry status` that was sent and is not resolved yet. The strings are copied from
 * the finding. */
struct alert {
    char *level;  /* the severity */
    char *kind;   /* the kind of object that has the problem, such as "service" or "volume" */
    char *about;  /* that object's name, such as "shop.web"; "": the cluster */
    char *text;   /* a description of the problem */
    char *advice; /* what the user can do about it */
    int64_t since_ms;
    char *stack;                     /* the stack that the finding is about */
    char *reason FIELD(.since = 10); /* the reason code (base/reason.h) */
} RECORD(alert);

enum delivery_state {
    DELIVERY_OK,
    DELIVERY_SENDING,
    DELIVERY_RETRYING, /* the message did not arrive, so other nodes try too */
    DELIVERY_FAILED,   /* no retry, because the message may have arrived or the problem is over */
} WORDS(delivery_state);

/* The open alerts of a notifier, and the result of its last message. */
struct delivery {
    int64_t stamp; /* a random number that is replaced with each change */
    struct alert *alerts;
    size_t alerts_n;
    enum delivery_state state;
    char *problem; /* why the last message failed */
    int64_t at_ms; /* when @state was set, plus any delay that the receiver asked for */
} RECORD(delivery);

struct notifier {
    int64_t id;
    char *name;
    enum notifier_kind kind;
    char *host;            /* the only part of the notifier's URL that is not secret */
    struct sealed address; /* an encrypted struct notify_address; empty after a restore */
    struct notifier_rules rules;
    struct delivery delivery;
    int64_t created_index;
    int64_t modified_index;
} RECORD(notifier);

struct change_notifier_add {
    struct notifier notifier; /* without id, delivery and indexes */
    bool replace;             /* replace a notifier of the same name, and keep its alerts open */
} RECORD(change_notifier_add);

struct change_notifier_remove {
    char *name;
} RECORD(change_notifier_remove);

/* Replace the delivery record of a notifier. Fails with ERR_CONFLICT unless the stored
 * delivery.stamp equals @expected_stamp, so that only one node sends each message. */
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
