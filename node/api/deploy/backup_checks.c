/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/backup_checks.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/plan/dangers.h"
#include "store/deploy/deploy_history.h"
#include "store/level.h"

#include <sys/param.h>

/* Takes @detail. */
static void add_volume_item(struct plan_reply *plan, const char *action, const char *volume,
                            char *detail)
{
    LIST_ADD(plan->items) = (struct plan_item){.action = str_copy(action),
                                               .object = str_copy(volume),
                                               .node = str_copy(""),
                                               .detail = steal(&detail)};
}

static bool changes_an_image(struct store *store, const struct deploy_request *request)
{
    for (size_t i = 0; i < request->services_n; i++) {
        const struct deploy_spec *next = &request->services[i];
        cleanup_of(service) struct service now = {0};
        if (store_find_service(store, request->name, next->name, &now) == 0 &&
            (!str_equal(now.spec.image, next->spec.image) ||
             !str_equal(str_or_empty(now.spec.image_digest),
                        str_or_empty(next->spec.image_digest))))
            return true;
    }
    return false;
}

static void warn_of_automatic_updates(const struct deploy_request *request, struct plan_reply *plan)
{
    for (size_t i = 0; i < request->services_n; i++)
        if (*str_or_empty(request->services[i].spec.auto_update.schedule))
            dangers_add(plan, DEPLOY_WARNING, REASON_BACKUP_LEFT_OUT, request->name,
                        "%s: backup-before-deploy does not apply to its automatic updates",
                        request->services[i].name);
}

void backup_checks_choose(struct store *store, const struct caller *caller,
                          const struct deploy_request *request, struct plan_reply *plan)
{
    cleanup_of(stack) struct stack stack = {0};
    cleanup_of(deploy_backup) struct deploy_backup backup = {0};
    if (!request->backs_up)
        return;
    warn_of_automatic_updates(request, plan);
    if (!plan->changes || store_find(store, TABLE_STACK, request->name, &stack) < 0)
        return;
    deploy_backup_choose(store, request->name, caller_is_limited(caller), &backup);
    if (backup.volumes_n == 0)
        return;
    const bool is_too_old = store_level(store) < DEPLOY_RECORD_LEVEL;
    if (!backup.target || is_too_old) {
        dangers_add(plan, changes_an_image(store, request) ? DEPLOY_DANGEROUS : DEPLOY_WARNING,
                    REASON_BACKUP_REQUIRED, request->name,
                    "%s has backup-before-deploy, but its data is not backed up: %s", request->name,
                    is_too_old ? "that requires version 0.12 on all nodes"
                               : "run 'wherry backup target set URL' first");
        return;
    }
    for (size_t i = 0; i < backup.volumes_n; i++)
        add_volume_item(plan, PLAN_SAVE, backup.volumes[i].name,
                        str_printf("to %s, before the deploy", backup.target));
    record_copy(&deploy_backup_type, &backup, &plan->backup);
}

int backup_checks_require(struct store *store, const struct deploy_request *request,
                          struct deploy_backup *backup, struct err *err)
{
    cleanup_of(stack) struct stack stack = {0};
    if (backup->volumes_n == 0 || store_find(store, TABLE_STACK, request->name, &stack) < 0)
        return 0;
    cleanup_history struct deploy_history history =
        deploy_history_read(store, &stack, clock_wall_ms());
    const struct deploy_record *last = deploy_history_last(&history);
    /* The backup is to hold the data of the deploy that is replaced, and not of an earlier one. */
    return deploy_backup_complete(
        store, MAX(request->backup_index ?: INT64_MAX, last ? last->created_index : 0), backup,
        err);
}

void backup_checks_describe_restores(const struct deploy_backup *backup, struct plan_reply *plan)
{
    for (size_t i = 0; i < backup->volumes_n; i++)
        add_volume_item(
            plan, PLAN_RESTORE, backup->volumes[i].name,
            str_printf("from backup %.8s at %s", backup->volumes[i].snapshot, backup->target));
    record_copy(&deploy_backup_type, backup, &plan->backup);
}
