/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_access - whether a spec reaches the host by itself: by its options (privilege.h), by a bind
 * mount, or by a volume that stands for something on the host.
 *
 * Only an admin may deploy or enter such a service. takeover_risks.h covers what leads there
 * indirectly. Reads the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_HOST_ACCESS_H
#define WHERRY_NODE_SECURITY_AUTH_HOST_ACCESS_H

#include "store/model.h"

struct err;
struct store;

/* With "true", an admin opens a volume or a service to deployers (docs/operate/security.md). */
#define SHARED_LABEL "wherry.shared"

/* True if @labels have SHARED_LABEL. */
bool labels_say_shared(const struct pair *labels, size_t n);

/* True if a volume with these @options and @labels is for admins: its type can mount anything. */
bool host_access_by_type(const struct pair *options, size_t options_n, const struct pair *labels,
                         size_t labels_n);

/* ERR_DENIED if @volume is a host directory, or is for admins by its type. */
int host_access_check_volume(const struct volume *volume, struct err *err);

/* ERR_DENIED, naming @service and the key, if @spec reaches the host. @err may be NULL. */
int host_access_check(struct store *store, const struct spec *spec, const char *service,
                      struct err *err);

#endif
