/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/inner_mounts.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/container/mounts/mount_probe.h"

#include <errno.h>
#include <limits.h>
#include <mntent.h>

static bool has_mount(const struct offsite_run *run, const char *path)
{
    for (size_t i = 0; i < run->mounts_n; i++)
        if (str_equal(run->mounts[i], path))
            return true;
    return false;
}

/* These come and go with the containers of a service that runs some itself. */
static bool is_transient(const struct mntent *entry)
{
    return str_equal(entry->mnt_type, "overlay") || str_equal(entry->mnt_type, "nsfs") ||
           str_equal(entry->mnt_fsname, "shm");
}

int inner_mounts_read(const char *dir, struct offsite_run *run, struct err *err)
{
    cleanup_free char *real = realpath(dir, NULL);
    cleanup_free char *top = str_printf("%s/", real ? real : dir);
    FILE *table = setmntent("/proc/self/mounts", "re");
    struct mntent entry;
    char strings[2 * PATH_MAX];
    int rv = 0;
    if (!table)
        return err_errno(err, errno, "read the mount table");
    while (run->mounts_n > 0)
        free(run->mounts[--run->mounts_n]);
    while (rv == 0 && getmntent_r(table, &entry, strings, sizeof(strings))) {
        if (!str_starts(entry.mnt_dir, top) || is_transient(&entry))
            continue;
        rv = mount_probe(entry.mnt_dir, err);
        if (run->mounts_n < OFFSITE_MOUNTS_MAX && !has_mount(run, entry.mnt_dir + strlen(top)))
            LIST_ADD(run->mounts) = str_copy(entry.mnt_dir + strlen(top));
    }
    endmntent(table);
    return rv;
}

int inner_mounts_check(const char *item, const struct offsite_run *before,
                       const struct offsite_run *now, struct err *err)
{
    for (size_t i = 0; i < before->mounts_n; i++)
        if (!has_mount(now, before->mounts[i]))
            return err_set_reason(err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, item,
                                  "backup refused: subdirectory %.50s is no longer mounted; mount "
                                  "it, or skip it with 'wherry backup now --accept-loss %.80s'",
                                  before->mounts[i], item);
    return 0;
}
