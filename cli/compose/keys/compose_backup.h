/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_backup - read x-wherry.backup of services and volumes.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_BACKUP_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_BACKUP_H

#include "cli/compose/compose_reader.h"

/* Read a service's x-wherry.backup, which is a schedule, a boolean or a mapping. @object is the
 * struct compose_draft of the service that is being read. */
void compose_backup_read_service(struct reader *r, const struct yaml *value, void *object);

/* Read a volume's x-wherry.backup, which is a schedule or a boolean. @object is the struct
 * compose_volume. */
void compose_backup_read_volume(struct reader *r, const struct yaml *value, void *object);

/* Read the file's x-wherry.backup-before-deploy into the project. @object is not used. */
void compose_backup_read_stack(struct reader *r, const struct yaml *value, void *object);

/* Report an error if the volume @def has x-wherry.backup although the key would have no effect, as
 * on an external volume. @node is the volume's mapping. */
void compose_backup_check_volume(struct reader *r, const struct yaml *node,
                                 const struct compose_volume *def);

#endif
