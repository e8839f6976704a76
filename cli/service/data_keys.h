/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_keys - ask the cluster to decrypt the data keys of sops files, and cache them.
 */
#ifndef WHERRY_CLI_SERVICE_DATA_KEYS_H
#define WHERRY_CLI_SERVICE_DATA_KEYS_H

#include "cli/compose/sops/sops.h"

struct cli;

/* The keys that were decrypted so far. The caller sets @cli and zeroes the rest. */
struct data_keys {
    struct cli *cli;
    struct data_key *known;
    size_t known_n;
};

/* Put a file's data key into @ret_key, from the cache or else from the cluster. @keys has @n pairs:
 * an age recipient, and the data key as encrypted for that recipient. This is a sops_unwrap_cb
 * whose @data is a struct data_keys. Fails with ERR_NOTFOUND if the node is too old. */
int data_keys_unwrap(void *data, const struct pair *keys, size_t n,
                     unsigned char ret_key[SOPS_KEY_BYTES], struct err *err);

/* Wipe and free the keys. */
void data_keys_release(struct data_keys *keys);
#define cleanup_data_keys __attribute__((cleanup(data_keys_release)))

#endif
