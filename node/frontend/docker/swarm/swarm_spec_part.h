/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_spec_part - one part of a ServiceSpec: where it stands, how it is shown and how it is read.
 * Only for the files behind swarm_spec.h.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_PART_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_SWARM_SPEC_PART_H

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
    PART_OWN, /* has no field: @show and @take do everything */
    PART_TEXT,
    PART_FLAG,
    PART_NUMBER,
    PART_NANO,  /* durations and CPUs: billionths in Docker, thousandths in the spec */
    PART_RATIO, /* thousandths here */
    PART_CHOICE,
    PART_STRINGS,
    PART_PAIRS,
};

struct swarm_part {
    const char *path; /* NULL ends a table */
    enum part_kind kind;
    size_t offset;            /* of its field in struct spec */
    size_t count_offset;      /* of a list's length */
    const char *const *words; /* of a choice */
    int64_t usual;            /* what 0 in the field stands for */
    int64_t zero;             /* what the field has for Docker's 0 */
    int since;                /* the API version that added it */
    bool with_zero;           /* a number that Docker shows when it is 0 too */
    bool unordered;           /* a list that clients sort */
    bool always;              /* empty objects and zeros count in it, so it is always read */
    bool noted;               /* may be kept in spec.swarm: reading checks all of its types */
    bool ignored;             /* has no effect, and gets a warning */
    bool templated;           /* a list in which Swarm fills in templates */
    /* Instead of what @kind shows. A new value, or NULL. */
    json_t *(*show)(const struct swarm_scope *scope, const struct spec *spec);
    /* After @kind has filled the field. @value is NULL when the part is absent. */
    void (*take)(struct swarm_reading *r, json_t *value);
};

#define PART(of, field)      .kind = PART_##of, .offset = offsetof(struct spec, field)
#define PART_LIST(of, field) PART(of, field), .count_offset = offsetof(struct spec, field##_n)

/* A row of cluster/api/swarm_fields.h as a part. */
#define SWARM_PART(path, compose, ...) {path, __VA_ARGS__},

/* Make @list of records of @type empty, with room for @room of them. */
#define PART_RENEW(type, list, room)                                                               \
    (record_free_list(&type##_type, list, list##_n), list##_n = 0,                                 \
     (list) = mem_alloc(room, sizeof(struct type)))

extern const struct swarm_part swarm_container_parts[];
extern const struct swarm_part swarm_network_parts[];
extern const struct swarm_part swarm_file_parts[];
extern const struct swarm_part swarm_cluster_parts[];

/* Tell the client of something that has no effect. */
#define swarm_warn(r, ...) json_array_append_new((r)->warnings, json_sprintf(__VA_ARGS__))

#endif
