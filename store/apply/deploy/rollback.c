/* SPDX-License-Identifier: Apache-2.0 */
#include "store/deploy/rollback.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/lineup.h"
#include "store/apply/network/route_weights.h"
#include "store/deploy/data_rollback.h"
#include "store/network/route.h"
#include "store/spec/lifecycle.h"
#include "store/spec/one_off.h"
#include "store/spec/sidecars.h"
#include "store/storage/storage.h"
#include "store/storage/write_rule.h"
#include "store/task/run_once.h"

/* What becomes of a service that the stack has now. */
enum fate {
    FATE_STAYS,
    FATE_RESTORED,
    FATE_WITHDRAWN,
    FATE_REMOVED,
};

struct builder {
    struct apply apply; /* for reading only */
    const struct rollback_order *order;
    struct stack stack;
    struct deploy_history history;
    struct service *services; /* without those that are being removed */
    enum fate *fates;
    size_t n;
    bool is_whole;
    struct rollback *out;
};

static const struct service *find_live(const struct builder *b, const char *name)
{
    for (size_t i = 0; i < b->n; i++)
        if (str_equal(b->services[i].name, name))
            return &b->services[i];
    return NULL;
}

static enum fate *fate_of(const struct builder *b, const struct service *service)
{
    return &b->fates[service - b->services];
}

__attribute__((format(printf, 4, 5))) static struct rollback_note *
add_note(struct builder *b, const char *service, int reason, const char *fmt, ...)
{
    struct buf message = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&message, fmt, args);
    va_end(args);
    struct rollback_note *note = &LIST_ADD(b->out->notes);
    *note = (struct rollback_note){.service = service ? joined(b->stack.name, '.', service)
                                                      : str_copy(b->stack.name),
                                   .reason = str_copy(reason_name(reason)),
                                   .message = buf_take(&message)};
    return note;
}

/* --- one spec --------------------------------------------------------------------------------- */

/* The configs and secrets that keep their newest version. */
enum keeps {
    KEEPS_NONE,
    KEEPS_GENERATED, /* a database does not go back to its old password with the image */
    KEEPS_EXTERNAL,  /* also those that no file of the stack defines */
};

static void renew_source(struct builder *b, enum content_kind kind, enum keeps keeps, char **source)
{
    cleanup_free char *base = str_printf("%.*s", (int)strcspn(*source, "@"), *source);
    struct content *versions;
    size_t n;
    bool exists = false;
    contents_versions(&b->apply, kind, base, &versions, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *name = content_source(&versions[i]);
        exists |= str_equal(name, *source);
    }
    const struct content *newest = n > 0 ? &versions[n - 1] : NULL;
    if (newest && (!exists || (str_equal(newest->stack, b->stack.name)
                                   ? keeps >= KEEPS_GENERATED && newest->generate > 0
                                   : keeps == KEEPS_EXTERNAL))) {
        free(*source);
        *source = content_source(newest);
    }
    record_free_list(&content_type, versions, n);
}

static void renew_sources(struct builder *b, enum keeps keeps, struct spec *spec)
{
    for (size_t i = 0; i < spec->configs_n; i++)
        renew_source(b, CONTENT_CONFIG, keeps, &spec->configs[i].source);
    for (size_t i = 0; i < spec->secrets_n; i++)
        renew_source(b, CONTENT_SECRET, keeps, &spec->secrets[i].source);
    for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
        cleanup_free char ***sources = route_contents(spec, kind);
        for (size_t i = 0; sources[i]; i++)
            renew_source(b, kind, keeps, sources[i]);
    }
}

static int64_t version_in(const char *source)
{
    const char *at = strrchr(str_or_empty(source), '@');
    return at ? strtoll(at + 1, NULL, 10) : 0;
}

/* A password that was changed on purpose must not come back unnoticed, nor a setting stay so. */
static void note_secrets(struct builder *b, const char *name, const struct spec *then,
                         const struct spec *spec, const struct service *live)
{
    for (size_t i = 0; i < spec->secrets_n; i++) {
        const char *source = spec->secrets[i].source;
        const int len = (int)strcspn(source, "@");
        if (version_in(source) != version_in(then->secrets[i].source))
            add_note(b, name, REASON_SETTING_IGNORED,
                     "%s.%s keeps version %" PRId64 " of secret %.*s, although it had %" PRId64
                     "%s",
                     b->stack.name, name, version_in(source), len, source,
                     version_in(then->secrets[i].source),
                     b->order->with_data
                         ? "; if the restored data has the old password, change it there again"
                         : "");
        for (size_t k = 0; live && k < live->spec.secrets_n; k++) {
            const char *was = str_or_empty(live->spec.secrets[k].source);
            if (strncmp(was, source, (size_t)len + 1) != 0 || version_in(was) <= version_in(source))
                continue;
            add_note(b, name, REASON_ROLLED_BACK,
                     "%s.%s has version %" PRId64 " of secret %.*s again, instead of %" PRId64,
                     b->stack.name, name, version_in(source), len, source, version_in(was));
            break;
        }
    }
}

