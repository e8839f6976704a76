/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/data_keys.h"

#include "base/base.h"
#include "cli/common/cli.h"

struct data_key {
    char *armored; /* for the file's first recipient */
    unsigned char bytes[SOPS_KEY_BYTES];
};

int data_keys_unwrap(void *data, const struct pair *keys, size_t n,
                     unsigned char ret_key[SOPS_KEY_BYTES], struct err *err)
{
    struct data_keys *all = data;
    for (size_t i = 0; i < all->known_n && n > 0; i++)
        if (str_equal(all->known[i].armored, keys[0].value)) {
            memcpy(ret_key, all->known[i].bytes, SOPS_KEY_BYTES);
            return 0;
        }
    const struct age_unwrap_request request = {(struct pair *)(uintptr_t)keys, n};
    cleanup_of(age_unwrap_reply) struct age_unwrap_reply reply = {0};
    int rv = cli_call(all->cli, "age.unwrap", &request, &reply, err);
    if (rv == ERR_UNSUPPORTED)
        return err_set(err, ERR_NOTFOUND, "the node is too old for sops files; upgrade it");
    if (rv < 0)
        return rv;
    if (n == 0 || reply.data_key.len != SOPS_KEY_BYTES)
        return err_set(err, ERR_CORRUPT,
                       "the node sent an invalid data key, so the sops file stays encrypted");
    struct data_key *key = &LIST_ADD(all->known);
    key->armored = str_copy(keys[0].value);
    memcpy(key->bytes, reply.data_key.data, SOPS_KEY_BYTES);
    memcpy(ret_key, reply.data_key.data, SOPS_KEY_BYTES);
    explicit_bzero(reply.data_key.data, SOPS_KEY_BYTES);
    return 0;
}

void data_keys_release(struct data_keys *keys)
{
    for (size_t i = 0; i < keys->known_n; i++) {
        free(keys->known[i].armored);
        explicit_bzero(keys->known[i].bytes, SOPS_KEY_BYTES);
    }
    free(keys->known);
    *keys = (struct data_keys){0};
}
