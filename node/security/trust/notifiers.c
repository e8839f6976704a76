/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/notifiers.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_parts.h"
#include "node/security/trust/keys.h"

void notifier_seal(const struct seal_key *key, const char *name,
                   const struct notify_address *address, struct sealed *ret)
{
    cleanup_secret struct buf plain = BUF_INIT;
    record_encode(&notify_address_type, address, &plain);
    seal_close(key, "notifier", name, plain.data, plain.len, ret);
}

int notifier_check_address(const struct notifier *notifier, struct err *err)
{
    if (notifier->address.data.len > 0)
        return 0;
    return err_set(
        err, ERR_UNAVAILABLE,
        "its URL was not restored from the backup: run 'wherry cluster notify add --name %s URL'",
        notifier->name);
}

int notifier_open(struct daemon *d, const struct notifier *notifier, struct notify_address *ret,
                  struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    const struct seal_key *key;
    if (notifier_check_address(notifier, err) < 0 || keys_current(d->trust->keys, &key, err) < 0 ||
        seal_open(key, "notifier", notifier->name, &notifier->address, &plain, err) < 0)
        return err->code;
    return record_decode(&notify_address_type, plain.data, plain.len, false, ret, err);
}

int notifiers_seal_anew(struct daemon *d, const struct seal_key *fresh,
                        struct change_key_set *change, struct err *err)
{
    struct notifier *rows;
    size_t n;
    int rv = 0;
    store_list(d->store, TABLE_NOTIFIER, BY_NONE, 0, &rows, &n);
    change->notifiers = mem_alloc(n, sizeof(*change->notifiers));
    for (size_t i = 0; i < n; i++) {
        cleanup_of(notify_address) struct notify_address address = {0};
        if (rows[i].address.data.len == 0)
            continue;
        if (notifier_open(d, &rows[i], &address, err) < 0) {
            rv = err_wrap(err, "notifier %s", rows[i].name);
            break;
        }
        struct notifier_resealed *to = &change->notifiers[change->notifiers_n++];
        to->notifier_id = rows[i].id;
        to->expected_index = rows[i].modified_index;
        notifier_seal(fresh, rows[i].name, &address, &to->address);
    }
    record_free_list(&notifier_type, rows, n);
    return rv;
}
