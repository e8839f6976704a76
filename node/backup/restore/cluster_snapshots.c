/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/cluster_snapshots.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/backup/state/snapshot_selection.h"

#include <time.h>

#define STATE_PATH "/state" /* offsite_path() */

enum {
    REHEARSAL_MS = 7 * 24 * 3600 * 1000, /* a cluster that backs up for longer is a real one */
};

/* From the first to the last backup of a cluster. */
struct life {
    int64_t first_ms;
    int64_t last_ms;
};

const char *cluster_snapshots_time(int64_t ms, char out[32])
{
    struct tm tm;
    *out = '\0';
    if (gmtime_r(&(time_t){ms / 1000}, &tm))
        strftime(out, 32, "%FT%TZ", &tm);
    return out;
}

static bool is_in_time(const struct cluster_snapshots *c, const struct restic_snapshot *s)
{
    return c->at_ms == 0 || s->time_ms / 1000 <= c->at_ms / 1000;
}

static bool is_candidate(const struct cluster_snapshots *c, const struct restic_snapshot *s)
{
    return str_equal(s->path, STATE_PATH) && str_starts(s->cluster, str_or_empty(c->cluster)) &&
           str_starts(s->id, str_or_empty(c->state));
}

static struct life life_of(const struct cluster_snapshots *c, const char *cluster)
{
    struct life life = {0};
    for (size_t i = 0; i < c->snapshots_n; i++) {
        const struct restic_snapshot *s = &c->snapshots[i];
        if (!str_equal(s->cluster, cluster) || !is_in_time(c, s))
            continue;
        life.first_ms = life.first_ms ? life.first_ms : s->time_ms;
        life.last_ms = s->time_ms;
    }
    return life;
}

static void explain_none(const struct cluster_snapshots *c, struct err *err)
{
    char when[32];
    for (size_t i = 0; i < c->snapshots_n; i++)
        if (is_candidate(c, &c->snapshots[i])) {
            err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, NULL,
                           "no backup of the cluster's state is that old; the oldest is from %s",
                           cluster_snapshots_time(c->snapshots[i].time_ms, when));
            return;
        }
    if (*str_or_empty(c->state))
        err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, NULL,
                       "no backup of the cluster's state has the ID %.16s", c->state);
    else if (*str_or_empty(c->cluster))
        err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, NULL,
                       "the repository has no backup of cluster %.32s; omit --cluster to see which "
                       "it has",
                       c->cluster);
    else
        err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, NULL,
                       "the repository has no backup of a cluster's state; check the URL");
}

static void explain_two(const struct cluster_snapshots *c, const struct restic_snapshot *a,
                        const struct restic_snapshot *b, struct err *err)
{
    char when_a[32], when_b[32];
    err_set(err, ERR_INVALID,
            "this repository has several clusters: %.8s (node %.24s, until %s) and %.8s (node "
            "%.24s, until %s); choose one with --cluster ID",
            a->cluster, restic_snapshot_tag(a, "node"),
            cluster_snapshots_time(life_of(c, a->cluster).last_ms, when_a), b->cluster,
            restic_snapshot_tag(b, "node"),
            cluster_snapshots_time(life_of(c, b->cluster).last_ms, when_b));
}

/* If the real cluster died before its next backup, a rehearsal looks just like its successor. */
static bool may_be_rehearsal(const struct cluster_snapshots *c, const char *cluster)
{
    struct cluster_snapshots ever = *c;
    ever.at_ms = 0;
    const struct life life = life_of(&ever, cluster);
    return life.last_ms - life.first_ms < REHEARSAL_MS;
}

static void explain_rehearsal(const struct cluster_snapshots *c, const char *newer,
                              const char *older, struct err *err)
{
    char when_newer[32], when_older[32];
    err_set(err, ERR_INVALID,
            "cannot tell which cluster to restore: %.8s (last backup %s) is newer than %.8s (last "
            "backup %s), but may have been only a trial restore; choose one with --cluster ID",
            newer, cluster_snapshots_time(life_of(c, newer).last_ms, when_newer), older,
            cluster_snapshots_time(life_of(c, older).last_ms, when_older));
}

const struct restic_snapshot *cluster_snapshots_state(const struct cluster_snapshots *c,
                                                      struct err *err)
{
    const struct restic_snapshot *newest = NULL;
    const char *checked = NULL, *previous = NULL;
    int64_t first_ms = 0;
    for (size_t i = c->snapshots_n; i-- > 0;) {
        const struct restic_snapshot *s = &c->snapshots[i];
        if (!is_candidate(c, s) || !is_in_time(c, s))
            continue;
        if (!newest) {
            newest = s;
            first_ms = life_of(c, s->cluster).first_ms;
        }
        if (c->at_ms == 0 && str_equal(s->cluster, newest->cluster) &&
            !snapshot_selection_is_after(newest, s))
            newest = s;
        if (str_equal(s->cluster, newest->cluster) || str_equal(s->cluster, checked))
            continue;
        checked = s->cluster;
        previous = previous ? previous : s->cluster;
        if (*str_or_empty(c->cluster) || life_of(c, s->cluster).last_ms > first_ms) {
            explain_two(c, newest, s, err);
            return NULL;
        }
    }
    if (!newest) {
        explain_none(c, err);
    } else if (previous && may_be_rehearsal(c, newest->cluster)) {
        explain_rehearsal(c, newest->cluster, previous, err);
        return NULL;
    }
    return newest;
}

const struct restic_snapshot *cluster_snapshots_state_before(const struct cluster_snapshots *c,
                                                             const struct restic_snapshot *state)
{
    for (size_t i = c->snapshots_n; i-- > 0;) {
        const struct restic_snapshot *s = &c->snapshots[i];
        if (str_equal(s->path, STATE_PATH) && str_equal(s->cluster, state->cluster) &&
            s->time_ms < state->time_ms)
            return s;
    }
    return NULL;
}

static void add_backup(struct refound_offsite *offsite, const struct restic_snapshot *snapshot,
                       bool has_newer)
{
    struct refound_backup *backup = &LIST_ADD(offsite->backups);
    *backup = (struct refound_backup){.path = str_copy(snapshot->path),
                                      .version = str_copy(restic_snapshot_tag(snapshot, "version")),
                                      .has_newer = has_newer};
    snapshot_selection_apply(&backup->snapshot, snapshot);
}

static bool is_first_of_path(const struct cluster_snapshots *c, size_t at)
{
    for (size_t i = at; i-- > 0;)
        if (str_equal(c->snapshots[i].path, c->snapshots[at].path))
            return false;
    return true;
}

void cluster_snapshots_backups(const struct cluster_snapshots *c,
                               const struct restic_snapshot *state, struct refound_offsite *offsite)
{
    struct err none;
    add_backup(offsite, state, false);
    for (size_t i = 0; i < c->snapshots_n; i++) {
        struct snapshot_selection item = {
            .target = &offsite->target, .cluster = state->cluster, .path = c->snapshots[i].path};
        if (str_equal(item.path, STATE_PATH) || !is_first_of_path(c, i))
            continue;
        bool is_image = str_starts(item.path, "/images/");
        const struct restic_snapshot *newest =
            snapshot_selection_choose(&item, c->snapshots, c->snapshots_n, &none);
        /* A tag may have moved since the state was saved. */
        item.at_ms = is_image ? state->time_ms : c->at_ms;
        const struct restic_snapshot *chosen =
            snapshot_selection_choose(&item, c->snapshots, c->snapshots_n, &none);
        if (chosen || (newest && is_image))
            add_backup(offsite, chosen ? chosen : newest, chosen != newest);
    }
}
