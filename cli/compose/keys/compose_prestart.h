/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_prestart - read the Compose keys for init containers (pre_start), scratch
 * directories (like a Kubernetes emptyDir) and the owner of a volume.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PRESTART_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PRESTART_H

#include "cli/compose/compose_reader.h"

/* The owner and mode that a mount's x-wherry key gives its volume. The caller frees @uid and @gid,
 * which are decimal numbers, or NULL if not given. */
struct compose_owner {
    const struct yaml *at; /* the x-wherry mapping, or NULL if the mount has none */
    char *uid;
    char *gid;
    int64_t mode;
};

/* Read @value, the x-wherry mapping of a mount, into the zeroed @ret. Mistakes are reported to
 * @r. */
void compose_prestart_read_owner(struct reader *r, const struct yaml *value,
                                 struct compose_owner *ret);

/* Read @value, a service's x-wherry.scratch, and add the listed directories to the service's spec.
 * @object is the struct compose_draft of the service that is being read. Mistakes are reported to
 * @r. */
void compose_prestart_read_scratch(struct reader *r, const struct yaml *value, void *object);

/* Read the init containers under the pre_start key of the service @draft (compose_pre_start.c).
 * This appends to the service's mounts, configs and secrets, so call it after these lists and the
 * service's environment are complete. */
void compose_prestart_settle(struct reader *r, struct compose_draft *draft);

#endif
