/* SPDX-License-Identifier: Apache-2.0 */
/*
 * takeover_risks - what a deployer could use to take over a service that reaches the host
 * (host_access.h): its volumes, its network namespace, its configs and secrets, and the name of its
 * image.
 *
 * Which came first matters:
 *
 *     the admin's service first    the deployer is refused
 *     the deployer's first         the admin is warned, or refused if the deployer's service itself
 *                                  would gain access to the host
 *
 * The functions do not look at the caller; rights.h does. They read the store; loop thread.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_TAKEOVER_RISKS_H
#define WHERRY_NODE_SECURITY_AUTH_TAKEOVER_RISKS_H

#include "store/model.h"

struct deploy_request;
struct err;
struct store;

/* ERR_DENIED if a service that reaches the host mounts the volume @name, which @stack wants to use.
 * A stack keeps the use of its own volumes when another stack mounts them, as backup tools do. */
int shared_access_check_volume(struct store *store, const char *stack, const char *name,
                               struct err *err);

/* ERR_DENIED if @spec, as @service of @stack, shares a volume or its network namespace with a
 * service that reaches the host, or is its forward-auth service. @err may be NULL. */
int shared_access_check_spec(struct store *store, const char *stack, const char *service,
                             const struct spec *spec, struct err *err);

/* ERR_DENIED if @spec would replace such a service and roll back by itself. The admin's revision
 * would then come back to the slot volumes that @spec has written to. */
int shared_access_check_rollback(struct store *store, const char *stack, const char *service,
                                 const struct spec *spec, struct err *err);

/* ERR_DENIED if a service that only admins may enter uses the config or secret @base. */
int shared_access_check_content(struct store *store, enum content_kind kind, const char *base,
                                struct err *err);

/* ERR_DENIED if such a service uses any tag of the repository that the image @name is in. */
int shared_access_check_repository(struct store *store, const char *name, struct err *err);

/* The normalized image names of such services, NULL-terminated. Free with image_strings_free(). */
char **shared_access_reserved_images(struct store *store);

/* ERR_INVALID if @request gives a volume a type while a service that it does not name mounts the
 * volume: that service would reach the host, and a deployer may have deployed it. */
int shared_access_check_new_types(struct store *store, const struct deploy_request *request,
                                  struct err *err);

/* Append to the list @warnings: services of @request that reach the host and mount a volume that a
 * deployer's service may already write to. */
void shared_access_warn(struct store *store, const struct deploy_request *request, char ***warnings,
                        size_t *warnings_n);

#endif
