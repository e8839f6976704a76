/* SPDX-License-Identifier: Apache-2.0 */
/* API methods about notifiers. */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/zone.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/monitor/notify/delivery.h"
#include "node/monitor/notify/notification.h"
#include "node/monitor/notify/notify.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/notifier_encryption.h"

enum {
    AFTER_MIN_MS = 1000,
    AFTER_MAX_MS = 86400000,
};

static int check_rules(const struct notifier_rules *rules, struct err *err)
{
    struct zone zone = {0};
    if (rules->after_ms < AFTER_MIN_MS || rules->after_ms > AFTER_MAX_MS)
        return err_set(err, ERR_INVALID, "--after must be between 1s and 24h");
    if (alerts_is_quiet(rules->quiet, &zone, 0) < 0)
        return err_set(err, ERR_INVALID,
                       "invalid --quiet-hours '%.40s': expected a time range, such as 22:00-07:00",
                       rules->quiet);
    if (rules->wake && !*str_or_empty(rules->quiet))
        return err_set(err, ERR_INVALID, "--wake requires --quiet-hours");
    int rv = zone_load(str_or_empty(rules->time_zone), &zone, err);
    zone_release(&zone);
    return rv;
}

void api_notify_add(struct api_call *c, const void *request)
{
    const struct notify_add_request *r = request;
    cleanup_of(change_notifier_add) struct change_notifier_add change = {.replace = r->replace};
    struct notifier *row = &change.notifier;
    const struct seal_key *key;
    struct err err;
    row->name = str_copy(*str_or_empty(r->name) ? r->name : notifier_kind_names[r->kind]);
    row->kind = r->kind;
    record_copy(&notifier_rules_type, &r->rules, &row->rules);
    if (row->rules.after_ms == 0)
        row->rules.after_ms = NOTIFIER_AFTER_MS;
    if (notification_check_address(r->kind, &r->address, &row->host, &err) < 0 ||
        check_rules(&row->rules, &err) < 0 ||
        keys_current(c->daemon->trust->keys, &key, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    notifier_encryption_seal(key, row->name, &r->address, &row->address);
    api_propose(c, CHANGE_NOTIFIER_ADD, &change);
}

void api_notify_list(struct api_call *c, const void *request)
{
    cleanup_of(notify_list_reply) struct notify_list_reply reply = {0};
    struct notifier *rows;
    (void)request;
    store_list(c->daemon->store, TABLE_NOTIFIER, BY_NONE, 0, &rows, &reply.notifiers_n);
    reply.notifiers = mem_alloc(reply.notifiers_n, sizeof(*reply.notifiers));
    for (size_t i = 0; i < reply.notifiers_n; i++)
        notify_describe(&rows[i], daemon_now_ms(c->daemon), &reply.notifiers[i]);
    record_free_list(&notifier_type, rows, reply.notifiers_n);
    api_reply(c, &reply);
}

void api_notify_remove(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    api_propose(c, CHANGE_NOTIFIER_REMOVE, &(struct change_notifier_remove){.name = r->name});
}

/* Always ERR_FAILED: callers repeat a call that ends with most other codes. */
static void on_tested(void *arg, const struct err *err)
{
    if (err->code != 0)
        api_fail_with(arg, ERR_FAILED, "%s", err->msg);
    else
        api_reply(arg, &(struct empty){0});
}

void api_notify_test(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    cleanup_of(notifier) struct notifier row = {0};
    if (store_find(c->daemon->store, TABLE_NOTIFIER, str_or_empty(r->name), &row) < 0)
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NOTIFIER, r->name,
                        "no such notifier (see 'wherry cluster notify ls')");
    else
        delivery_send(c->daemon, &(struct delivery_request){&row, &(struct notice){0},
                                                            .cb = on_tested, .arg = c});
}
