/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/offsite_rights.h"

#include "base/base.h"
#include "store/offsite_items.h"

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
        return err_set(err, ERR_DENIED, "the request names nothing that this token can back up");
    offsite_items_list(store, &items, &n);
    for (size_t i = 0; i < change->jobs_n && rv == 0; i++) {
        const struct offsite_job_key *job = &change->jobs[i];
        if (job->kind == OFFSITE_PRUNE || job->kind == OFFSITE_DRILL)
            rv = err_set(err, ERR_DENIED, "verifying and pruning backups require the admin role");
        else if (!sees(caller, items, n, job))
            rv = err_set(err, ERR_DENIED, "this token can back up only the volumes of its stacks");
    }
    record_free_list(&offsite_item_type, items, n);
    return rv;
}
