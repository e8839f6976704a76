/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_image - records of the verbs about the images of one member (api.h has those of loading and
 * pulling). "node" is the member that is asked, by name; "" for the one that is called.
 */
#ifndef WHERRY_CLUSTER_API_API_IMAGE_H
#define WHERRY_CLUSTER_API_API_IMAGE_H

#include "base/record/record.h"

struct image_list_request {
    char *node;
} RECORD(image_list_request);

/* An image by a name, a digest or the first digits of one. */
struct image_request {
    char *name;
    char *node;
} RECORD(image_request);

struct image_tag_request {
    char *image;
    char *name; /* the new one */
    char *node;
} RECORD(image_tag_request);

/* Names that were given or taken off. */
struct image_names_reply {
    char **names;
    size_t names_n;
} RECORD(image_names_reply);

struct image_layer_record {
    char *digest;
    char *diff_id;
    int64_t size_bytes;
    int64_t unpacked_bytes;
    bool damaged;
} RECORD(image_layer_record);

struct image_history_record {
    char *created;
    char *created_by;
    char *comment;
    int64_t layer; /* from 1; 0: none */
    int64_t size_bytes;
} RECORD(image_history_record);

/* The HEALTHCHECK of an image; a number that it does not give is 0. */
struct image_health_record {
    char **test; /* "CMD", "CMD-SHELL" or "NONE" first; empty: the image has none */
    size_t test_n;
    int64_t interval_ms;
    int64_t timeout_ms;
    int64_t start_period_ms;
    int64_t start_interval_ms;
    int64_t retries;
} RECORD(image_health_record);

struct image_record {
    char **names;
    size_t names_n;
    char *digest;
    char *config_digest;
    char *os;
    char *architecture;
    char *variant;
    char *created; /* as the image says it */
    char *author;
    int64_t size_bytes;
    int64_t unpacked_bytes;
    int64_t pulled_ms;
    int64_t used_ms;
    char **containers;
    size_t containers_n;
    bool kept;
    bool damaged;
    char **entrypoint;
    size_t entrypoint_n;
    char **cmd;
    size_t cmd_n;
    char **env;
    size_t env_n;
    char *user;
    char *working_dir;
    char *stop_signal;
    char **volumes;
    size_t volumes_n;
    char **exposed;
    size_t exposed_n;
    char **labels;
    size_t labels_n;
    struct image_layer_record *layers; /* lowest first */
    size_t layers_n;
    struct image_history_record *history; /* oldest first */
    size_t history_n;
    struct image_health_record health;
} RECORD(image_record);

/* Id "" makes an archive of the images @names ready, which is in the reply's name from then on. A
 * piece of it, or with @done: nobody needs it any more. */
struct image_save_request {
    char *id;
    char **names;
    size_t names_n;
    int64_t offset;
    bool done;
    char *node;
} RECORD(image_save_request);

struct image_save_reply {
    char *id;
    int64_t size;
    struct bytes data;
} RECORD(image_save_reply);

struct image_prune_request {
    bool all;
    bool dry_run;
    char *node;
    bool builds; /* only the cache of builds */
    bool pushed; /* also what was pushed to the cluster */
} RECORD(image_prune_request);

struct image_check_request {
    bool repair;
    char *node;
} RECORD(image_check_request);

/* What image.check found (runtime/image/image.h). */
struct image_finding_record {
    char *image;
    char *part;
    char *problem;
    char *containers;
    bool fatal;
    bool repaired;
} RECORD(image_finding_record);

/* How much it looked at. */
struct image_checked {
    int64_t images;
    int64_t blobs;
    int64_t layers;
    int64_t bytes;
    struct image_finding_record *findings;
    size_t findings_n;
} RECORD(image_checked);

struct outdated_request {
    char *name;  /* "", "stack" or "stack.service" */
    bool cached; /* this member's answers of the last hours will do; always so for viewers */
} RECORD(outdated_request);

enum freshness {
    FRESHNESS_UNKNOWN,
    FRESHNESS_PENDING, /* the registry has not answered yet: ask again, with cached */
    FRESHNESS_CURRENT,
    FRESHNESS_OUTDATED,
} WORDS(freshness);

struct outdated_image {
    char *stack;
    char *service;
    char *image;
    enum freshness state;
    bool moved;  /* its tag stands for another image now */
    char *patch; /* the newest tag of each kind; "": there is none */
    char *minor;
    char *major;
    char *reason;        /* why something is not known */
    bool not_comparable; /* its tag cannot be compared with the others */
} RECORD(outdated_image);

struct outdated_reply {
    struct outdated_image *images;
    size_t images_n;
} RECORD(outdated_reply);

#endif
