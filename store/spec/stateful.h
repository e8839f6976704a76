/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stateful - the settings of a service whose replicas are numbered and keep their data, like a
 * Kubernetes StatefulSet. Part of model.h.
 *
 * A slot is one replica's position in a service, counted from 1. Replica N is in slot N + 1 and has
 * the hostname NAME-N. Its per-replica volumes are slot volumes (slot_data.h) that
 * are identified by a name instead of a mount path, so that the replica's init containers and
 * sidecars can mount them at any path. scheduler/rollout/stateful_order.h has the rules for starts
 * and updates.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_STATEFUL_H
#define WHERRY_STORE_SPEC_STATEFUL_H

#include "base/record/record.h"

struct err;
struct spec;

enum {
    STATEFUL_FIRST_MAX = 1000000,
    STATEFUL_VOLUMES_MAX = 64,
    STATEFUL_VOLUME_NAME_MAX = 128, /* bytes */
    STATEFUL_BASE_MAX = 55,         /* bytes of NAME, so that NAME-N is one label in DNS */
};

enum stateful_start {
    START_ORDERED, /* a replica starts when all replicas with lower numbers are healthy */
    START_PARALLEL,
} WORDS(stateful_start);

struct stateful {
    bool on; /* the service is stateful; if false, the other fields are empty */
    enum stateful_start start;
    int64_t first; /* the number of the replica in slot 1 */
    /* The sorted names of the volumes that each replica has; see mount_spec.per_replica. */
    char **volumes;
    size_t volumes_n;
} RECORD(stateful);

/* Return the hostname of the replica in @slot of @service, which runs @spec, as a new string such
 * as "db-0". Returns NULL if the service is not stateful. */
char *stateful_hostname(const struct spec *spec, const char *service, int64_t slot);

/* True if each replica of @spec has the volume @name. */
bool stateful_has_volume(const struct spec *spec, const char *name);

/* Return true if a task of @spec waits for its slot's data indefinitely, instead of starting empty
 * on another node. */
bool stateful_waits_for_data(const struct spec *spec);

/* Validate spec->stateful and the per-replica mounts. The error message begins with @object, which
 * names the service. */
int stateful_validate(const struct spec *spec, const char *object, struct err *err);

#endif
