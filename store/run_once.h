/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_once - work that must not be repeated: jobs, migrations and `docker run --rm`.
 *
 * A migration is a hook of a deploy, or a service or job that another service of its stack waits
 * for, with service_completed_successfully. Wherry lets such work finish rather than stop it, never
 * starts a stopped run again as if nothing had happened, and leaves it out of rollbacks. Pure.
 */
#ifndef WHERRY_STORE_RUN_ONCE_H
#define WHERRY_STORE_RUN_ONCE_H

#include "store/model.h"

/* Return false if tasks of @spec are restarted whenever they exit, so that it is no migration. */
bool spec_may_complete(const struct spec *spec);

/* Return true if @dependent waits for the service with the short name @name to complete. */
bool spec_awaits_completion(const struct spec *dependent, const char *name);

/* Return true if an exit with 0 completes a task of @spec in spite of RESTART_ANY. Besides jobs,
 * that is so without a restart setting and ports, unless one of its runs @has_lasted for the
 * restart window. Files for Docker Compose do not say which services only set something up. */
bool spec_completes(const struct spec *spec, bool has_lasted);

/* Return true if @service is a migration. The @n @others may be of any stack. */
bool service_is_migration(const struct service *service, const struct service *others, size_t n);

#endif
