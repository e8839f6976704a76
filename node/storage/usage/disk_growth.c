/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/usage/disk_growth.h"

enum {
    /* A part is a cause if it grew by this fraction of the fastest one. A web server's log is not.
     */
    CAUSE_PARTS = 4,
};

static int64_t grown_by(const struct disk_growth *g, const struct disk_part *part, bool files)
{
    const struct disk_part *before = disk_parts_find(&g->parts, part->path);
    if (files)
        return part->size.files - (before ? before->size.files : 0);
    return part->size.bytes - (before ? before->size.bytes : 0);
}

static void stop_writers(const struct disk_growth *g, const struct disk_parts *parts, bool files,
                         int64_t margin, void (*on_stop)(void *arg, int64_t task_id), void *arg)
{
    int64_t most = 0, sum = 0;
    for (size_t i = 0; i < parts->n; i++) {
        int64_t grown = grown_by(g, &parts->all[i], files);
        most = grown > most ? grown : most;
        sum += grown;
    }
    if (sum <= margin) /* it was the project, which the kernel stops, or a volume's copy */
        return;
    for (size_t i = 0; i < parts->n; i++) {
        const struct disk_part *part = &parts->all[i];
        for (size_t k = 0; k < part->writers_n; k++)
            if (grown_by(g, part, files) > most / CAUSE_PARTS)
                on_stop(arg, part->writers[k]);
    }
}

void disk_growth_update(struct disk_growth *g, struct disk_scan *scan, const struct disk_room *room,
                        void (*on_stop)(void *arg, int64_t task_id), void *arg)
{
    if (room->level != DISK_OVER) {
        disk_growth_release(g);
        return;
    }
    const bool files = room->left.bytes >= 0;
    int64_t grown = files ? scan->used.files - g->lowest.files : scan->used.bytes - g->lowest.bytes;
    int64_t margin = files ? room->margin.files : room->margin.bytes;
    if (g->over && grown >= 0 && grown <= margin)
        return;
    if (g->over && grown > margin)
        stop_writers(g, &scan->parts, files, margin, on_stop, arg);
    disk_parts_release(&g->parts);
    *g = (struct disk_growth){.over = true, .lowest = scan->used, .parts = scan->parts};
    scan->parts = (struct disk_parts){0};
}

void disk_growth_release(struct disk_growth *g)
{
    disk_parts_release(&g->parts);
    *g = (struct disk_growth){0};
}