/* Return a copy of @then as the service gets it. @live is NULL if the service comes back. */
static struct spec adapt_spec(struct builder *b, const struct spec *then,
                              const struct service *live, enum keeps keeps)
{
    struct spec spec;
    record_copy(&spec_type, then, &spec);
    while (spec.lifecycle.awaited_hooks_n > 0) /* they belong to a deploy that is over */
        free(spec.lifecycle.awaited_hooks[--spec.lifecycle.awaited_hooks_n]);
    renew_sources(b, keeps, &spec);
    if (!live)
        return spec;
    const struct recorded_service *deployed =
        deploy_record_find(deploy_history_last(&b->history), live->name);
    const bool was_scaled = !deployed || deployed->replicas != live->spec.replicas;
    if (!b->is_whole || was_scaled || spec.autoscale.max > 0 || spec.sidecar)
        spec.replicas = live->spec.replicas;
    if (b->is_whole)
        return spec;
    /* Like the count and the weights, it says how the service is scaled now. */
    spec.sidecar = live->spec.sidecar && str_equal(spec.network_of, live->spec.network_of) &&
                   !*str_or_empty(spec.network_stack);
    route_weights_keep(&b->apply, live, &spec);
    return spec;
}

/* Takes @spec. */
static void add_service(struct builder *b, const char *name, struct spec spec, int64_t revision)
{
    struct change_stack_deploy *change = &b->out->change;
    const struct service *live = find_live(b, name);
    LIST_ADD(change->services) = (struct deploy_service){str_copy(name), spec};
    LIST_ADD(change->rollback.revisions) = (struct restored_revision){str_copy(name), revision};
    if (live)
        *fate_of(b, live) = FATE_RESTORED;
}

/* A secret may have been updated after the deploy, and before the next. */
static int64_t find_copied_revision(const struct builder *b, const struct recorded_service *then)
{
    struct revision *rows;
    size_t n;
    int64_t found = then->revision;
    store_list(b->apply.store, TABLE_REVISION, BY_SERVICE_ID, then->id, &rows, &n);
    for (size_t i = n; i-- > 0 && rows[i].revision >= then->revision;)
        if (deploy_record_specs_match(&rows[i].spec, &then->spec))
            found = rows[i].revision;
    record_free_list(&revision_type, rows, n);
    return found;
}

/* Give the service the spec of @then. Returns false if it has that already. */
static bool restore_with(struct builder *b, const struct recorded_service *then, enum keeps keeps)
{
    const struct service *live = find_live(b, then->name);
    /* An update of a secret is not undone in a service that the deploys have left alone. */
    cleanup_of(spec) struct spec spec =
        adapt_spec(b, &then->spec, live, b->is_whole ? KEEPS_EXTERNAL : keeps);
    const bool is_same = live && deploy_record_specs_match(&live->spec, &spec);
    if (live && !is_same && b->is_whole) {
        record_release(&spec_type, &spec);
        spec = adapt_spec(b, &then->spec, live, keeps);
    }
    if (!is_same || b->order->with_data || (b->is_whole && str_equal(live->cause, CAUSE_DEPLOYED)))
        note_secrets(b, then->name, &then->spec, &spec, live);
    if (is_same && live->spec.replicas == spec.replicas &&
        !(live->withdrawn && b->is_whole && !then->withdrawn))
        return false;
    add_service(b, then->name, spec,
                live && live->id == then->id ? find_copied_revision(b, then) : 0);
    spec = (struct spec){0};
    return true;
}

static bool restore(struct builder *b, const struct recorded_service *then)
{
    return restore_with(b, then, KEEPS_GENERATED);
}

/* --- work that runs once ---------------------------------------------------------------------- */

static bool runs_once_now(const struct builder *b, const struct service *live)
{
    const struct recorded_service *now =
        deploy_record_find(deploy_history_last(&b->history), live->name);
    return now && deploy_record_runs_once(now);
}

static bool has_task_at_work(const struct builder *b, const struct service *live)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(b->apply.store, TABLE_TASK, BY_SERVICE_ID, live->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= task_may_be_working(&tasks[i]);
    record_free_list(&task_type, tasks, n);
    return found;
}

static bool has_begun(const struct builder *b, const struct service *live)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    if (!mode_is_job(live->spec.mode))
        return live->proof != PROOF_UNTRIED;
    store_list(b->apply.store, TABLE_TASK, BY_SERVICE_ID, live->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].revision == live->revision &&
                 (tasks[i].run > 0 || task_may_be_working(&tasks[i]));
    record_free_list(&task_type, tasks, n);
    return found || *str_or_empty(live->spec.job.schedule);
}

static void withdraw(struct builder *b, const struct service *live)
{
    *fate_of(b, live) = FATE_WITHDRAWN;
    if (live->withdrawn)
        return;
    LIST_ADD(b->out->change.rollback.withdrawn) = str_copy(live->name);
    if (!has_begun(b, live))
        add_note(b, live->name, REASON_ROLLED_BACK,
                 "%s.%s has not begun, and is withdrawn until the next deploy", b->stack.name,
                 live->name);
    else if (service_is_migration(live, b->services, b->n) && !b->order->with_data)
        add_note(b, live->name, REASON_ROLLED_BACK,
                 "the migration %s.%s has %s, and a rollback does not undo what it did to the data",
                 b->stack.name, live->name, has_task_at_work(b, live) ? "begun" : "run");
}

