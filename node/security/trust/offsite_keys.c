/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/offsite_keys.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/offsite/offsite_ssh.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/target_encryption.h"

#include <openssl/hmac.h>

enum {
    RECOVERY_BYTES = 20,
    GROUP_BYTES = 4,
};

static int derive(struct daemon *d, const char *label, unsigned char out[DIGEST_BYTES],
                  struct err *err)
{
    const struct seal_key *key;
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err->code;
    check(HMAC(EVP_sha256(), key->bytes, sizeof(key->bytes), (const unsigned char *)label,
               strlen(label), out, NULL));
    return 0;
}

static int new_recovery_key(struct daemon *d, char **ret_key, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    unsigned char bytes[DIGEST_BYTES] = {0};
    if (derive(d, "wherry recovery key", bytes, err) < 0)
        return err->code;
    buf_puts(&text, "WHRK");
    for (size_t i = 0; i < RECOVERY_BYTES; i++)
        buf_printf(&text, "%s%02x", i % GROUP_BYTES == 0 ? "-" : "", bytes[i]);
    explicit_bzero(bytes, sizeof(bytes));
    *ret_key = buf_take(&text);
    return 0;
}

static int stored_key(struct daemon *d, const struct offsite_target *target, char **ret_key,
                      struct err *err)
{
    cleanup_access struct offsite_access access = {0};
    if (target_encryption_open(d, target, &access, err) < 0)
        return err->code;
    *ret_key = steal(&access.recovery_key);
    return 0;
}

static int shared_key(struct daemon *d, const struct offsite_target *targets, size_t n,
                      char **ret_key, struct err *err)
{
    cleanup_free char *first = NULL;
    if (stored_key(d, &targets[0], &first, err) < 0)
        return err->code;
    for (size_t i = 1; i < n; i++) {
        cleanup_free char *key = NULL;
        if (stored_key(d, &targets[i], &key, err) < 0)
            return err->code;
        if (!str_equal(key, first))
            return err_set(err, ERR_INVALID,
                           "targets %s and %s have different recovery keys: specify which target's "
                           "key you want",
                           targets[0].name, targets[i].name);
    }
    *ret_key = steal(&first);
    return 0;
}

static int choose(struct daemon *d, const struct offsite_target *targets, size_t n,
                  const char *name, bool or_next, char **ret_key, struct err *err)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(targets[i].name, name) && (!or_next || targets[i].access.data.len > 0))
            return stored_key(d, &targets[i], ret_key, err);
    for (size_t i = 0; i < n && or_next; i++)
        if (targets[i].access.data.len > 0)
            return stored_key(d, &targets[i], ret_key, err);
    if (or_next)
        return new_recovery_key(d, ret_key, err);
    if (*name)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, name,
                              "no such backup target: %.64s (see 'wherry backup target ls')", name);
    if (n == 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, NULL,
                              "no backup target is set: run 'wherry backup target set URL'");
    return shared_key(d, targets, n, ret_key, err);
}

int offsite_keys_recovery(struct daemon *d, const char *name, bool or_next, char **ret_key,
                          struct err *err)
{
    struct offsite_target *targets;
    size_t n;
    store_list(d->store, TABLE_OFFSITE_TARGET, BY_NONE, 0, &targets, &n);
    int rv = choose(d, targets, n, str_or_empty(name), or_next, ret_key, err);
    record_free_list(&offsite_target_type, targets, n);
    return rv;
}

int offsite_keys_ssh(struct daemon *d, char **ret_private, char **ret_public, struct err *err)
{
    unsigned char seed[DIGEST_BYTES] = {0};
    if (derive(d, "wherry backup ssh key", seed, err) < 0)
        return err->code;
    offsite_ssh_key(seed, "wherry-backup", ret_private, ret_public);
    explicit_bzero(seed, sizeof(seed));
    return 0;
}
