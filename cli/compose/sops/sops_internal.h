/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sops_internal - the code shared by the parsers of the sops file formats: getting the data key,
 * decrypting values and checking the MAC.
 *
 * A parser fills in the metadata, calls sops_begin(), passes every value to sops_value() in the
 * file's order, and calls sops_verify().
 */
#ifndef WHERRY_CLI_COMPOSE_SOPS_SOPS_INTERNAL_H
#define WHERRY_CLI_COMPOSE_SOPS_SOPS_INTERNAL_H

#include "cli/compose/sops/sops.h"

/* Every encrypted value starts with this text. */
#define SOPS_MARK "ENC[AES256_GCM,data:"

struct sops_reader {
    sops_unwrap_cb unwrap;
    void *unwrap_data;
    struct sops_file file;
    /* The file's sops metadata. The strings point into the parser's copy of the file, but the @keys
     * array belongs to this struct. */
    struct pair *keys; /* each age recipient, with the data key encrypted for it */
    size_t keys_n;
    const char *mac;
    const char *modified;    /* the "lastmodified" timestamp */
    bool mac_only_encrypted; /* the MAC covers only the encrypted values */
    bool has_key_groups;
    unsigned char key[SOPS_KEY_BYTES];
    struct buf hashed; /* the plain values read so far that the MAC covers */
};

/* Check the metadata and get the data key. */
int sops_begin(struct sops_reader *r, struct err *err);

/* True if @text is an encrypted value. */
bool sops_value_is_encrypted(const char *text);

/* True if @text is an encrypted value of the sops type @type, such as "str", "bool" or "comment".
 */
bool sops_value_has_type(const char *text, const char *type);

/* Append the plain form of the value @text to the empty @out, and include it in the MAC
 * calculation. @path consists of the keys that lead to the value, each followed by ':'. */
int sops_value(struct sops_reader *r, const char *path, const char *text, struct buf *out,
               struct err *err);

/* Compare the file's MAC with the values that were read. */
int sops_verify(struct sops_reader *r, struct err *err);

/* Add an entry to r->file; the strings are copied. */
void sops_add_entry(struct sops_reader *r, const char *name, const char *value, bool encrypted);

/* Overwrite and free @buf. */
void sops_wipe(struct buf *buf);
#define cleanup_wipe __attribute__((cleanup(sops_wipe)))

/* Parse @text as a dotenv file (sops_dotenv.c). @text is modified in place. */
int sops_read_dotenv(struct sops_reader *r, char *text, struct err *err);

/* Read @text as YAML or JSON, as r->file.format says (sops_tree.c). If the format is SOPS_BINARY
 * but the file is not laid out like an encrypted binary file, the format is changed to SOPS_JSON.
 */
int sops_read_tree(struct sops_reader *r, const char *text, struct err *err);

#endif