/* --- a stack ---------------------------------------------------------------------------------- */

static bool was_removed_by_hand(const struct builder *b, const char *name)
{
    for (size_t i = b->history.n; i-- > 0;) {
        const struct recorded_service *service = deploy_record_find(&b->history.records[i], name);
        if (service)
            return service->removed;
    }
    return false;
}

static void bring_back(struct builder *b, const struct recorded_service *then)
{
    if (was_removed_by_hand(b, then->name)) {
        add_note(b, then->name, REASON_ROLLED_BACK,
                 "the result is mixed: %s.%s was removed by hand, and does not come back",
                 b->stack.name, then->name);
        return;
    }
    restore(b, then);
    if (deploy_record_runs_once(then) || then->withdrawn)
        LIST_ADD(b->out->change.rollback.withdrawn) = str_copy(then->name);
}

static void return_to(struct builder *b, const struct recorded_service *then)
{
    const struct service *live = find_live(b, then->name);
    if (!live) {
        bring_back(b, then);
        return;
    }
    const bool is_once = deploy_record_runs_once(then) ||
                         (runs_once_now(b, live) && spec_may_be_one_shot(&then->spec) &&
                          !*str_or_empty(then->spec.job.schedule));
    if (!is_once) {
        restore(b, then);
    } else if (deploy_record_specs_match(&then->spec, &live->spec)) {
        return;
    } else if (*str_or_empty(live->spec.job.schedule) || !spec_may_be_one_shot(&live->spec)) {
        restore(b, then);
        LIST_ADD(b->out->change.rollback.withdrawn) = str_copy(then->name);
    } else if (runs_once_now(b, live) || !has_begun(b, live)) {
        withdraw(b, live);
    }
}

static void restore_networks(struct builder *b, const struct deploy_record *target,
                             const struct deploy_record *now)
{
    for (size_t i = 0; i < target->networks_n; i++) {
        bool is_same = false;
        for (size_t k = 0; k < now->networks_n; k++)
            is_same |= record_equal(&deploy_network_type, &target->networks[i], &now->networks[k]);
        if (!is_same)
            record_copy(&deploy_network_type, &target->networks[i],
                        &LIST_ADD(b->out->change.own_networks));
    }
}

/* Nothing is converted, and a volume that was deleted is not created again empty. */
static void restore_volumes(struct builder *b, const struct deploy_record *target,
                            const struct deploy_record *now)
{
    for (size_t i = 0; i < target->volumes_n; i++)
        for (size_t k = 0; k < now->volumes_n; k++) {
            struct deploy_volume volume = target->volumes[i]; /* borrows */
            volume.copies = now->volumes[k].copies;
            volume.min_bytes = now->volumes[k].min_bytes;
            if (str_equal(volume.name, now->volumes[k].name) &&
                !record_equal(&deploy_volume_type, &volume, &now->volumes[k]))
                record_copy(&deploy_volume_type, &volume, &LIST_ADD(b->out->change.own_volumes));
        }
}

static void restore_stack(struct builder *b, const struct deploy_record *target)
{
    cleanup_of(deploy_record) struct deploy_record now = lineup_take(&b->apply, &b->stack);
    b->is_whole = true;
    b->out->change.rollback.restores = target->number;
    record_copy(&stack_inputs_type, &target->files.inputs, &b->out->change.inputs);
    free(steal(&b->out->change.inputs.directory)); /* it stays where it was last deployed from */
    for (size_t i = 0; i < target->services_n; i++)
        if (!target->services[i].removed)
            return_to(b, &target->services[i]);
    for (size_t i = 0; i < b->n; i++) {
        const struct service *live = &b->services[i];
        const struct recorded_service *then = deploy_record_find(target, live->name);
        if (then && then->removed) /* what was deployed after its removal is kept as it was */
            restore(b, then);
        if (then || one_off_applies(&live->spec))
            continue;
        if (runs_once_now(b, live) && has_begun(b, live))
            withdraw(b, live); /* so that it ends its work, and is known to have run */
        else
            b->fates[i] = FATE_REMOVED;
    }
    restore_networks(b, target, &now);
    restore_volumes(b, target, &now);
}

