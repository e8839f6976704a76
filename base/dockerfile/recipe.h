/* SPDX-License-Identifier: Apache-2.0 */
/*
 * recipe - what an image is built from (its "recipe"), and the request to build it (a build
 * "order").
 *
 * The recipe is the Dockerfile, the build context and the options that affect the image. Its digest
 * is recorded with each result, so an unchanged recipe need not be built again. The order adds the
 * image's names, the secrets and the limits.
 */
#ifndef WHERRY_BASE_DOCKERFILE_RECIPE_H
#define WHERRY_BASE_DOCKERFILE_RECIPE_H

#include "base/container/registry_login.h"
#include "base/digest.h"
#include "base/record/pair.h"

/* Everything that decides what is in the image. Lists of pairs are sorted by key. */
struct recipe {
    char *dockerfile; /* the text of the Dockerfile */
    char *context;    /* the digest of the build context, a file set (base/fs/fileset.h) */
    /* If false, the context has only the files that the Dockerfile names. Then a base image with
     * ONBUILD steps ends the build with ERR_CONFLICT. */
    bool whole_context;
    char *target;      /* the stage to build, as with --target */
    struct pair *args; /* build arguments, as with --build-arg */
    size_t args_n;
    struct pair *labels;
    size_t labels_n;
    struct pair *folders; /* additional contexts: a name, and the digest of a file set */
    size_t folders_n;
    struct pair *images; /* a name in the Dockerfile, and the image to use instead */
    size_t images_n;
    char **platforms; /* build for any one of these; if empty, for the building node's platform */
    size_t platforms_n;
    char **extra_hosts; /* "NAME:ADDRESS" */
    size_t extra_hosts_n;
    bool no_network;
    /* The network whose containers the build can reach, or "" for none. */
    char *network FIELD(.since = 10);
} RECORD(recipe);

struct build_secret {
    char *id;
    struct bytes data FIELD(.secret = true);
} RECORD(build_secret);

/* Resource limits of a build. A value of 0 selects the building node's default. */
struct build_limits {
    int64_t memory_bytes;
    int64_t disk_bytes;
    int64_t time_ms;
} RECORD(build_limits);

/* A request to build one image: its recipe, and the settings for running the build. */
struct build_order {
    char *stack; /* the stack (Compose project); each stack has its own build cache */
    char *image; /* the name of the result */
    char **tags; /* further names */
    size_t tags_n;
    struct recipe recipe;
    char *dockerfile_name; /* for messages */
    struct build_secret *secrets;
    size_t secrets_n;
    struct build_secret *ssh; /* private keys; an entry without data means the caller's agent */
    size_t ssh_n;
    char **cache_from; /* images to use as a cache, as with --cache-from */
    size_t cache_from_n;
    bool no_cache;
    bool pull; /* ask registries for the base images, even if a node has them */
    int64_t shm_bytes;
    struct build_limits limits;
    /* A tar archive that was uploaded to the building node. It holds the context, and the
     * Dockerfile at dockerfile_name, and is used instead of recipe.context and recipe.dockerfile.
     */
    char *archive;
    struct registry_login *logins; /* for the base images */
    size_t logins_n;
} RECORD(build_order);

/* An image that a build has produced. */
struct build_result {
    char *source;   /* the recipe_digest() of the recipe that was built */
    char *image;    /* "docker.io/library/shop-web@sha256:…" */
    char *platform; /* "linux/amd64" */
    int64_t at_ms;
    bool whole_context; /* a copy of recipe.whole_context */
} RECORD(build_result);

/* Write the digest that identifies @recipe, in hexadecimal, to @out. */
void recipe_digest(const struct recipe *recipe, char out[DIGEST_HEX + 1]);

/* Set @key to @value in the list *@pairs, which has *@n pairs and stays sorted. The key and the
 * value are copied, and an earlier value is freed. */
void recipe_set(struct pair **pairs, size_t *n, const char *key, const char *value);

#endif
