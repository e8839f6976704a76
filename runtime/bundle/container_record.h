/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_record - a container's spec on disk, so that it can be started after any restart.
 *
 * containers/ID/spec.json: the object of container_json.h, with "version" and "image_digest",
 * the manifest that the image's name resolved to when the container was created.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_RECORD_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_RECORD_H

#include "runtime/bundle/container_spec.h"

struct err;
struct json_t;
struct runtime;

struct container_record {
    struct container_spec spec;
    char *image_digest;
};

/* Write @spec to @path, durably. ERR_INVALID for what is not UTF-8 or too long. */
int container_record_save(const char *path, const struct container_spec *spec,
                          const char *image_digest, struct err *err);

/* Read the stored JSON as a new object. Fails like container_record_load(). */
int container_record_read(const struct runtime *rt, const char *id, struct json_t **ret_json,
                          struct err *err);

/* Read container @id's record. ERR_NOTFOUND without one, ERR_CORRUPT names the file. */
int container_record_load(const struct runtime *rt, const char *id,
                          struct container_record *ret_record, struct err *err);

/* Free what @record holds and zero it. */
void container_record_release(struct container_record *record);
#define cleanup_record __attribute__((cleanup(container_record_release)))

/* True for [a-z0-9-]{1,32}. */
bool container_record_id_ok(const char *id);

#endif
