/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite.h"

#include "base/base.h"
#include "store/store.h"

char *offsite_job_name(const char *target, enum offsite_kind kind, const char *item)
{
    return str_printf("%s/%s/%s", str_or_empty(target), offsite_kind_names[kind],
                      str_or_empty(item));
}

int offsite_job_find(struct store *store, const char *target, enum offsite_kind kind,
                     const char *item, struct offsite_job *ret)
{
    cleanup_free char *name = offsite_job_name(target, kind, item);
    return store_find(store, TABLE_OFFSITE_JOB, name, ret);
}

bool offsite_job_is_requested(const struct offsite_job *job)
{
    return job->requested_index > job->good.index && job->requested_index > job->failed.index;
}

/* A project file's name has slashes. */
static char *file_path(const char *item)
{
    cleanup_buf struct buf path = BUF_INIT;
    buf_puts(&path, "/files/");
    for (const char *c = item; *c; c++)
        buf_printf(&path, strchr("/%,", *c) ? "%%%02X" : "%c", *c);
    return buf_take(&path);
}

char *offsite_path(enum offsite_kind kind, const char *item)
{
    switch (kind) {
    case OFFSITE_VOLUME:
        return str_printf("/volumes/%s", item);
    case OFFSITE_FILE:
        return file_path(item);
    case OFFSITE_IMAGE:
        return str_printf("/images/%s", str_starts(item, "sha256:") ? item + 7 : item);
    case OFFSITE_STATE:
    case OFFSITE_PRUNE:
    case OFFSITE_DRILL:
        break;
    }
    return str_copy("/state");
}

bool offsite_snapshot_counts(const struct offsite_target *target, const char *own, const char *id,
                             const char *cluster, int64_t time_ms)
{
    for (size_t i = 0; i < target->rejected_n; i++)
        if (str_starts(id, target->rejected[i]))
            return false;
    for (size_t i = 0; i < target->ancestors_n; i++)
        if (str_equal(cluster, target->ancestors[i].cluster))
            return time_ms <= target->ancestors[i].until_ms;
    return str_equal(cluster, own);
}
