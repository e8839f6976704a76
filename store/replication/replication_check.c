/* SPDX-License-Identifier: Apache-2.0 */
#include "store/replication/replication_check.h"

#include "base/base.h"
#include "store/level.h"
#include "store/spec/options.h"
#include "store/storage/volume_users.h"

enum replication_lack replication_check_cluster(struct store *store, struct err *err)
{
    struct node *nodes;
    size_t n, able = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        able += node_can_replicate(&nodes[i]);
    record_free_list(&node_type, nodes, n);
    if (store_level(store) < REPLICATION_LEVEL) {
        err_set(err, ERR_UNSUPPORTED,
                "volumes with two copies require feature level %d: upgrade all nodes",
                REPLICATION_LEVEL);
        return REPLICATION_LACKS_LEVEL;
    }
    if (n < REPLICATION_VOTERS_MIN) {
        err_set(err, ERR_INVALID,
                "volumes with two copies require at least three nodes, to decide which copy may be "
                "written; "
                "the third can be a witness");
        return REPLICATION_LACKS_VOTERS;
    }
    if (able < REPLICATION_COPIES) {
        err_set(err, ERR_INVALID,
                "two copies require two nodes with DRBD, but %s: run 'wherry machine check' on the "
                "nodes to see what is missing",
                able ? "only one has it" : "none has it");
        return REPLICATION_LACKS_DRBD;
    }
    return REPLICATION_LACKS_NOTHING;
}

int64_t replication_free_minor(struct store *store)
{
    bool taken[REPLICATION_VOLUMES_MAX] = {0};
    struct volume *volumes;
    size_t n;
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++)
        if (volume_is_replicated(&volumes[i]))
            taken[(uint64_t)volumes[i].replication.minor % REPLICATION_VOLUMES_MAX] = true;
    record_free_list(&volume_type, volumes, n);
    for (int64_t minor = 0; minor < REPLICATION_VOLUMES_MAX; minor++)
        if (!taken[minor])
            return minor;
    return -1;
}

static bool mounts(const struct spec *spec, const char *volume)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && str_equal(spec->mounts[i].source, volume))
            return true;
    return false;
}

static int check_users(struct store *store, const struct volume *volume, struct err *err)
{
    struct service *users;
    size_t n;
    int rv = 0;
    volume_users_list(store, volume->name, &users, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (!users[i].removed && mode_is_global(users[i].spec.mode) &&
            mounts(&users[i].spec, volume->name))
            rv = err_set(err, ERR_INVALID,
                         "the global service %s.%s mounts the volume on every node, so the volume "
                         "cannot have two copies",
                         users[i].stack, users[i].name);
    record_free_list(&service_type, users, n);
    return rv;
}

int replication_check_volume(struct store *store, const struct volume *volume, struct err *err)
{
    int64_t limit = volume_size(volume->options, volume->options_n);
    if (*str_or_empty(pair_get(volume->options, volume->options_n, "type")) ||
        *str_or_empty(volume->folder) || *str_or_empty(volume->files))
        return err_set(err, ERR_INVALID,
                       "only a plain named volume can have two copies, not a directory or a mount "
                       "with driver_opts");
    if (limit > 0 && limit < REPLICATION_MIN_BYTES)
        return err_set(err, ERR_INVALID,
                       "the size of a volume with two copies must be at least %d MiB",
                       REPLICATION_MIN_BYTES >> 20);
    if (limit > 0 && limit < volume->replication.size_bytes)
        return err_set(err, ERR_INVALID,
                       "the volume's copies have grown to %" PRId64
                       " MiB and cannot shrink: set a larger "
                       "size",
                       volume->replication.size_bytes >> 20);
    return check_users(store, volume, err);
}

static int check_home(struct store *store, const struct volume *volume, struct err *err)
{
    cleanup_of(node) struct node home = {0};
    if (store_get(store, TABLE_NODE, volume->home_node_id, &home) < 0 || node_can_replicate(&home))
        return 0;
    return err_set(err, ERR_INVALID,
                   "the volume's node %s has no DRBD, which two copies require: run 'wherry "
                   "machine check' there, or move the volume",
                   home.name);
}

int replication_check_new(struct store *store, const struct volume *volume, struct err *err)
{
    if (replication_check_volume(store, volume, err) < 0 ||
        replication_check_cluster(store, err) != REPLICATION_LACKS_NOTHING ||
        check_home(store, volume, err) < 0)
        return err->code;
    if (!volume_is_replicated(volume) && replication_free_minor(store) < 0)
        return err_set(err, ERR_NOSPACE, "too many volumes with two copies (limit %d)",
                       REPLICATION_VOLUMES_MAX);
    return 0;
}
