/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_json - convert a container_spec to and from JSON, for storage and for display.
 *
 * The JSON is one flat object that has the fields of struct container_spec and of its options,
 * under their C names. Fields that had a different name or form in release 0.8.0 keep that name or
 * form, so that releases can read each other's files; container_json.c lists them. Empty
 * fields are omitted, and fields from later releases are ignored. Pure.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_JSON_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_JSON_H

struct container_spec;
struct err;
struct json_t;

/* Return @spec as a new JSON object. If a field is not valid UTF-8, returns NULL with ERR_INVALID
 * and a message that names the field. */
struct json_t *container_json_write(const struct container_spec *spec, struct err *err);

/* Fill @ret_spec from @json. The caller releases @ret_spec. If a field has the wrong type, returns
 * ERR_INVALID with a message that names the field. The values are not validated. */
int container_json_read(const struct json_t *json, struct container_spec *ret_spec,
                        struct err *err);

#endif
