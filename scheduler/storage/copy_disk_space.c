/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/storage/copy_disk_space.h"

#include "store/replication/replication.h"

enum {
    SPARE_BYTES = 528 << 20, /* a node keeps 512 MiB free, and copies have metadata */
};

static int64_t unreserved(const struct volume *volume, const struct volume_copy *copy)
{
    enum replication_phase phase = volume->replication.phase;
    int64_t bytes = copy_size_planned(volume) - copy->reserved_bytes;
    bool ends = phase == REPLICATION_CLEANUP || phase == REPLICATION_REMOVING;
    return copy->id != 0 && !ends && bytes > 0 ? bytes : 0;
}

int64_t copy_disk_space_left(const struct lookup *lookup, int64_t node_id)
{
    const struct view *view = lookup->view;
    int64_t left = INT64_MAX / 2;
    for (size_t i = 0; i < view->disks_n; i++)
        if (view->disks[i].node_id == node_id)
            left = view->disks[i].free_bytes - SPARE_BYTES;
    for (size_t i = 0; i < view->volumes_n; i++) {
        const struct volume *volume = lookup->volumes[i].row;
        if (lookup->volumes[i].node_id == node_id)
            left -= unreserved(volume, &volume->replication.primary);
        if (volume->replication.second_node_id == node_id)
            left -= unreserved(volume, &volume->replication.second);
    }
    return left;
}
