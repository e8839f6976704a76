/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_spec_json - convert a container_spec to and from JSON, for storage and for display.
 *
 * It is one flat object with the fields of struct container_spec and of its options, under their
 * own names. Fields that had a different name or form in 0.8.0 keep it, so that releases can read
 * each other's files; container_spec_json.c lists them. Empty fields are omitted, and fields from
 * later releases are ignored. Pure.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_JSON_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_JSON_H

struct container_spec;
struct err;
struct json_t;

/* A new object, or NULL with ERR_INVALID, which names a field that is not UTF-8. */
struct json_t *container_to_json(const struct container_spec *spec, struct err *err);

/* Fill @ret_spec, which the caller releases. ERR_INVALID names a field of the wrong type. The
 * values are not validated. */
int container_from_json(const struct json_t *json, struct container_spec *ret_spec,
                        struct err *err);

#endif
