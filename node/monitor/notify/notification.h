/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notification - writes the text of a notice (an alert message), and sends it in the
 * format that each kind of notifier (webhook, chat service or mail) expects.
 *
 * A notice may quote a container's output. Such output is treated as plain text, so it cannot add a
 * header, mention people or hide a link. Any thread.
 */
#ifndef WHERRY_NODE_MONITOR_NOTIFY_NOTIFICATION_H
#define WHERRY_NODE_MONITOR_NOTIFY_NOTIFICATION_H

#include "cluster/api/api_notify.h"
#include "node/monitor/notify/alerts.h"

#include <stdatomic.h>

enum {
    NOTICE_TIMEOUT_MS = 10000,
    NOTICE_MAIL_TIMEOUT_MS = 30000,        /* mail servers delay their greeting to deter spam */
    NOTICE_MAIL_RETRY_TIMEOUT_MS = 300000, /* RFC 5321, section 4.5.3.2.1 */
    NOTICE_RETRY_AFTER_MAX_MS = 3600000,
};

/* Further details of a failed notification_send(). */
struct notification_outcome {
    bool partial;           /* some recipients got the notice; the error names the others */
    int64_t retry_after_ms; /* the pause that the server asked for, or 0 */
};

/* Fill in the title, text and other fields of @notice from its lists of new and resolved problems.
 * If both lists are empty, write a test message. The notice names the cluster's UUID @cluster, and
 * the sending node @member. */
void notification_write(struct notice *notice, const char *cluster, const char *member,
                        int64_t now_ms);

/* Check that @address is valid for a notifier of @kind, and set *@ret_host to its host, which the
 * caller frees. Returns ERR_INVALID, with a message that says what is missing, if it is not valid.
 */
int notification_check_address(enum notifier_kind kind, const struct notify_address *address,
                               char **ret_host, struct err *err);

/* Send @notice to @address. Blocks. @outcome must be zeroed. Returns ERR_UNKNOWN if the notice may
 * have arrived. After any other error it has not arrived, unless outcome->partial is set. If
 * @retry_until is not NULL, wait up to NOTICE_MAIL_RETRY_TIMEOUT_MS for a slow mail server, but
 * give up once *@retry_until is true. */
int notification_send(const struct notice *notice, enum notifier_kind kind,
                      const struct notify_address *address, const atomic_bool *retry_until,
                      struct notification_outcome *outcome, struct err *err);

#endif
