/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_access - checks whether a service's spec gives it direct access to the host: through its
 * options (privilege.h), a bind mount, or a volume that stands for something on the host.
 *
 * Only an admin may deploy or enter such a service. shared_access.h covers indirect ways to reach
 * the host. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_HOST_ACCESS_H
#define WHERRY_NODE_SECURITY_AUTH_HOST_ACCESS_H

#include "store/model.h"

struct err;
struct store;

/* An admin sets this label to "true" on a volume or a service to let tokens with the deployer role
 * use it (docs/operate/security.md). */
#define SHARED_LABEL "wherry.shared"

/* Return true if @labels set SHARED_LABEL to "true". */
bool labels_say_shared(const struct pair *labels, size_t n);

/* Return true if only admins may use a volume with these driver @options and @labels. That applies
 * if the options set a "type", which can mount anything, and the volume is not labeled as shared.
 */
bool host_access_by_type(const struct pair *options, size_t options_n, const struct pair *labels,
                         size_t labels_n);

/* Return ERR_DENIED if @volume is a host directory, or if host_access_by_type() is true for it. */
int host_access_check_volume(const struct volume *volume, struct err *err);

/* Return ERR_DENIED if @spec gives access to the host. The message names the volume, or @service
 * and the Compose key, that gives the access. @err may be NULL. */
int host_access_check(struct store *store, const struct spec *spec, const char *service,
                      struct err *err);

#endif
