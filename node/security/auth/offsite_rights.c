/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/offsite_rights.h"

#include "base/base.h"
#include "base/time/cron.h"
#include "store/offsite/offsite_items.h"

enum {
    INTERVAL_MIN_MINUTES = 15,
};

static bool sees(const struct caller *caller, const struct offsite_item *items, size_t n,
                 const struct offsite_job_key *job)
{
    for (size_t i = 0; i < n; i++)
        if (items[i].kind == job->kind &&
            str_equal(str_or_empty(items[i].item), str_or_empty(job->item)))
            return caller_sees(caller, str_or_empty(items[i].stack));
    return false;
}

int offsite_rights_check(struct store *store, const struct caller *caller,
                         const struct change_offsite_request *change, struct err *err)
{
    struct offsite_item *items;
    size_t n;
    int rv = 0;
    if (change->jobs_n == 0)
        return err_set(err, ERR_DENIED,
                       "cannot start a backup: the request names nothing that you can back up");
    offsite_items_list(store, &items, &n);
    for (size_t i = 0; i < change->jobs_n && rv == 0; i++) {
        const struct offsite_job_key *job = &change->jobs[i];
        if (job->kind == OFFSITE_PRUNE || job->kind == OFFSITE_DRILL)
            rv = err_set(err, ERR_DENIED, "verifying and pruning backups require the admin role");
        else if (!sees(caller, items, n, job))
            rv = err_set(err, ERR_DENIED, "you can back up only the volumes of its stacks");
    }
    record_free_list(&offsite_item_type, items, n);
    return rv;
}

static int check_schedule(const char *name, const char *schedule, const char *deployed,
                          struct err *err)
{
    struct cron cron;
    struct err ignored;
    if (str_equal(str_or_empty(schedule), str_or_empty(deployed)) ||
        cron_parse(str_or_empty(schedule), &cron, &ignored) < 0 ||
        !cron_repeats_within(&cron, INTERVAL_MIN_MINUTES))
        return 0;
    return err_set(
        err, ERR_DENIED,
        "%.100s: a deployer who is limited to stacks cannot schedule backups less than %d "
        "minutes apart",
        name, INTERVAL_MIN_MINUTES);
}

int offsite_rights_check_deploy(struct store *store, const struct caller *caller,
                                const struct change_stack_deploy *change, struct err *err)
{
    int rv = 0;
    if (caller->token.stacks_n == 0)
        return 0;
    for (size_t i = 0; i < change->services_n && rv == 0; i++) {
        const struct deploy_service *given = &change->services[i];
        cleanup_free char *title =
            str_printf("%s.%s", str_or_empty(change->name), str_or_empty(given->name));
        cleanup_of(service) struct service old = {0};
        store_find(store, TABLE_SERVICE, title, &old);
        rv = check_schedule(title, given->spec.backup.schedule, old.spec.backup.schedule, err);
    }
    for (size_t i = 0; i < change->own_volumes_n && rv == 0; i++) {
        const struct deploy_volume *given = &change->own_volumes[i];
        cleanup_of(volume) struct volume old = {0};
        store_find(store, TABLE_VOLUME, str_or_empty(given->name), &old);
        rv = check_schedule(str_or_empty(given->name), given->backup, old.backup, err);
    }
    return rv;
}
