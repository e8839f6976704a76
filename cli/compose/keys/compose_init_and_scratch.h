/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_init_and_scratch - the keys for init containers, scratch directories and the owner of a
 * volume.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_INIT_AND_SCRATCH_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_INIT_AND_SCRATCH_H

#include "cli/compose/compose_reader.h"

/* The owner and mode that a mount's x-wherry key gives its volume. The caller frees @uid and @gid,
 * which are decimal numbers, or NULL if not given. */
struct compose_owner {
    const struct yaml *at; /* NULL: it has none */
    char *uid;
    char *gid;
    int64_t mode;
};

/* Read @value, the x-wherry mapping of a mount, into the zeroed @ret. Mistakes are reported to
 * @r. */
void compose_read_owner(struct reader *r, const struct yaml *value, struct compose_owner *ret);

/* Add the directories that @value, a service's x-wherry.scratch, lists to the service's spec.
 * @object is its struct compose_draft. Mistakes are reported to @r. */
void compose_read_scratch(struct reader *r, const struct yaml *value, void *object);

/* Read pre_start (compose_pre_start.c). It appends to the service's mounts, configs and secrets, so
 * call it once those and its environment are complete. */
void compose_settle_pre_start(struct reader *r, struct compose_draft *draft);

#endif
