/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/auth/volume_rights.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/security/auth/rights.h"
#include "runtime/volume/old_data.h"
#include "store/replication/replication.h"
#include "store/storage/slot_data.h"
#include "store/storage/volume_users.h"

struct owner volume_rights_owner(struct store *store, const char *name)
{
    struct owner owner = {.kind = OWNER_NONE};
    cleanup_free char *stem = str_printf("%.*s", (int)(old_data_stem(name) ?: strlen(name)), name);
    cleanup_free char *stack = slot_volume_stack(stem);
    if (!stack)
        return store ? owner_of(store, OWNED_VOLUME, name) : owner;
    owner.kind = OWNER_STACK;
    str_fill(owner.stack, sizeof(owner.stack), stack);
    return owner;
}

bool volume_rights_sees(const struct caller *caller, const struct owner *owner)
{
    return !caller_is_limited(caller) ||
           (owner->kind == OWNER_STACK && caller_sees(caller, owner->stack));
}

int volume_rights_check_read(struct store *store, const struct caller *caller, const char *name,
                             struct err *err)
{
    const struct owner owner = volume_rights_owner(store, name);
    if (volume_rights_sees(caller, &owner))
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, name,
                          "no such volume: %.130s (see 'wherry volume ls')", name);
}

/* The store and the node would refuse too, but their errors may name another stack's service. */
static int check_not_mounted(struct store *store, const char *name, struct err *err)
{
    struct service *users;
    size_t n;
    bool is_mounted = false;
    volume_users_list(store, name, &users, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < users[i].spec.mounts_n; k++)
            is_mounted |= users[i].spec.mounts[k].kind == MOUNT_VOLUME &&
                          str_equal(users[i].spec.mounts[k].source, name);
    record_free_list(&service_type, users, n);
    if (!is_mounted)
        return 0;
    return err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, name,
                          "volume %.110s is in use by a service: take it out of the Compose file "
                          "and deploy, or remove the service",
                          name);
}

int volume_rights_check_remove(struct store *store, const struct caller *caller, const char *name,
                               struct err *err)
{
    cleanup_of(volume) struct volume row = {0};
    if (volume_rights_check_read(store, caller, name, err) < 0)
        return ERR_NOTFOUND;
    if (!caller_is_deployer(caller))
        return 0;
    if (volume_rights_owner(store, name).kind != OWNER_STACK)
        return err_set(err, ERR_DENIED,
                       "no stack has a volume %.110s: removing any other requires the admin role",
                       name);
    if (store_find(store, TABLE_VOLUME, name, &row) == 0 &&
        (*str_or_empty(row.folder) || pair_get(row.options, row.options_n, "type")))
        return err_set(err, ERR_DENIED,
                       "volume %.110s is a host directory or has a type in driver_opts: removing "
                       "it requires the admin role",
                       name);
    return check_not_mounted(store, name, err);
}

int volume_rights_check_request(struct store *store, const struct caller *caller,
                                const struct volume_remove_request *request, struct err *err)
{
    cleanup_of(volume) struct volume row = {0};
    const int rv = volume_rights_check_remove(store, caller, request->volume, err);
    if (rv < 0 || !caller_is_deployer(caller))
        return rv;
    if (request->force)
        return err_set(err, ERR_DENIED, "removing a volume with --force requires the admin role");
    /* Its files would stay on the disk, and count against no quota. Copies go with their row. */
    store_find(store, TABLE_VOLUME, request->volume, &row);
    if (request->row_only && row.home_node_id != 0 && !volume_is_replicated(&row))
        return err_set(
            err, ERR_DENIED,
            "forgetting volume %.110s without deleting its files requires the admin role",
            request->volume);
    return 0;
}
