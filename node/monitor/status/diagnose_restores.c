/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_restores.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/security/auth/rights.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/restored_cluster.h"
#include "store/storage/volume_operation.h"

enum {
    STUCK_MS = 30 * 60 * 1000,    /* without a step or one percent of progress */
    FAILED_MS = 24 * 3600 * 1000, /* that a restore which was given up is reported */
};

struct subject {
    struct store *store;
    const struct data_operation *row;
    const char *about;
    int64_t idle_ms;      /* 0 for a conversion, which has no times */
    bool cluster_is_held; /* then one finding covers all rows that are held */
    bool others_work;     /* it may be waiting for its turn */
    struct health_reply *to;
};

static bool is_visible(struct store *store, const struct caller *caller,
                       const struct data_operation *row)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_of(stack) struct stack stack = {0};
    if (store_find(store, TABLE_VOLUME, str_or_empty(row->destination), &volume) == 0)
        store_get(store, TABLE_STACK, volume.stack_id, &stack);
    return caller_sees(caller, str_or_empty(stack.id ? stack.name : row->stack));
}

static bool is_node_down(struct store *store, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(store, TABLE_NODE, id, &node) == 0 && node.status != NODE_UP;
}

static struct health_finding *say_about(const struct subject *s, bool is_failure, const char *level,
                                        const char *advice, const char *what, const char *detail)
{
    const struct data_operation *row = s->row;
    const struct operation_words words = data_operation_words(row);
    return diagnose_add(s->to, is_failure ? words.failure_reason : words.reason, level,
                        row->origin == ORIGIN_BACKUP ? "backup" : "volume", s->about, advice,
                        "its %s %s %s", words.noun, what, detail);
}

static void judge_active(const struct subject *s)
{
    const struct data_operation *row = s->row;
    cleanup_free char *status = data_operation_status(s->store, row);
    const bool can_give_up =
        row->origin != ORIGIN_CONVERSION || volume_is_converting(s->store, s->about);
    cleanup_free char *advice =
        can_give_up ? str_printf("'wherry volume %s %s' gives it up",
                                 row->fresh ? "abandon --force" : "cancel", s->about)
                    : str_copy("");
    bool is_stuck =
        is_node_down(s->store, row->node_id) || (s->idle_ms > STUCK_MS && !s->others_work);
    struct health_finding *f;
    if (*str_or_empty(row->error))
        f = say_about(s, true, FINDING_WARNING, advice, "failed and is being retried:", row->error);
    else if (data_operation_waits_for_user(s->store, row))
        f = say_about(s, false, FINDING_NOTE, advice, "is", status);
    else if (is_stuck)
        f = say_about(s, true, FINDING_WARNING, advice, "makes no progress:", status);
    else
        f = say_about(s, false, FINDING_NOTE, advice, "is under way:", status);
    if (can_give_up && !row->fresh)
        diagnose_offer(f, ACTION_CANCEL_RESTORE, (struct action_names){.volume = s->about});
}

static void judge_diverged(const struct subject *s)
{
    cleanup_free char *status = data_operation_status(s->store, s->row);
    cleanup_free char *advice =
        str_printf("run 'wherry volume restore %s --at latest', which keeps the files as old data, "
                   "or 'wherry volume cancel %s' to go on with them",
                   s->about, s->about);
    diagnose_offer(say_about(s, false, FINDING_WARNING, advice, "is", status), ACTION_RESTORE,
                   (struct action_names){.volume = s->about});
}

static void judge_failed(const struct subject *s)
{
    const struct data_operation *row = s->row;
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *name = offsite_item_volume(s->about);
    cleanup_free char *advice = str_printf(
        "fix that and try again, or dismiss it with 'wherry volume cancel %s'", s->about);
    const bool is_gone = row->kind == OFFSITE_VOLUME && !offsite_item_is_slot(name) &&
                         store_find(s->store, TABLE_VOLUME, name, &volume) < 0;
    if (s->idle_ms >= FAILED_MS || reason_parse(row->reason) == REASON_CANCELED || is_gone)
        return;
    /* Only a backup that does not restore puts data at risk. */
    struct health_finding *f =
        say_about(s, true, row->origin == ORIGIN_BACKUP ? FINDING_WARNING : FINDING_NOTE, advice,
                  "failed:", str_or_empty(row->error));
    diagnose_offer(f, ACTION_CANCEL_RESTORE, (struct action_names){.volume = s->about});
}

/* diagnose_copies.h reports a conversion that has failed, for as long as that holds. */
static void judge(const struct subject *s)
{
    const struct data_operation *row = s->row;
    cleanup_free char *awaited = row->survey.begun ? restored_cluster_awaited(s->store, row) : NULL;
    if (awaited)
        diagnose_add(s->to, REASON_RESTORING, FINDING_WARNING, "cluster", "",
                     "if such a node is down, start it, or remove it with 'wherry node rm'",
                     "the restore waits for %.200s to look for data that survived", awaited);
    else if (row->phase == RESTORE_HELD && row->kind == OFFSITE_STATE)
        diagnose_add(s->to, REASON_RESTORING, FINDING_WARNING, "cluster", "",
                     "run 'wherry cluster restore --start' once all nodes have joined",
                     "the restored cluster runs nothing yet");
    else if (row->diverged)
        judge_diverged(s);
    else if (row->phase == RESTORE_FAILED && row->origin != ORIGIN_CONVERSION)
        judge_failed(s);
    else if (data_operation_is_active(row) && !(row->phase == RESTORE_HELD && s->cluster_is_held))
        judge_active(s);
}

void diagnose_restores(struct store *store, const struct caller *caller, int64_t now_ms,
                       struct health_reply *to)
{
    struct data_operation *rows;
    size_t n;
    bool any_works = false, is_held = false;
    volume_operations_list(store, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        any_works |= now_ms - rows[i].updated_ms <= STUCK_MS && !*str_or_empty(rows[i].error);
        is_held |= rows[i].kind == OFFSITE_STATE && rows[i].phase == RESTORE_HELD;
    }
    for (size_t i = 0; i < n; i++)
        if (is_visible(store, caller, &rows[i]))
            judge(&(struct subject){.store = store,
                                    .row = &rows[i],
                                    .about = str_or_empty(rows[i].destination),
                                    .idle_ms = rows[i].updated_ms ? now_ms - rows[i].updated_ms : 0,
                                    .cluster_is_held = is_held,
                                    .others_work = any_works && rows[i].percent == 0,
                                    .to = to});
    record_free_list(&data_operation_type, rows, n);
}
