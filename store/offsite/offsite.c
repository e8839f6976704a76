/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite.h"

#include "base/base.h"
#include "base/digest.h"
#include "store/offsite/offsite_path.h"
#include "store/store.h"

#define RESCUE_DIRECTORY "/rescue"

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

/* For the names that have slashes. */
static char *escaped_path(const char *directory, const char *item)
{
    cleanup_buf struct buf path = BUF_INIT;
    buf_puts(&path, directory);
    for (const char *c = item; *c; c++)
        buf_printf(&path, strchr("/%,", *c) ? "%%%02X" : "%c", *c);
    return buf_take(&path);
}

char *offsite_path(enum offsite_kind kind, const char *item)
{
    switch (kind) {
    case OFFSITE_VOLUME:
        return offsite_path_is_item(item) ? escaped_path("/paths/", item)
                                          : str_printf("/volumes/%s", item);
    case OFFSITE_FILE:
        return escaped_path("/files/", item);
    case OFFSITE_IMAGE:
        return str_printf("/images/%s", str_starts(item, "sha256:") ? item + 7 : item);
    case OFFSITE_STATE:
    case OFFSITE_PRUNE:
    case OFFSITE_DRILL:
        break;
    }
    return str_copy("/state");
}

char *offsite_item_of_path(const char *path)
{
    cleanup_buf struct buf item = BUF_INIT;
    const char *slash = strchr(path + 1, '/');
    if (!slash)
        return str_copy(offsite_kind_names[OFFSITE_STATE]);
    if (str_starts(path, "/images/"))
        return NULL;
    for (const char *c = slash + 1; *c; c++) {
        unsigned char escaped = 0;
        if (*c == '%' && c[1] && hex_decode((char[]){c[1], c[2], '\0'}, &escaped, 1)) {
            buf_putc(&item, (char)escaped);
            c += 2;
        } else {
            buf_putc(&item, *c);
        }
    }
    return buf_take(&item);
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

int64_t offsite_resave_index(const struct offsite_target *target)
{
    return target->damage.index > 0 ? target->damage.index : target->repaired_index;
}

char *offsite_rescue_url(const struct offsite_target *target)
{
    const char *url = str_or_empty(target->url);
    size_t len = strlen(url);
    if (str_ends(url, RESCUE_DIRECTORY))
        return NULL;
    while (len > 0 && url[len - 1] == '/')
        len--;
    return str_printf("%.*s" RESCUE_DIRECTORY, (int)len, url);
}

bool offsite_is_rescue_of(const struct offsite_target *rescue, const struct offsite_target *target)
{
    cleanup_free char *url = offsite_rescue_url(target);
    return url && str_equal(rescue->url, url);
}

bool offsite_has_rescue(struct store *store, const struct offsite_target *target)
{
    struct offsite_target *rows;
    size_t n;
    bool found = false;
    store_list(store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        found |= offsite_is_rescue_of(&rows[i], target);
    record_free_list(&offsite_target_type, rows, n);
    return found;
}

char *offsite_damage_names(const struct offsite_damage *damage, size_t shown)
{
    cleanup_buf struct buf names = BUF_INIT;
    shown = shown < damage->backups_n ? shown : damage->backups_n;
    if (shown == 0)
        return str_copy(damage->searched ? "none" : "not known");
    for (size_t i = 0; i < shown; i++) {
        const struct offsite_affected *backup = &damage->backups[i];
        buf_printf(&names, "%s%.60s%s%.8s", i > 0 ? ", " : "", str_or_empty(backup->name),
                   *str_or_empty(backup->name) ? " " : "", str_or_empty(backup->snapshot));
    }
    if (damage->backups_total > (int64_t)shown)
        buf_printf(&names, " and %" PRId64 " more", damage->backups_total - (int64_t)shown);
    if (!damage->searched)
        buf_puts(&names, ", and perhaps others");
    return buf_take(&names);
}
