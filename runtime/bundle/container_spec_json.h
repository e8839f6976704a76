/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_spec_json - a container_spec as JSON: as it is on disk, and as people and scripts see
 * it.
 *
 * One flat object: the fields of struct container_spec and those of its options, by their names.
 * Those that 0.8.0 had by another name or in another form keep that, so that each release reads
 * what the other wrote; the tables of container_spec_json.c have them. Fields that are empty are
 * left out, and what a later release added is passed over. Pure.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_JSON_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_JSON_H

struct container_spec;
struct err;
struct json_t;

/* A new object, or NULL with ERR_INVALID, which names a field that is not UTF-8. */
struct json_t *container_to_json(const struct container_spec *spec, struct err *err);

/* Fill @ret_spec, which the caller releases. ERR_INVALID names a field of another kind. What the
 * fields say is not checked. */
int container_from_json(const struct json_t *json, struct container_spec *ret_spec,
                        struct err *err);

#endif
