/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notification - writes the text of a notice, and sends it in the format that each kind of notifier
 * expects.
 *
 * Findings may quote what a container wrote. That stays text: it cannot add a header, mention
 * people or hide a link. Any thread.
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

/* What an error of notification_send() cannot tell. */
struct notification_outcome {
    bool partial;           /* some recipients have it: the error names the others */
    int64_t retry_after_ms; /* the server asked for this pause; 0: it did not */
};

/* Fill in the rest of @notice from its problems and resolved ones. With neither it is a test. */
void notification_write(struct notice *notice, const char *cluster, const char *member,
                        int64_t now_ms);

/* ERR_INVALID says what @address lacks for @kind. The caller frees *@ret_host. */
int notification_check_address(enum notifier_kind kind, const struct notify_address *address,
                               char **ret_host, struct err *err);

/* Send it; blocks. ERR_UNKNOWN: it may have arrived. After any other error it has not, unless
 * the zeroed @outcome says otherwise. With @retry_until, mail waits as long as a server may take to
 * greet, but stops once that is true; else it is NULL. */
int notification_send(const struct notice *notice, enum notifier_kind kind,
                      const struct notify_address *address, const atomic_bool *retry_until,
                      struct notification_outcome *outcome, struct err *err);

#endif
