/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/target_encryption.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"

void target_encryption_seal(const struct seal_key *key, const char *name,
                            const struct offsite_access *access, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&offsite_access_type, access, &plain);
    sealing_close(key, SEALED_TARGET_ACCESS, name, plain.data, plain.len, ret);
}

int target_encryption_open(struct daemon *d, const struct offsite_target *target,
                           struct offsite_access *ret, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    const struct seal_key *key;
    if (target->access.data.len == 0)
        return err_set(
            err, ERR_UNAVAILABLE,
            "the credentials of backup target %s were not restored: run 'wherry backup target "
            "set --name %s --key-file KEY URL'",
            target->name, target->name);
    if (keys_current(d->trust->keys, &key, err) < 0 ||
        sealing_open(key, SEALED_TARGET_ACCESS, target->name, &target->access, &plain, err) < 0)
        return err->code;
    return record_decode(&offsite_access_type, plain.data, plain.len, false, ret, err);
}
