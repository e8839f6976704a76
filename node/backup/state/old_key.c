/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/old_key.h"

#include "base/base.h"
#include "base/digest.h"

static bool from_unlock_key(const struct cluster_keys *keys, const char *text, struct seal_key *key)
{
    cleanup_secret struct buf opened = BUF_INIT;
    cleanup_free char *name = str_printf("%" PRId64, keys->generation);
    struct seal_key unlock = {0};
    struct err ignored;
    bool found = unlock_key_parse(text, &unlock, &ignored) == 0 &&
                 seal_open(&unlock, "cluster key", name, &keys->wrap, &opened, &ignored) == 0 &&
                 opened.len == sizeof(key->bytes);
    if (found)
        memcpy(key->bytes, opened.data, sizeof(key->bytes));
    seal_key_wipe(&unlock);
    return found && seal_key_matches(key, &keys->check);
}

/* During a rotation the file has several keys, so each word is tried. */
static bool from_key_file(const struct cluster_keys *keys, const char *text, struct seal_key *key)
{
    cleanup_secret struct buf copy = BUF_INIT;
    buf_puts(&copy, text);
    for (char *rest = copy.data, *word; (word = strsep(&rest, " \r\n"));)
        if (strlen(word) == 2 * sizeof(key->bytes) &&
            hex_decode(word, key->bytes, sizeof(key->bytes)) && seal_key_matches(key, &keys->check))
            return true;
    return false;
}

int old_key_find(struct store *store, const char *text, struct seal_key *ret, struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    struct seal_key key = {.generation = cluster.keys.generation};
    bool found =
        from_unlock_key(&cluster.keys, text, &key) || from_key_file(&cluster.keys, text, &key);
    if (found)
        *ret = key;
    seal_key_wipe(&key);
    return found
               ? 0
               : err_set(err, ERR_DENIED,
                         "the file given with --old-key does not match the backup: expected %s "
                         "from the "
                         "time of the backup",
                         cluster.keys.locked ? "the unlock key" : "a node's identity/cluster.key");
}
