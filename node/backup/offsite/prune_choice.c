/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/prune_choice.h"

#include "base/base.h"
#include "store/offsite/offsite_drill.h"

#define IMAGES "/images/"

static const struct offsite_item *find_item(const struct prune_view *view, const char *path)
{
    for (size_t i = 0; i < view->items_n; i++) {
        cleanup_free char *own = offsite_path(view->items[i].kind, view->items[i].item);
        if (str_equal(own, path))
            return &view->items[i];
    }
    return NULL;
}

/* The next of this cluster that has the same path; NULL if there is none. */
static const struct restic_snapshot *find_successor(const struct prune_view *view,
                                                    const struct restic_snapshot *snapshot)
{
    const struct restic_snapshot *end = view->snapshots + view->snapshots_n;
    for (const struct restic_snapshot *s = snapshot + 1; s < end; s++)
        if (str_equal(s->path, snapshot->path) && str_equal(s->cluster, view->cluster))
            return s;
    return NULL;
}

static bool needs_image(const struct restic_snapshot *state, const char *hex)
{
    for (size_t i = 0; i < state->tags_n; i++)
        if (str_starts(state->tags[i], "image=") &&
            str_equal(state->tags[i] + strlen("image="), hex))
            return true;
    return false;
}

bool prune_choice_is_unused_image(const struct prune_view *view,
                                  const struct restic_snapshot *snapshot)
{
    if (!str_starts(snapshot->path, IMAGES) || !str_equal(snapshot->cluster, view->cluster))
        return false;
    const struct restic_snapshot *next = find_successor(view, snapshot);
    for (size_t i = 0; i < view->snapshots_n; i++) {
        const struct restic_snapshot *state = &view->snapshots[i];
        bool is_its_time =
            !next || (state->time_ms >= snapshot->time_ms && state->time_ms < next->time_ms);
        if (is_its_time && needs_image(state, snapshot->path + strlen(IMAGES)))
            return false;
    }
    return next || !find_item(view, snapshot->path);
}

bool prune_choice_is_obsolete(const struct prune_view *view, const struct offsite_job *job)
{
    cleanup_free char *path = offsite_path(job->kind, str_or_empty(job->item));
    const char *id = str_or_empty(job->good.snapshot);
    const char *drilled = offsite_drill_volume(job->kind, job->item);
    cleanup_free char *volume = drilled ? offsite_path(OFFSITE_VOLUME, drilled) : NULL;
    if (job->kind == OFFSITE_PRUNE || job->kind == OFFSITE_DRILL)
        return volume && !find_item(view, volume);
    if (!find_item(view, path))
        return true;
    for (size_t i = 0; i < view->snapshots_n; i++)
        if (str_starts(view->snapshots[i].id, id))
            return false;
    return *id;
}
