/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/backup_rules.h"

#include "base/base.h"

#include <time.h>

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* --- when ----------------------------------------------------------------------------------- */

/* Members' parts lie as far from each other as can be, however many there are (Knuth's
 * multiplicative hash). */
static int64_t part_of(int64_t node_id, int64_t span_ms)
{
    uint32_t part = (uint32_t)node_id * UINT32_C(2654435769);
    return (int64_t)((uint64_t)span_ms * part >> 32);
}

int64_t backup_due_ms(struct backup_times *times, const struct cron *cron, const struct zone *zone,
                      int64_t node_id, int64_t now_ms, int64_t boot_ms)
{
    times->last_ms = smaller(times->last_ms, now_ms);
    times->start_ms = smaller(times->start_ms, now_ms);
    int64_t at = cron_next(cron, zone, times->last_ms);
    if (at == INT64_MAX)
        return at;
    int64_t following = cron_next(cron, zone, at);
    int64_t span = following == INT64_MAX ? BACKUP_JITTER_MS
                                          : smaller((following - at) / 10, BACKUP_JITTER_MS);
    int64_t due = (at > times->start_ms ? at : times->start_ms) + part_of(node_id, span);
    if (times->settled_ms == 0)
        return due;
    int64_t pause = smaller(at - times->last_ms, BACKUP_PAUSE_MS);
    int64_t rest = times->settled_ms + pause - boot_ms;
    return due < now_ms + rest ? now_ms + rest : due;
}

int64_t backup_retry_ms(int64_t failures)
{
    int64_t wait = BACKUP_RETRY_MIN_MS;
    for (int64_t i = 1; i < failures && wait < BACKUP_RETRY_MAX_MS; i++)
        wait *= 2;
    return smaller(wait, BACKUP_RETRY_MAX_MS);
}

/* --- names ---------------------------------------------------------------------------------- */

void backup_name_format(const struct backup_file *file, char out[BACKUP_NAME_BYTES])
{
    char when[32];
    struct tm tm;
    time_t at = (time_t)(file->at_ms / 1000);
    gmtime_r(&at, &tm);
    strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &tm);
    snprintf(out, BACKUP_NAME_BYTES, "%.8s-%s-%" PRId64 "-%.63s.backup", file->cluster, when,
             file->index, file->node);
}

bool backup_name_parse(const char *name, struct backup_file *ret)
{
    struct backup_file file = {.size = ret->size};
    struct tm tm = {0};
    char node[BACKUP_NAME_BYTES];
    int end = 0;
    if (sscanf(name, "%8[0-9a-f]-%4d%2d%2dT%2d%2d%2dZ-%18" SCNd64 "-%159s%n", file.cluster,
               &tm.tm_year, &tm.tm_mon, &tm.tm_mday, &tm.tm_hour, &tm.tm_min, &tm.tm_sec,
               &file.index, node, &end) != 9 ||
        name[end] != '\0' || strlen(file.cluster) != BACKUP_CLUSTER_DIGITS)
        return false;
    char *suffix = strrchr(node, '.');
    if (!suffix || strcmp(suffix, ".backup") != 0)
        return false;
    *suffix = '\0';
    tm.tm_year -= 1900;
    tm.tm_mon--;
    file.at_ms = (int64_t)timegm(&tm) * 1000;
    str_fill(file.node, sizeof(file.node), node);
    /* What is written in another way than ours is not ours. */
    char again[BACKUP_NAME_BYTES];
    backup_name_format(&file, again);
    if (strcmp(again, name) != 0)
        return false;
    *ret = file;
    return true;
}

/* --- which stay ------------------------------------------------------------------------------ */

/* By index first: a clock may have been wrong, the index never is. */
static int compare(const void *a, const void *b)
{
    const struct backup_file *x = a;
    const struct backup_file *y = b;
    if (x->index != y->index)
        return x->index > y->index ? -1 : 1;
    return x->at_ms != y->at_ms ? (x->at_ms > y->at_ms ? -1 : 1) : 0;
}

size_t backup_files_kept(struct backup_file *files, size_t n, int64_t keep, int64_t max_bytes)
{
    int64_t bytes = 0;
    size_t kept = 0;
    if (n > 1)
        qsort(files, n, sizeof(*files), compare);
    for (; kept < n && (int64_t)kept < keep; kept++) {
        bytes += files[kept].size;
        if (kept > 0 && bytes > max_bytes)
            break;
    }
    return kept;
}
