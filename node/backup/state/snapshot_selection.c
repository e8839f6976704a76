/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/snapshot_selection.h"

#include "base/base.h"
#include "base/reason.h"

#include <time.h>

static void set_none(const struct snapshot_selection *choice, const struct restic_snapshot *oldest,
                     struct err *err)
{
    const char *slash = strrchr(choice->path, '/');
    cleanup_free char *name = offsite_item_of_path(choice->path);
    const char *item = slash == choice->path ? "the cluster's state" : name ? name : slash + 1;
    char detail[80] = "";
    struct tm tm;
    if (*str_or_empty(choice->id))
        snprintf(detail, sizeof(detail), " with ID %.16s", choice->id);
    else if (oldest && gmtime_r(&(time_t){oldest->time_ms / 1000}, &tm))
        strftime(detail, sizeof(detail), " that is old enough; the oldest is from %F %T UTC", &tm);
    err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, item,
                   "no backup of %.90s%s (see 'wherry backup ls')", item, detail);
}

static int64_t order_of(const struct restic_snapshot *snapshot)
{
    const int64_t order_ms = strtoll(restic_snapshot_tag(snapshot, "order"), NULL, 10);
    return order_ms > 0 ? order_ms : snapshot->time_ms;
}

bool snapshot_selection_is_after(const struct restic_snapshot *a, const struct restic_snapshot *b)
{
    return order_of(a) >= order_of(b);
}

/* A cluster has made its own backups after those of the clusters that it was restored from. */
static bool is_better_choice(const struct snapshot_selection *choice,
                             const struct restic_snapshot *s, const struct restic_snapshot *best)
{
    const bool is_own = str_equal(s->cluster, choice->cluster);
    if (choice->at_ms != 0)
        return s->time_ms >= best->time_ms;
    return is_own != str_equal(best->cluster, choice->cluster)
               ? is_own
               : snapshot_selection_is_after(s, best);
}

const struct restic_snapshot *snapshot_selection_choose(const struct snapshot_selection *choice,
                                                        const struct restic_snapshot *snapshots,
                                                        size_t n, struct err *err)
{
    const struct restic_snapshot *best = NULL, *oldest = NULL;
    const char *id = str_or_empty(choice->id);
    for (size_t i = 0; i < n; i++) {
        const struct restic_snapshot *s = &snapshots[i];
        if (!str_equal(s->path, choice->path) ||
            !offsite_snapshot_counts(choice->target, choice->cluster, s->id, s->cluster,
                                     s->time_ms))
            continue;
        if (!oldest || s->time_ms < oldest->time_ms)
            oldest = s;
        /* Users see times in whole seconds. */
        bool fits = *id ? str_starts(s->id, id)
                        : choice->at_ms == 0 || s->time_ms / 1000 <= choice->at_ms / 1000;
        if (fits && (!best || is_better_choice(choice, s, best)))
            best = s;
    }
    if (!best)
        set_none(choice, oldest, err);
    return best;
}

void snapshot_selection_apply(struct data_operation *row, const struct restic_snapshot *snapshot)
{
    const int64_t bytes = strtoll(restic_snapshot_tag(snapshot, "bytes"), NULL, 10);
    free(row->snapshot);
    free(row->service);
    row->snapshot = str_copy(snapshot->id);
    row->service = str_copy(restic_snapshot_tag(snapshot, "dump"));
    row->snapshot_ms = snapshot->time_ms;
    row->bytes = bytes > 0 ? bytes : 0;
    row->method = OFFSITE_NONE;
    for (int i = 0; offsite_method_names[i]; i++)
        if (str_equal(offsite_method_names[i], restic_snapshot_tag(snapshot, "method")))
            row->method = (enum offsite_method)i;
    if (row->method == OFFSITE_LIVE && !*str_or_empty(row->note)) {
        free(row->note);
        row->note = str_copy(OFFSITE_LIVE_NOTE);
    }
}
