/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sops - read files that sops (getsops.io) has encrypted for age recipients.
 *
 * In such a file the names are unencrypted, each value is encrypted with the file's data key, and a
 * MAC covers all values in their order. The data key is encrypted for each recipient. A callback of
 * the caller decrypts the data key, so no private key is needed here. The functions are pure except
 * for that callback, and can be called from any thread.
 */
#ifndef WHERRY_CLI_COMPOSE_SOPS_SOPS_H
#define WHERRY_CLI_COMPOSE_SOPS_SOPS_H

#include "base/buf.h"
#include "base/record/pair.h"

struct err;

enum {
    SOPS_KEY_BYTES = 32,
};

/* The placeholder for each encrypted value when a file is read without its key. */
#define SOPS_UNREAD "(encrypted)"

/* Decrypt a file's data key into @ret_key. Each of the @n pairs in @keys is an age recipient and
 * the data key encrypted for that recipient, in age's ASCII armor. Returns ERR_NOTFOUND if the
 * callback has no private keys at all. */
typedef int (*sops_unwrap_cb)(void *data, const struct pair *keys, size_t n,
                              unsigned char ret_key[SOPS_KEY_BYTES], struct err *err);

enum sops_format {
    SOPS_DOTENV,
    SOPS_YAML,
    SOPS_JSON,
    SOPS_BINARY, /* any bytes, as the only value of a JSON file */
};

/* A top-level key of the file, with its value. */
struct sops_entry {
    char *name;
    /* NULL if the value is a list or a mapping. In a dotenv file, the value is the rest of the
     * line, including any quotes. */
    char *value;
    bool encrypted;
};

struct sops_file {
    enum sops_format format;
    struct buf plain;           /* the decrypted file; comments are dropped unless it is binary */
    struct sops_entry *entries; /* a binary file has no entries */
    size_t entries_n;
    bool ambiguous; /* the file's only key is "data", so it could be JSON or binary */
};

/* Return the format that sops assumes for an ambiguous file, judging by the name @path: SOPS_JSON
 * or SOPS_BINARY. */
enum sops_format sops_format_by_name(const char *path);

/* True if the @len bytes at @data are text with a value that sops has encrypted. */
bool sops_is_encrypted(const char *data, size_t len);

/* Decrypt the @len bytes at @data into the zeroed @ret, and verify the MAC. An ambiguous file is
 * read as @assumed, which is SOPS_JSON or SOPS_BINARY. With a NULL @unwrap, encrypted values read
 * as SOPS_UNREAD and nothing is verified. Returns ERR_CORRUPT if the file is damaged or was edited,
 * ERR_UNSUPPORTED if it uses an unsupported feature of sops, or the error of @unwrap. No error
 * message quotes a decrypted value. */
int sops_decrypt(enum sops_format assumed, const char *data, size_t len, sops_unwrap_cb unwrap,
                 void *unwrap_data, struct sops_file *ret, struct err *err);

/* Wipe and free what @file owns. */
void sops_file_release(struct sops_file *file);
#define cleanup_sops_file __attribute__((cleanup(sops_file_release)))

#endif
