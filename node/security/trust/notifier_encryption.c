/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/notifier_encryption.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"

void notifier_encryption_seal(const struct seal_key *key, const char *name,
                              const struct notify_address *address, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&notify_address_type, address, &plain);
    sealing_close(key, SEALED_NOTIFIER_ADDRESS, name, plain.data, plain.len, ret);
}

int notifier_encryption_check_address(const struct notifier *notifier, struct err *err)
{
    if (notifier->address.data.len > 0)
        return 0;
    return err_set(err, ERR_UNAVAILABLE,
                   "the notifier's URL was not restored from the backup: run 'wherry cluster "
                   "notify add --name %s URL'",
                   notifier->name);
}

int notifier_encryption_open(struct daemon *d, const struct notifier *notifier,
                             struct notify_address *ret, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    const struct seal_key *key;
    if (notifier_encryption_check_address(notifier, err) < 0 ||
        keys_current(d->trust->keys, &key, err) < 0 ||
        sealing_open(key, SEALED_NOTIFIER_ADDRESS, notifier->name, &notifier->address, &plain,
                     err) < 0)
        return err->code;
    return record_decode(&notify_address_type, plain.data, plain.len, false, ret, err);
}