static void note_mix(struct builder *b, const struct deploy_record *target)
{
    const struct deploy_record *origin = target;
    while (origin && deploy_record_is_rollback(origin) && origin->restores != 0 &&
           origin->restores < origin->number)
        origin = deploy_history_find(&b->history, origin->restores);
    const struct deploy_record *file = deploy_history_origin(&b->history, target);
    for (size_t i = 0; i < b->n; i++) {
        const struct service *live = &b->services[i];
        const struct recorded_service *then = deploy_record_find(target, live->name);
        const struct recorded_service *deployed = deploy_record_find(file, live->name);
        if (b->fates[i] == FATE_STAYS &&
            (live->rollout == ROLLOUT_PAUSED || live->rollout == ROLLOUT_ROLLBACK_PAUSED))
            add_note(
                b, live->name, REASON_ROLLED_BACK,
                "the result is mixed: %s.%s stays in its paused rollout; see 'wherry why %s.%s'",
                live->stack, live->name, live->stack, live->name);
        else if (origin != file && then && deployed && !deploy_record_runs_once(then) &&
                 !deploy_record_specs_match(&then->spec, &deployed->spec))
            add_note(
                b, live->name, REASON_ROLLED_BACK,
                "the result is mixed: %s.%s was rolled back separately, so it is at an earlier "
                "deploy than the rest; see 'wherry history %s'",
                live->stack, live->name, live->stack);
    }
}

static void note_skipped(struct builder *b, const struct deploy_record *target)
{
    const struct deploy_record *undone =
        deploy_history_origin(&b->history, deploy_history_last(&b->history));
    const struct deploy_record *before = deploy_history_before(&b->history, undone);
    const struct recorded_service *failed =
        before && before > target ? deploy_history_find_failure(&b->history, before) : NULL;
    if (failed)
        add_note(b, failed->name, REASON_ROLLED_BACK,
                 "deploy %" PRId64 " is skipped, because its service %s %s", before->number,
                 failed->name,
                 failed->trial == TRIAL_FAILED ? "failed" : "had not been seen to work");
}

static void note_backup(struct builder *b, const struct deploy_record *target)
{
    if (target && data_rollback_backup(&b->history, target))
        add_note(b, NULL, REASON_ROLLED_BACK,
                 "the data stays as it is; to restore that of deploy %" PRId64
                 " too, run 'wherry rollback --with-data %s %" PRId64 "'",
                 target->number, b->stack.name, target->number);
}

static bool changes_anything(const struct builder *b)
{
    const struct change_stack_deploy *change = &b->out->change;
    bool changes = change->services_n + change->own_networks_n + change->own_volumes_n > 0;
    for (size_t i = 0; i < b->n; i++)
        changes |= b->fates[i] == FATE_REMOVED ||
                   (b->fates[i] == FATE_WITHDRAWN && !b->services[i].withdrawn);
    return changes;
}

/* A person may return to a deploy that failed, but not skip its migration. */
static int check_chosen(struct builder *b, const struct deploy_record *target, struct err *err)
{
    const struct recorded_service *failed = deploy_history_find_failure(&b->history, target);
    for (size_t i = 0; failed && i < target->services_n; i++) {
        const struct recorded_service *then = &target->services[i];
        if (then->is_migration && !then->withdrawn && then->trial != TRIAL_PASSED &&
            then->spec.lifecycle.hook.turn != TURN_SKIPPED)
            return err_set_reason(err, ERR_INVALID, REASON_NO_SUCH_REVISION, b->stack.name,
                                  "the migration %.60s of deploy %" PRId64
                                  " had not completed, and a rollback runs none; deploy its files "
                                  "instead (see 'wherry checkout')",
                                  then->name, target->number);
    }
    if (failed)
        add_note(b, failed->name, REASON_ROLLED_BACK, "%s.%s had not worked in deploy %" PRId64,
                 b->stack.name, failed->name, target->number);
    return 0;
}

static int build_for_stack(struct builder *b, struct err *err)
{
    const char *name = b->stack.name;
    const struct deploy_record *last = deploy_history_last(&b->history);
    const int64_t to = b->order->to;
    const bool with_data = b->order->with_data;
    const struct deploy_record *target = to          ? deploy_history_find(&b->history, to)
                                         : with_data ? data_rollback_target(&b->history)
                                                     : deploy_history_target(&b->history);
    /* Whoever answers a failed deploy may not know this, and would go back two releases. */
    if (to == 0 && !with_data && last && last->kind == KIND_AUTOMATIC_ROLLBACK &&
        last->restores != 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, name,
                              "nothing to roll back: the last deploy of %.63s was already rolled "
                              "back automatically; to go further, pass a number from 'wherry "
                              "history %.63s'",
                              name, name);
    if (!target && to == 0)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, name,
            "nothing to roll back: stack %.63s has no earlier deploy that worked; "
            "see 'wherry history %.63s'",
            name, name);
    if (!target || target->is_too_large)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, name,
                              "deploy %" PRId64 " of %.63s %s; see 'wherry history %.63s'",
                              target ? target->number : to, name,
                              target ? "was too large to record" : "is not in the history", name);
    if (to != 0 && check_chosen(b, target, err) < 0)
        return err->code;
    restore_stack(b, target);
    if (with_data) {
        b->out->change.rollback.with_data = true;
        note_mix(b, target);
        return data_rollback_plan(b->apply.store, &b->history, target, b->order->now_ms, b->out,
                                  err);
    }
    /* Somebody who goes back step by step would get stuck at a deploy that differs only in a job.
     */
    const struct deploy_record *further;
    while (to == 0 && deploy_record_is_rollback(last) && !changes_anything(b) &&
           (further = deploy_history_target_of(&b->history, target)) && !further->is_too_large) {
        record_release(&rollback_type, b->out);
        memset(b->fates, 0, b->n * sizeof(*b->fates));
        restore_stack(b, target = further);
    }
    if (!changes_anything(b))
        return err_set_reason(
            err, to ? ERR_INVALID : ERR_NOTFOUND,
            to ? REASON_REVISION_IS_CURRENT : REASON_NO_SUCH_REVISION, name,
            "nothing to roll back: %.63s is as after deploy %" PRId64
            ", apart from what a rollback keeps; pick another from 'wherry history %.63s'",
            name, target->number, name);
    if (to == 0)
        note_skipped(b, target);
    note_mix(b, target);
    note_backup(b, target);
    return 0;
}

