/* SPDX-License-Identifier: Apache-2.0 */
/*
 * binding - match the PersistentVolumes in the Kubernetes manifests (the input) to their
 * PersistentVolumeClaims.
 *
 * The result never depends on the order of the manifests. Input whose order would matter is
 * refused.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_BINDING_H
#define WHERRY_CLI_KUBE_WORKLOAD_BINDING_H

#include "cli/kube/workload/workload.h"

struct claim {
    const char *name;
    const char *namespace;
    const struct kube_object *object; /* NULL if the claim is not in the input */
    const struct kube_object *bound;  /* the PersistentVolume bound to the claim, or NULL */
    bool one_writer;                  /* the claim is not ReadWriteMany */
    bool used;                        /* a pod mounts the claim */
};

/* Set the field `bound` of each claim of @all to its PersistentVolume, or to NULL if none fits. An
 * ambiguous match is reported as an error. All claims must be defined in the input. */
void binding_settle(struct workloads *all);

/* Return the claim that @volume is bound to, or NULL. */
struct claim *binding_claim_of(const struct workloads *all, const struct kube_object *volume);

/* Return true if the annotations of @volume say that a Kubernetes provisioner created it. Such a
 * volume is never bound, because it adds no information to its claim. */
bool binding_is_provisioned(struct kube *k, const struct kube_object *volume);

/* True if the @spec of a claim or volume has the access @mode. */
bool binding_has_mode(struct kube *k, const struct yaml *spec, const char *mode);

#endif
