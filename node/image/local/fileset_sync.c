/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/local/fileset_sync.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/api/api_project_files.h"
#include "node/common/daemon.h"
#include "node/common/volume_files.h"
#include "runtime/image/image_fileset.h"

static void add_digest(struct fileset_sync *care, const char *digest)
{
    if (!fileset_is_digest(digest))
        return;
    for (size_t i = care->digests_n; i > 0; i--)
        if (strcmp(care->digests[i - 1], digest) == 0)
            return;
    LIST_ADD(care->digests) = str_copy(digest);
}

void fileset_sync_add_spec(struct fileset_sync *care, const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (mount_travels(&spec->mounts[i]))
            add_digest(care, spec->mounts[i].digest);
}

size_t fileset_sync_members(struct store *store, char ***ret_names, size_t *ret_n)
{
    struct node *nodes;
    size_t n, all = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    *ret_names = mem_alloc(n + 1, sizeof(char *));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++) {
        all += !nodes[i].witness;
        if (!nodes[i].witness && nodes[i].status == NODE_UP)
            (*ret_names)[(*ret_n)++] = str_copy(nodes[i].name);
    }
    record_free_list(&node_type, nodes, n);
    return all;
}

void fileset_sync_plan(struct fileset_sync *care, struct daemon *d)
{
    char **members;
    size_t n;
    store_list(d->store, TABLE_VOLUME, BY_NONE, 0, &care->volumes, &n);
    for (size_t i = 0; i < n; i++) {
        struct volume v = care->volumes[i];
        add_digest(care, v.files);
        if (*str_or_empty(v.files) && v.home_node_id == d->id)
            care->volumes[care->volumes_n++] = v;
        else
            record_release(&volume_type, &v);
    }
    if (care->digests_n == 0)
        return;
    fileset_sync_members(d->store, &members, &n);
    for (size_t i = 0; i < n && i < FILES_KEEPERS; i++)
        care->keeper |= str_equal(members[i], d->name);
    image_strings_free(members);
}

static bool on_progress(void *arg, const char *text)
{
    struct daemon *d = arg;
    (void)text;
    return !atomic_load(&d->giving_up);
}

bool fileset_sync_work(struct fileset_sync *care, struct daemon *d)
{
    struct err err = {0};
    for (size_t i = 0; i < care->volumes_n; i++)
        if (volume_files_update(d->runtime, &care->volumes[i], VOLUME_FILES_BESIDE_WRITERS,
                                on_progress, d, &err) < 0)
            LIST_ADD(care->errors) = err;
    size_t failed = care->errors_n;
    for (size_t i = 0; care->keeper && i < care->digests_n && on_progress(d, ""); i++)
        failed += image_fileset_fetch(d->runtime, care->digests[i], on_progress, d, &err) < 0;
    if (failed > 0)
        log_info("image", "%zu sets of deployed files have not been fetched yet: %s", failed,
                 err.msg);
    return failed == 0;
}

void fileset_sync_release(struct fileset_sync *care)
{
    for (size_t i = 0; i < care->digests_n; i++)
        free(care->digests[i]);
    free(care->digests);
    free(care->errors);
    record_free_list(&volume_type, care->volumes, care->volumes_n);
    *care = (struct fileset_sync){0};
}