/* --- a service -------------------------------------------------------------------------------- */

/* The newest record in which @live had @revision, or NULL. */
static const struct deploy_record *find_record_of(const struct builder *b,
                                                  const struct service *live, int64_t revision)
{
    for (size_t i = b->history.n; i-- > 0;) {
        const struct recorded_service *then =
            deploy_record_find(&b->history.records[i], live->name);
        if (then && then->id == live->id && then->revision <= revision)
            return &b->history.records[i];
    }
    return NULL;
}

static int restore_revision(struct builder *b, const struct service *live, int64_t revision,
                            enum keeps keeps, bool *ret_differs, struct err *err)
{
    struct recorded_service then = {.name = live->name, .id = live->id, .revision = revision};
    if (revision_spec(&b->apply, live, revision, &then.spec, err) < 0)
        return err->code;
    *ret_differs |= restore_with(b, &then, keeps);
    record_release(&spec_type, &then.spec);
    return 0;
}

static bool is_sidecar_in(const struct recorded_service *then, const struct service *partner)
{
    return then->spec.sidecar && !then->removed && str_equal(then->spec.network_of, partner->name);
}

/* Give @live the sidecars that it had at @revision. Returns true if that changes any. */
static bool restore_sidecars(struct builder *b, const struct service *live, int64_t revision,
                             enum keeps keeps)
{
    const struct deploy_record *record = find_record_of(b, live, revision);
    bool differs = false;
    for (size_t i = 0; record && i < record->services_n; i++) {
        const struct recorded_service *then = &record->services[i];
        if (is_sidecar_in(then, live) &&
            (find_live(b, then->name) || !was_removed_by_hand(b, then->name)))
            differs |= restore_with(b, then, keeps);
    }
    for (size_t i = 0; i < b->n; i++) {
        const struct service *sidecar = &b->services[i];
        struct err ignored; /* then the sidecar has no such revision, and stays as it is */
        if (!sidecar_is_of(sidecar, live))
            continue;
        if (!record) {
            restore_revision(b, sidecar,
                             sidecar_revision_with(b->apply.store, sidecar, live, revision), keeps,
                             &differs, &ignored);
        } else if (!deploy_record_find(record, sidecar->name)) {
            b->fates[i] = FATE_REMOVED;
            differs = true;
        }
    }
    return differs;
}

/* A rollback that has nothing else to change is meant to undo a 'secret update', and is the only
 * way back to a generated value that nobody wrote down. */
static int restore_pod(struct builder *b, const struct service *live, int64_t revision,
                       bool *ret_differs, struct err *err)
{
    *ret_differs = false;
    for (int i = 0; i < 2 && !*ret_differs; i++) {
        const enum keeps keeps = i == 0 ? KEEPS_GENERATED : KEEPS_NONE;
        if (restore_revision(b, live, revision, keeps, ret_differs, err) < 0)
            return err->code;
        *ret_differs |= restore_sidecars(b, live, revision, keeps);
    }
    return 0;
}

static const struct revision *find_revision(const struct revision *rows, size_t n, int64_t number)
{
    for (size_t i = n; i-- > 0;)
        if (rows[i].revision <= number)
            return &rows[i];
    return NULL;
}

static bool is_repetition(const char *cause)
{
    return cause_is_rollback(cause) || str_starts(str_or_empty(cause), CAUSE_RESTARTED);
}

/* Return @live to what had worked before its release. That leaves out restarts, which repeat a
 * release, and whatever a rollback has undone. Returns false if there is no such revision. */
static bool restore_previous(struct builder *b, const struct service *live)
{
    struct revision *rows;
    size_t n;
    struct err ignored;
    bool is_own_release = true, differs = false;
    int64_t number = live->revision;
    const char *cause = live->cause;
    store_list(b->apply.store, TABLE_REVISION, BY_SERVICE_ID, live->id, &rows, &n);
    while (!differs) {
        const int64_t copied = cause_rollback_target(cause);
        const struct revision *r =
            find_revision(rows, n, copied > 0 && copied < number ? copied : number - 1);
        if (!r)
            break;
        is_own_release &= is_repetition(cause);
        const bool has_worked = !revision_is_unfinished(live, r) && !r->untried;
        const bool is_only_choice = r->revision == live->stable_revision && !b->order->failure &&
                                    !service_is_rolled_back(live);
        if (!is_own_release && (has_worked || is_only_choice))
            restore_pod(b, live, r->revision, &differs, &ignored);
        number = r->revision;
        cause = r->cause;
    }
    record_free_list(&revision_type, rows, n);
    return differs;
}

