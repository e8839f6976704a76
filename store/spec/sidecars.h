/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sidecars - find the sidecars of a service. A sidecar (spec.sidecar) is a service that belongs to
 * another service, its "partner", and shares the partner's network.
 *
 * A sidecar has a row, revisions and tasks of its own, but always the replica count of its partner.
 * It is stopped, started, rolled back and removed with the partner
 * (store/apply/service/apply_sidecars.h). The functions only read the store, so they may be called
 * while a change is applied.
 *
 * A task of the partner and the sidecars' tasks beside it are a "pod". A pod of an earlier revision
 * keeps the sidecars that it had, even one whose row is marked as removed, and gets no others.
 */
#ifndef WHERRY_STORE_SPEC_SIDECARS_H
#define WHERRY_STORE_SPEC_SIDECARS_H

#include <stddef.h>
#include <stdint.h>

struct revision;
struct service;
struct store;

enum {
    POD_LEVEL = 12, /* the feature level from which a sidecar comes and goes with whole pods */
};

struct sidecars {
    struct service *items;
    size_t n;
};

/* True when @service is a sidecar of @partner, and neither is being removed. Pure. */
bool sidecar_is_of(const struct service *service, const struct service *partner);

/* Return the sidecars of the service @partner. Free them with sidecars_release(). */
struct sidecars sidecars_of(struct store *store, const struct service *partner);

/* Free the list that sidecars_of() returned. */
void sidecars_release(struct sidecars *sidecars);

/* Return the revision that @sidecar had when @revision of @partner was replaced, or 0 if the
 * sidecar's revision has not changed since. */
int64_t sidecar_revision_with(struct store *store, const struct service *sidecar,
                              const struct service *partner, int64_t revision);

/* Return true if @sidecar was removed from @partner, which goes on without it. Pure. */
bool sidecar_has_left(const struct service *sidecar, const struct service *partner);

/* Return true if @service is a removed sidecar that stays beside the old tasks of its partner. */
bool sidecar_is_leaving(struct store *store, const struct service *service);

/* Return the revision of @sidecar that belongs beside a task of @revision of @partner, or 0 if such
 * a task has no @sidecar. The @n @rows include the earlier revisions of both. Pure. */
int64_t sidecar_revision_beside(const struct service *sidecar, const struct service *partner,
                                int64_t revision, const struct revision *rows, size_t n);

#endif
