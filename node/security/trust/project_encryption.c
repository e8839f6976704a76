/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/project_encryption.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"
#include "store/level.h"

enum {
    STORED_PROJECT_LEVEL = 10,
};

void project_encryption_seal(struct daemon *d, const char *stack, const struct bytes *plain,
                             struct sealed_project *ret)
{
    const struct seal_key *key;
    struct seal_key own;
    struct err ignored;
    if (plain->len == 0 || store_level(d->store) < STORED_PROJECT_LEVEL ||
        keys_current(d->trust->keys, &key, &ignored) < 0)
        return;
    seal_key_new(0, &own);
    seal_close(&own, "project", stack, plain->data, plain->len, &ret->data);
    sealing_close(key, SEALED_PROJECT_KEY, stack, own.bytes, sizeof(own.bytes), &ret->key);
    seal_key_wipe(&own);
}

static bool open_project_key(const struct seal_key *key, const char *stack,
                             const struct sealed_project *sealed, struct seal_key *ret)
{
    cleanup_secret struct buf opened = BUF_INIT;
    struct err ignored;
    if (sealing_open(key, SEALED_PROJECT_KEY, stack, &sealed->key, &opened, &ignored) < 0 ||
        opened.len != sizeof(ret->bytes))
        return false;
    *ret = (struct seal_key){0};
    memcpy(ret->bytes, opened.data, sizeof(ret->bytes));
    return true;
}

int project_encryption_open(const struct seal_key *key, const char *stack,
                            const struct sealed_project *sealed, struct buf *out, struct err *err)
{
    struct seal_key own;
    if (!open_project_key(key, stack, sealed, &own))
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot decrypt the stack's files: they were encrypted with another cluster "
                       "key, as happens after a restore");
    int rv = seal_open(&own, "project", stack, &sealed->data, out, err);
    seal_key_wipe(&own);
    return rv < 0
               ? err_set(err, ERR_CORRUPT, "the stored files are damaged: deploy the stack again")
               : 0;
}