static bool waits_for_changed(const struct builder *b, const struct service *live,
                              const bool *is_awaited)
{
    for (size_t i = 0; i < spec_dependencies_n(&live->spec); i++) {
        const struct service *on = find_live(b, spec_dependency(&live->spec, i).service);
        if (on && is_awaited[on - b->services])
            return true;
    }
    return false;
}

/* The old revision of @undone would let the releases start that have waited for its new one. */
static void undo_waiting(struct builder *b, const struct service *undone)
{
    cleanup_free bool *is_awaited = mem_alloc(b->n, sizeof(*is_awaited));
    is_awaited[undone - b->services] = true;
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (size_t i = 0; i < b->n; i++) {
            const struct service *live = &b->services[i];
            if (is_awaited[i] || live->stopped || live->withdrawn || live->spec.sidecar ||
                one_off_applies(&live->spec) || service_is_rolled_back(live) ||
                has_begun(b, live) || !waits_for_changed(b, live, is_awaited))
                continue;
            has_grown = is_awaited[i] = true;
            if (b->fates[i] != FATE_STAYS)
                continue;
            if (runs_once_now(b, live) || live->stable_revision == 0)
                withdraw(b, live);
            else
                restore_previous(b, live);
        }
    }
}

/* A migration that has not begun is not needed once all that waits for it has gone back. */
static void withdraw_unneeded(struct builder *b)
{
    for (size_t i = 0; i < b->n; i++) {
        const struct service *job = &b->services[i];
        bool is_needed = false, was_needed = false;
        for (size_t k = 0; k < b->n && mode_is_job(job->spec.mode); k++) {
            if (!spec_awaits_completion(&b->services[k].spec, job->name))
                continue;
            was_needed |= b->fates[k] == FATE_RESTORED;
            is_needed |= b->fates[k] == FATE_STAYS && !service_is_rolled_back(&b->services[k]);
        }
        if (was_needed && !is_needed && b->fates[i] == FATE_STAYS && !has_begun(b, job))
            withdraw(b, job);
    }
}

/* An older program may not understand the data that a newer one has written. */
static bool goes_back_unasked(const struct builder *b, const struct service *live)
{
    return str_equal(live->name, b->order->service) || !has_begun(b, live) ||
           (live->spec.update.failure == FAILURE_ROLLBACK && !spec_writes_storage(&live->spec));
}

/* Undo as much of the atomic deploy @origin as is safe. Returns false if @failed is not part of it.
 */
static bool undo_atomic(struct builder *b, const struct service *failed)
{
    const struct deploy_record *last = deploy_history_last(&b->history);
    const struct deploy_record *origin = deploy_history_origin(&b->history, last);
    const struct deploy_record *target = deploy_history_target(&b->history);
    const struct recorded_service *deployed = deploy_record_find(origin, failed->name);
    const struct recorded_service *good = deploy_record_find(target, failed->name);
    if (!deployed || !good || !origin->is_atomic || !deployed->is_changed || good->removed ||
        deploy_record_runs_once(good) || target->is_too_large ||
        deploy_record_specs_match(&good->spec, &failed->spec))
        return false;
    cleanup_free bool *is_changed = mem_alloc(b->n, sizeof(*is_changed));
    bool is_all = true;
    for (size_t i = 0; i < b->n; i++) {
        const struct service *live = &b->services[i];
        const struct recorded_service *then = deploy_record_find(target, live->name);
        is_changed[i] = !one_off_applies(&live->spec) && !runs_once_now(b, live) &&
                        !(then && deploy_record_specs_match(&then->spec, &live->spec));
        is_all &= !is_changed[i] || mode_is_job(live->spec.mode) || goes_back_unasked(b, live);
    }
    if (is_all) {
        restore_stack(b, target);
        return true;
    }
    for (size_t i = 0; i < b->n; i++) {
        const struct service *live = &b->services[i];
        const struct recorded_service *then = deploy_record_find(target, live->name);
        if (!is_changed[i] || !then || deploy_record_runs_once(then) || live->spec.sidecar ||
            !goes_back_unasked(b, live))
            continue;
        restore(b, then);
        restore_sidecars(b, live, then->revision, KEEPS_GENERATED);
    }
    return b->fates[failed - b->services] == FATE_RESTORED;
}

/* A failing restart has no release to undo, so it returns to the tasks that it was replacing. */
static bool restore_unasked(struct builder *b, const struct service *failed)
{
    struct spec spec;
    struct err ignored;
    if (!is_repetition(failed->cause))
        return (str_equal(failed->cause, CAUSE_DEPLOYED) && undo_atomic(b, failed)) ||
               *fate_of(b, failed) == FATE_RESTORED || restore_previous(b, failed);
    if (revision_spec(&b->apply, failed, failed->stable_revision, &spec, &ignored) < 0)
        return false;
    const bool is_same = deploy_record_specs_match(&spec, &failed->spec);
    record_release(&spec_type, &spec);
    return !is_same && restore_previous(b, failed);
}

