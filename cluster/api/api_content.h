/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_content - what is asked and answered about configs and secrets. Included by api.h.
 */
#ifndef WHERRY_CLUSTER_API_API_CONTENT_H
#define WHERRY_CLUSTER_API_API_CONTENT_H

#include "store/model.h"

/* Make a config or secret of no stack, or give it another content. */
struct content_set_request {
    enum content_kind kind;
    char *name;
    struct bytes data FIELD(.secret = true);
    bool update;         /* it must be there (ERR_NOTFOUND); else it must not (ERR_EXISTS) */
    struct pair *labels; /* sorted by key; of an update: none keep those there are */
    size_t labels_n;
} RECORD(content_set_request);

struct content_set_reply {
    int64_t version;
    bool same;       /* it had that content already */
    char **services; /* that get the new one: "app.web" */
    size_t services_n;
} RECORD(content_set_reply);

struct content_request {
    enum content_kind kind;
    char *name; /* "": all */
} RECORD(content_request);

/* The newest version of one. */
struct content_info {
    char *name;
    char *kind;
    int64_t version;
    int64_t versions;                                /* that are kept */
    char *stack FIELD(.scope = SCOPE_STACK_OR_NONE); /* "": made by hand */
    int64_t size;
    char *state; /* of a secret: "sealed", or "due": a restore has lost it; else "" */
    char **services FIELD(.scope = SCOPE_STACK); /* that have it, of whichever version */
    size_t services_n;
    struct pair *labels;
    size_t labels_n;
    char *data; /* of an inspected config that is text; "": none, as of a secret always */
    int64_t created_ms;
    bool generated; /* it stays when its stack is removed, and can be updated and removed by hand */
} RECORD(content_info);

struct content_list_reply {
    struct content_info *contents;
    size_t contents_n;
} RECORD(content_list_reply);

/* --- the age keys that sops files are encrypted for (store/secret/age_key.h)
 * ------------------------- */

struct age_key_request {
    char *stack; /* "": the cluster's key */
    bool rotate; /* replace it even if it exists */
} RECORD(age_key_request);

struct age_key_info {
    char *recipient;                         /* the public key: "age1..." */
    char *stack FIELD(.scope = SCOPE_STACK); /* "": the cluster's key */
    char *state; /* "current", "previous" (it still decrypts) or "lost" (in a restore) */
    int64_t created_ms;
} RECORD(age_key_info);

struct age_key_list_reply {
    struct age_key_info *keys;
    size_t keys_n;
} RECORD(age_key_list_reply);

/* Decrypt the data key of a sops file. */
struct age_unwrap_request {
    struct pair *keys; /* each recipient of the file, with the armored age file for it */
    size_t keys_n;
} RECORD(age_unwrap_request);

struct age_unwrap_reply {
    struct bytes data_key FIELD(.secret = true);
} RECORD(age_unwrap_reply);

#endif
