/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shared_access - keeps a deployer (a token that may deploy stacks, but is not an admin) from
 * taking over a "guarded" service, which is a service with access to the host (host_access.h). A
 * deployer could do that through the service's volumes, its network namespace, its configs and
 * secrets, or the name of its image.
 *
 * When two services share one of these, the result depends on which was deployed first:
 *
 *     the admin's service first    the deployer is refused
 *     the deployer's first         the admin is warned, or refused if the deployer's service itself
 *                                  would gain access to the host
 *
 * The functions are named shared_access_*(), after the access to the host that such sharing passes
 * on. They do not check the caller's role, which is left to rights.h. They read the store; loop
 * thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_SHARED_ACCESS_H
#define WHERRY_NODE_SECURITY_AUTH_SHARED_ACCESS_H

#include "store/model.h"

struct deploy_request;
struct err;
struct store;

/* Check that @stack may use the volume @name. Returns ERR_DENIED if a guarded service mounts the
 * volume. A stack may still use its own volumes when another stack mounts them, as backup tools do.
 */
int shared_access_check_volume(struct store *store, const char *stack, const char *name,
                               struct err *err);

/* Check @spec, the new settings of @service in @stack. Returns ERR_DENIED if the service shares a
 * volume or its network namespace with a guarded service, or authenticates the visitors of a
 * guarded service (forward-auth). @err may be NULL. */
int shared_access_check_spec(struct store *store, const char *stack, const char *service,
                             const struct spec *spec, struct err *err);

/* Returns ERR_DENIED if @spec would replace a guarded service and has failure_action: rollback. A
 * rollback would start the admin's revision again, on the anonymous and per-replica volumes that
 * @spec has written to. */
int shared_access_check_rollback(struct store *store, const char *stack, const char *service,
                                 const struct spec *spec, struct err *err);

/* Returns ERR_DENIED if @stack handles logins to the web UI, which would close without it. */
int shared_access_check_removal(struct store *store, const char *stack, struct err *err);

/* Returns ERR_DENIED if an admin-only service uses the config or secret named @base. A service is
 * admin-only if it has access to the host, or if shared_access_check_spec() refuses it. */
int shared_access_check_content(struct store *store, enum content_kind kind, const char *base,
                                struct err *err);

/* Returns ERR_DENIED if an admin-only service uses any tag of the repository of the image @name. */
int shared_access_check_repository(struct store *store, const char *name, struct err *err);

/* Return the normalized image names of all admin-only services, as a NULL-terminated array. Free it
 * with image_strings_free(). */
char **shared_access_reserved_images(struct store *store);

/* Returns ERR_INVALID if @request gives an existing volume a type (in driver_opts) while a service
 * outside @request mounts that volume. That service would gain access to the host, and a deployer
 * may have deployed it. */
int shared_access_check_new_types(struct store *store, const struct deploy_request *request,
                                  struct err *err);

/* Append a warning to @warnings for each guarded service of @request that mounts a volume to which
 * a deployer's service may already write. */
void shared_access_warn(struct store *store, const struct deploy_request *request, char ***warnings,
                        size_t *warnings_n);

#endif
