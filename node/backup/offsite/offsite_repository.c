/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/offsite_repository.h"

#include "base/base.h"
#include "cluster/pki/identity.h"
#include "node/backup/offsite/lock_holder.h"
#include "node/backup/state/daemon_state_for_backup.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/trust/target_encryption.h"

#include <utlist.h>

static void on_progress(void *arg, int64_t done_bytes, int64_t total_bytes)
{
    struct offsite_repository *repository = arg;
    repository->done_bytes = done_bytes;
    repository->total_bytes = total_bytes;
}

static int create(struct daemon *d, const struct offsite_access *access, int64_t run_index,
                  struct offsite_repository **ret, struct err *err)
{
    if (!d->runtime)
        return err_set(err, ERR_UNSUPPORTED,
                       "%s is a witness and cannot access backups: use another node", d->name);
    if (d->stopping)
        return err_set(err, ERR_UNAVAILABLE, "node %s is shutting down", d->name);
    struct offsite_repository *r = mem_alloc(1, sizeof(*r));
    r->daemon = d;
    r->cluster = str_copy(identity_cluster(d->identity));
    r->holder = lock_holder_name(r->cluster, d->id, run_index);
    record_copy(&offsite_access_type, access, &r->access);
    r->restic = (struct restic){.rt = d->runtime,
                                .access = &r->access,
                                .holder = r->holder,
                                .cancel = &r->cancel,
                                .progress = on_progress,
                                .arg = r};
    DL_APPEND(d->backup->repositories, r);
    *ret = r;
    return 0;
}

int offsite_repository_new(struct daemon *d, const struct offsite_access *access,
                           struct offsite_repository **ret, struct err *err)
{
    return create(d, access, 0, ret, err);
}

int offsite_repository_open(struct daemon *d, const struct offsite_target *target,
                            int64_t run_index, struct offsite_repository **ret, struct err *err)
{
    cleanup_access struct offsite_access access = {0};
    int rv = d->runtime && !d->stopping ? target_encryption_open(d, target, &access, err) : 0;
    if (rv < 0 || (rv = create(d, &access, run_index, ret, err)) < 0)
        return rv;
    record_copy(&offsite_target_type, target, &(*ret)->target);
    (*ret)->restic.limit_bytes = target->settings.limit_bytes;
    return 0;
}

void offsite_repository_free(struct offsite_repository *repository)
{
    if (!repository)
        return;
    DL_DELETE(repository->daemon->backup->repositories, repository);
    offsite_access_wipe(&repository->access);
    record_release(&offsite_target_type, &repository->target);
    free(repository->cluster);
    free(repository->holder);
    free(repository);
}

void offsite_jobs_run(struct daemon *d, job_work_cb work, job_done_cb done, void *arg)
{
    check(!d->stopping);
    daemon_job(d, POOL_OFFSITE, work, done, arg);
}

void offsite_repositories_cancel(struct daemon *d)
{
    for (struct offsite_repository *r = d->backup->repositories; r; r = r->next)
        r->cancel = true;
}
