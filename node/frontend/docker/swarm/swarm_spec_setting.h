/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_spec_setting - describes one setting ("part") of Docker's ServiceSpec: its JSON path, and
 * how it is converted to and from struct spec. Only the files that implement swarm_spec.h use this.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_SETTING_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_SETTING_H

#include "node/frontend/docker/swarm/swarm_spec.h"

/* A ServiceSpec that is being read into @spec, which began as a copy of @stored. */
struct swarm_reading {
    const struct swarm_scope *scope;
    const struct spec *stored; /* empty for a new service */
    struct spec *spec;
    struct deploy_request *deploy;
    json_t *warnings;
    struct err *err;
};

enum part_kind {
    PART_OWN, /* has no field in struct spec; the callbacks @show and @take convert it */
    PART_TEXT,
    PART_FLAG,
    PART_NUMBER,
    PART_NANO,  /* durations and CPUs: billionths in Docker, thousandths in the spec */
    PART_RATIO, /* a number from 0 to 1 in Docker, thousandths in the spec */
    PART_CHOICE,
    PART_STRINGS,
    PART_PAIRS,
};

struct swarm_part {
    const char *path; /* the JSON path in the ServiceSpec; NULL ends a table */
    enum part_kind kind;
    size_t offset;            /* the offset of the part's field in struct spec */
    size_t count_offset;      /* for a list, the offset of its length field */
    const char *const *words; /* for PART_CHOICE, the allowed strings */
    int64_t usual;            /* the default that clients are shown if the field is 0 */
    int64_t zero;             /* the value that is stored if a client sends 0 */
    int since;                /* the API version that added the part */
    bool with_zero;           /* show the number even if it is 0 */
    bool unordered;           /* clients reorder this list, so compare it ignoring order */
    bool always;              /* read it even if it looks unchanged, as empty values matter */
    /* The client's JSON may be kept in spec.swarm. Set this only if reading the part checks the
     * types of all its values. */
    bool noted;
    bool ignored;   /* has no effect, and gets a warning */
    bool templated; /* a list in which Swarm fills in templates */
    /* If set, this replaces the default conversion to JSON for @kind. Returns a new value, or NULL.
     */
    json_t *(*show)(const struct swarm_scope *scope, const struct spec *spec);
    /* If set, this is called after the default conversion for @kind has filled the field. @value is
     * NULL when the part is absent. */
    void (*take)(struct swarm_reading *r, json_t *value);
};

#define PART(of, field)      .kind = PART_##of, .offset = offsetof(struct spec, field)
#define PART_LIST(of, field) PART(of, field), .count_offset = offsetof(struct spec, field##_n)

/* Turn a row of cluster/api/swarm_fields.h into the initializer of a struct swarm_part. */
#define SWARM_PART(path, compose, ...) {path, __VA_ARGS__},

/* Free the records of @type in @list, and replace @list by an empty list with space for @room. */
#define PART_RENEW(type, list, room)                                                               \
    (record_free_list(&type##_type, list, list##_n), list##_n = 0,                                 \
     (list) = mem_alloc(room, sizeof(struct type)))

extern const struct swarm_part swarm_container_parts[];
extern const struct swarm_part swarm_network_parts[];
extern const struct swarm_part swarm_file_parts[];
extern const struct swarm_part swarm_cluster_parts[];

/* Add a warning for the client, about a setting that has no effect. */
#define swarm_warn(r, ...) json_array_append_new((r)->warnings, json_sprintf(__VA_ARGS__))

#endif