static int build_for_service(struct builder *b, struct err *err)
{
    const struct rollback_order *order = b->order;
    const struct service *live = find_live(b, order->service);
    cleanup_free char *title = joined(b->stack.name, '.', order->service);
    bool differs = false;
    if (!live)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                              "no such service: %.130s", title);
    if (order->to == 0)
        differs = order->failure ? restore_unasked(b, live) : restore_previous(b, live);
    else if (order->to != live->revision && restore_pod(b, live, order->to, &differs, err) < 0)
        return err->code;
    if (!differs && order->to == 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, title,
                              "service %.130s has no previous revision that has run", title);
    if (!differs)
        return err_set_reason(err, ERR_INVALID, REASON_REVISION_IS_CURRENT, title,
                              "service %.130s is already at revision %" PRId64, title, order->to);
    if (order->to == 0 && !order->failure)
        note_backup(b, deploy_history_target(&b->history));
    if (b->is_whole || runs_once_now(b, live))
        return 0;
    if (!rollout_is_settled(live->rollout) || live->proof != PROOF_GIVEN)
        undo_waiting(b, live);
    withdraw_unneeded(b);
    return 0;
}

/* --- the change ------------------------------------------------------------------------------- */

static char *find_new_sharing(const struct builder *b, const struct deploy_service *restored,
                              const struct service *other)
{
    const struct volume_finder volumes = volume_finder_of(b->apply.store);
    const struct service *live = find_live(b, restored->name);
    if (other == live || spec_shares_storage(&restored->spec) || spec_shares_storage(&other->spec))
        return NULL;
    cleanup_free char *already =
        live ? storage_same_written_by_both(volumes, &live->spec, &other->spec) : NULL;
    return already ? NULL : storage_same_written_by_both(volumes, &restored->spec, &other->spec);
}

static bool were_deployed_together(const struct builder *b, const struct deploy_service *restored,
                                   const struct service *other)
{
    const struct volume_finder volumes = volume_finder_of(b->apply.store);
    for (size_t i = 0; i < b->history.n; i++) {
        const struct deploy_record *record = &b->history.records[i];
        const struct recorded_service *x = deploy_record_find(record, restored->name);
        const struct recorded_service *y = deploy_record_find(record, other->name);
        cleanup_free char *storage =
            x && y ? storage_same_written_by_both(volumes, &x->spec, &y->spec) : NULL;
        if (storage)
            return true;
    }
    return false;
}

static int check_writers(struct builder *b, struct err *err)
{
    const struct change_stack_deploy *change = &b->out->change;
    for (size_t i = 0; i < change->services_n; i++)
        for (size_t k = 0; k < b->n && spec_writes_storage(&change->services[i].spec); k++) {
            const struct deploy_service *restored = &change->services[i];
            const struct service *other = &b->services[k];
            if (b->fates[k] == FATE_RESTORED || b->fates[k] == FATE_WITHDRAWN)
                continue;
            cleanup_free char *storage = find_new_sharing(b, restored, other);
            cleanup_free char *title = storage ? service_title(other) : NULL;
            if (storage && b->fates[k] == FATE_REMOVED)
                add_note(b, other->name, REASON_SECOND_WRITER,
                         "%s.%s would take %s back from %s, which was added later and would be "
                         "removed first",
                         other->stack, restored->name, storage, title)
                    ->is_dangerous = true;
            else if (storage && !b->is_whole && !were_deployed_together(b, restored, other))
                return err_set_reason(err, ERR_INVALID, REASON_SECOND_WRITER, title,
                                      "%.50s would write to %.60s while %.50s does; roll back the "
                                      "whole stack instead",
                                      restored->name, storage, other->name);
        }
    return 0;
}

static const struct saved_volume *find_last_backup(const struct builder *b, const char *volume)
{
    for (size_t i = b->history.n; i-- > 0;) {
        const struct saved_volume *saved =
            deploy_backup_find(&b->history.records[i].backup, volume);
        if (saved && *str_or_empty(saved->snapshot))
            return saved;
    }
    return NULL;
}

static int check_volumes(const struct builder *b, const struct deploy_service *restored,
                         struct err *err)
{
    for (size_t i = 0; i < restored->spec.mounts_n; i++) {
        const char *name = str_or_empty(restored->spec.mounts[i].source);
        cleanup_of(volume) struct volume volume = {0};
        if (restored->spec.mounts[i].kind != MOUNT_VOLUME || !*name ||
            store_find(b->apply.store, TABLE_VOLUME, name, &volume) == 0)
            continue;
        const struct saved_volume *saved = find_last_backup(b, name);
        return err_set_reason(
            err, ERR_INVALID, REASON_NO_SUCH_VOLUME, name,
            "%.40s would need volume %.50s, which was removed: first run 'wherry "
            "volume restore %.50s --at %.8s', or deploy the old files to start it empty",
            restored->name, name, name, saved ? saved->snapshot : "latest");
    }
    return 0;
}

