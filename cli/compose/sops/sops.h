/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sops - read files that sops (getsops.io) has encrypted for age recipients.
 *
 * In such a file the names are plain, each value is encrypted with the file's data key, and a MAC
 * covers all values in their order. The data key is encrypted for each recipient. The caller gets
 * it decrypted, so that no private key is needed here. Pure but for the callback; any thread.
 */
#ifndef WHERRY_CLI_COMPOSE_SOPS_SOPS_H
#define WHERRY_CLI_COMPOSE_SOPS_SOPS_H

#include "base/buf.h"
#include "base/record/key_value_pair.h"

struct err;

enum {
    SOPS_KEY_BYTES = 32,
};

/* What stands in for each encrypted value when a file is read without its key. */
#define SOPS_UNREAD "(encrypted)"

/* Decrypt a data key. @keys has each age recipient with the armored age file for it. ERR_NOTFOUND
 * means that the callee has no private keys at all. */
typedef int (*sops_unwrap_cb)(void *data, const struct pair *keys, size_t n,
                              unsigned char ret_key[SOPS_KEY_BYTES], struct err *err);

enum sops_format {
    SOPS_DOTENV,
    SOPS_YAML,
    SOPS_JSON,
    SOPS_BINARY, /* any bytes, as the only value of a JSON file */
};

/* A value at the top level. */
struct sops_entry {
    char *name;
    char *value; /* NULL: a list or a mapping. Of dotenv: the rest of the line, quotes and all */
    bool encrypted;
};

struct sops_file {
    enum sops_format format;
    struct buf plain; /* what was encrypted; of all formats but binary, without the comments */
    struct sops_entry *entries; /* none of a binary file */
    size_t entries_n;
    bool ambiguous; /* its only key is "data", so it is either JSON or binary */
};

/* Return what sops takes an ambiguous file at @path for: SOPS_JSON or SOPS_BINARY. */
enum sops_format sops_format_by_name(const char *path);

/* True if the @len bytes at @data are text with a value that sops has encrypted. */
bool sops_is_encrypted(const char *data, size_t len);

/* Decrypt the @len bytes at @data into the zeroed @ret, and verify the MAC. An ambiguous file is
 * read as @assumed, which is SOPS_JSON or SOPS_BINARY. With a NULL @unwrap, encrypted values read
 * as SOPS_UNREAD and nothing is verified. ERR_CORRUPT: the file is damaged or was edited.
 * ERR_UNSUPPORTED, or the callback's error. No message quotes a decrypted value. */
int sops_decrypt(enum sops_format assumed, const char *data, size_t len, sops_unwrap_cb unwrap,
                 void *unwrap_data, struct sops_file *ret, struct err *err);

/* Wipe and free what @file owns. */
void sops_file_release(struct sops_file *file);
#define cleanup_sops_file __attribute__((cleanup(sops_file_release)))

#endif
