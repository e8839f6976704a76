/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/offsite_targets.h"

#include "base/base.h"
#include "base/list.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_parts.h"
#include "node/security/trust/keys.h"

#define SEAL_KIND "backup target"

void offsite_target_seal(const struct seal_key *key, const char *name,
                         const struct offsite_access *access, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&offsite_access_type, access, &plain);
    seal_close(key, SEAL_KIND, name, plain.data, plain.len, ret);
}

int offsite_target_open(struct daemon *d, const struct offsite_target *target,
                        struct offsite_access *ret, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    const struct seal_key *key;
    if (target->access.data.len == 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "the credentials of target %s were not restored: run 'wherry backup target "
                       "set --name %s --key-file KEY URL'",
                       target->name, target->name);
    if (keys_current(d->trust->keys, &key, err) < 0 ||
        seal_open(key, SEAL_KIND, target->name, &target->access, &plain, err) < 0)
        return err->code;
    return record_decode(&offsite_access_type, plain.data, plain.len, false, ret, err);
}

static int reseal(struct daemon *d, const struct seal_key *fresh,
                  const struct offsite_target *target, struct change_key_set *change,
                  struct err *err)
{
    cleanup_access struct offsite_access access = {0};
    struct offsite_resealed resealed = {.target_id = target->id};
    if (offsite_target_open(d, target, &access, err) < 0)
        return err_wrap(err, "backup target %s", target->name);
    record_copy(&sealed_type, &target->access, &resealed.before);
    offsite_target_seal(fresh, target->name, &access, &resealed.access);
    LIST_ADD(change->targets) = resealed;
    return 0;
}

int offsite_targets_seal_anew(struct daemon *d, const struct seal_key *fresh,
                              struct change_key_set *change, struct err *err)
{
    struct offsite_target *rows;
    size_t n;
    int rv = 0;
    store_list(d->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (rows[i].access.data.len > 0)
            rv = reseal(d, fresh, &rows[i], change, err);
    record_free_list(&offsite_target_type, rows, n);
    return rv;
}