static bool is_in_change(const struct change_stack_deploy *change, const char *name)
{
    for (size_t i = 0; i < change->services_n; i++)
        if (str_equal(change->services[i].name, name))
            return true;
    return false;
}

/* A pod gets new tasks as a whole, so the partner of a sidecar that changes is deployed too. */
static void add_partner(struct builder *b, const struct spec *sidecar)
{
    const struct service *partner = sidecar->sidecar ? find_live(b, sidecar->network_of) : NULL;
    if (!partner || *fate_of(b, partner) != FATE_STAYS)
        return;
    const struct deploy_record *target =
        deploy_history_find(&b->history, b->out->change.rollback.restores);
    const struct recorded_service *then = deploy_record_find(target, partner->name);
    add_service(b, partner->name, adapt_spec(b, &partner->spec, partner, KEEPS_GENERATED),
                then && then->id == partner->id ? then->revision
                                                : partner->stable_revision ?: partner->revision);
}

static void drop_missing_dependencies(const struct builder *b, struct spec *spec)
{
    size_t kept = 0;
    for (size_t i = 0; i < spec->depends_on_n; i++) {
        const char *name = spec->depends_on[i].service;
        if (find_live(b, name) || is_in_change(&b->out->change, name))
            spec->depends_on[kept++] = spec->depends_on[i];
        else
            record_release(&depends_spec_type, &spec->depends_on[i]);
    }
    spec->depends_on_n = kept;
}

/* The record of the deploy then says which service has failed. */
static void put_failed_first(struct builder *b)
{
    struct deploy_rollback *rollback = &b->out->change.rollback;
    for (size_t i = 1; i < rollback->revisions_n && b->order->service; i++)
        if (str_equal(rollback->revisions[i].service, b->order->service)) {
            const struct restored_revision first = rollback->revisions[0];
            rollback->revisions[0] = rollback->revisions[i];
            rollback->revisions[i] = first;
        }
}

static void finish_change(struct builder *b)
{
    struct change_stack_deploy *change = &b->out->change;
    for (size_t i = 0; i < change->services_n; i++) {
        const struct spec sidecar = change->services[i].spec; /* the list may move */
        add_partner(b, &sidecar);
    }
    for (size_t i = 0; i < b->n; i++) {
        change->prune |= b->fates[i] == FATE_REMOVED;
        if (b->fates[i] == FATE_REMOVED)
            add_partner(b, &b->services[i].spec);
    }
    for (size_t i = 0; i < b->n && change->prune; i++)
        if (b->fates[i] != FATE_REMOVED && b->fates[i] != FATE_RESTORED &&
            !one_off_applies(&b->services[i].spec))
            LIST_ADD(change->keep) = str_copy(b->services[i].name);
    for (size_t i = 0; i < b->n && change->prune && b->order->failure; i++)
        if (one_off_applies(&b->services[i].spec)) /* a person's rollback has prune_amend() */
            LIST_ADD(change->keep) = str_copy(b->services[i].name);
    for (size_t i = 0; i < change->services_n; i++)
        drop_missing_dependencies(b, &change->services[i].spec);
    put_failed_first(b);
    change->name = str_copy(b->stack.name);
    change->project = str_copy(b->stack.project);
    change->expected_revision = b->stack.revision;
    change->rollback.on = true;
    change->rollback.message = str_copy(b->order->failure ?: CAUSE_MANUAL);
}

static void list_live(struct builder *b)
{
    size_t n;
    store_list(b->apply.store, TABLE_SERVICE, BY_STACK_ID, b->stack.id, &b->services, &n);
    for (size_t i = 0; i < n; i++) {
        if (b->services[i].removed)
            record_release(&service_type, &b->services[i]);
        else
            b->services[b->n++] = b->services[i];
    }
    b->fates = mem_alloc(b->n, sizeof(*b->fates));
}

int rollback_build(struct store *store, const struct rollback_order *order, struct rollback *ret,
                   struct err *err)
{
    struct builder b = {
        .apply = {.store = store, .now_ms = order->now_ms}, .order = order, .out = ret};
    if (store_find(store, TABLE_STACK, order->stack, &b.stack) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_STACK, order->stack,
                              "no such stack: %.63s", order->stack);
    b.history = lineup_read_history(&b.apply, &b.stack);
    list_live(&b);
    int rv = 0;
    if (b.n == 0)
        rv = err_set(err, ERR_NOTFOUND, "stack %.63s is being removed", order->stack);
    if (rv == 0 && order->service && order->with_data)
        rv = err_set(err, ERR_INVALID,
                     "only a whole stack can be rolled back with its data: name %.63s instead",
                     order->stack);
    if (rv == 0)
        rv = order->service ? build_for_service(&b, err) : build_for_stack(&b, err);
    if (rv == 0)
        rv = check_writers(&b, err);
    for (size_t i = 0; rv == 0 && i < ret->change.services_n; i++)
        rv = check_volumes(&b, &ret->change.services[i], err);
    if (rv == 0)
        finish_change(&b);
    record_free_list(&service_type, b.services, b.n);
    free(b.fates);
    deploy_history_release(&b.history);
    record_release(&stack_type, &b.stack);
    return rv;
}
