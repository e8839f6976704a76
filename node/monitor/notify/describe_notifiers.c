/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the status of notifiers, for `wherry cluster notify ls` and `wherry status`. */
#include "node/monitor/notify/notify.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/monitor/notify/delivery.h"
#include "node/monitor/notify/notification.h"
#include "node/monitor/status/diagnose.h"
#include "node/security/trust/notifier_encryption.h"

enum {
    SENDING_MAX_MS = 60000
};

void notify_describe(const struct notifier *n, int64_t now_ms, struct notifier_info *ret)
{
    struct err err = {0};
    struct notifier_info info = {.name = n->name,
                                 .kind = n->kind,
                                 .host = n->host,
                                 .rules = n->rules,
                                 .state = n->delivery.state,
                                 .problem = n->delivery.problem,
                                 .at_ms =
                                     delivery_is_paused(n, now_ms) ? now_ms : n->delivery.at_ms,
                                 .alerts = n->delivery.alerts,
                                 .alerts_n = n->delivery.alerts_n};
    if (notifier_encryption_check_address(n, &err) == 0 && info.state == DELIVERY_SENDING &&
        llabs(now_ms - info.at_ms) >
            SENDING_MAX_MS + (delivery_waits_long(n) ? NOTICE_MAIL_RETRY_TIMEOUT_MS : 0))
        err_set(
            &err, ERR_UNKNOWN,
            "the notification may not have been delivered: the node that was sending it was lost");
    if (err.code != 0) {
        info.state = DELIVERY_FAILED;
        info.problem = err.msg;
    }
    record_copy(&notifier_info_type, &info, ret);
}

void notify_diagnose(struct daemon *d, struct health_reply *to)
{
    struct notifier *rows;
    size_t n;
    store_list(d->store, TABLE_NOTIFIER, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(notifier_info) struct notifier_info info = {0};
        notify_describe(&rows[i], daemon_now_ms(d), &info);
        /* A server's refusal may repeat the URL, so only admins get to read it. */
        if (rows[i].address.data.len == 0 ||
            (*str_or_empty(info.problem) && info.state != DELIVERY_FAILED))
            diagnose_add(to, REASON_NOTIFIER_FAILING, FINDING_WARNING, "notifier", info.name,
                         "see 'wherry cluster notify ls' for the reason",
                         "notifications to %s are failing", str_or_empty(info.host));
    }
    record_free_list(&notifier_type, rows, n);
}
