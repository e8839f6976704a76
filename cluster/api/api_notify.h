/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_notify - the API methods for notifiers, which send alerts about problems. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     notify.add     notify_add_request -> empty
 *     notify.list    empty -> notify_list_reply
 *     notify.test    name_request -> empty
 *     notify.remove  name_request -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_NOTIFY_H
#define WHERRY_CLUSTER_API_API_NOTIFY_H

#include "store/notifier.h"

/* How a notifier is reached. It is stored encrypted, and no API method returns it. */
struct notify_address {
    char *url FIELD(.secret = true);
    char *username;
    char *secret FIELD(.secret = true); /* that user's password, or else a token */
    char **to;                          /* mail addresses, a Matrix room or a Telegram chat */
    size_t to_n;
    /* The sender of mail. If it is "", @username is used if that is a mail address, and otherwise
     * the first recipient. */
    char *from;
    char *ca; /* CA certificates in PEM, trusted in addition to the system's */
} RECORD(notify_address);

struct notify_add_request {
    char *name; /* "": name the notifier after its kind */
    enum notifier_kind kind;
    struct notify_address address;
    struct notifier_rules rules; /* if rules.after_ms is 0, one minute is used */
    bool replace;                /* replace an existing notifier of the same name */
} RECORD(notify_add_request);

struct notifier_info {
    char *name;
    enum notifier_kind kind;
    char *host;
    struct notifier_rules rules;
    enum delivery_state state; /* the delivery state of the last message */
    char *problem;
    int64_t at_ms;        /* the time of the last message; 0: there was none */
    struct alert *alerts; /* the alerts that were sent and are not resolved yet */
    size_t alerts_n;
} RECORD(notifier_info);

struct notify_list_reply {
    struct notifier_info *notifiers;
    size_t notifiers_n;
} RECORD(notify_list_reply);

#endif
