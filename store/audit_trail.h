/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_trail - the record of what people and tokens have done.
 *
 * Each event of a change that a person or a token has made is copied here, so the cluster's routine
 * events cannot push it out. Actions that change no state, such as a command in a container, are
 * reported by their node and are only here.
 *
 * Each entry counts for an "account": its person, or the git source that deployed. When the trail
 * is full, the accounts with the most entries lose their oldest ones.
 */
#ifndef WHERRY_STORE_AUDIT_TRAIL_H
#define WHERRY_STORE_AUDIT_TRAIL_H

#include "store/model.h"

struct store;

enum {
    AUDIT_LEVEL = 12,
    AUDIT_KEPT = EVENTS_KEPT, /* clients keep as many of either */
    AUDIT_DROPPED = 256,      /* at a time, because finding them reads the whole trail */
    AUDIT_REPORT_MAX = 256,   /* actions in one change */
    AUDIT_TEXT_SIZE = 256,    /* of an action's object or text, with the terminating NUL */
};

struct audit_entry {
    int64_t id;         /* counts up by one, independently of all other IDs */
    int64_t account;    /* a hash of the account's name */
    struct event event; /* without its ID and indexes */
    int64_t created_index;
    int64_t modified_index;
} RECORD(audit_entry);

/* A node reports actions that changed no state. Refused (ERR_INVALID) if it exceeds a limit. */
struct change_audit_report {
    struct event *actions; /* without IDs and indexes */
    size_t actions_n;
} RECORD(change_audit_report);

/* As store_events(), for the trail. Each event has the ID of its entry. */
void audit_trail_read(struct store *store, int64_t after, size_t max, struct event **ret_events,
                      size_t *ret_n, bool *ret_lost);

#endif
