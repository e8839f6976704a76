/* SPDX-License-Identifier: Apache-2.0 */
/*
 * claims - translate PersistentVolumeClaims, their PersistentVolumes, and the
 * volumeClaimTemplates of StatefulSets into Compose volumes.
 *
 * A volume's name depends only on its claim's name, so that a claim keeps its data when the
 * manifests change. If two claims would get the same volume name, the manifests are refused.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_CLAIMS_H
#define WHERRY_CLI_KUBE_WORKLOAD_CLAIMS_H

#include "cli/kube/workload/mounts.h"

/* Read all claims in the manifests. Call it before any pod is translated. */
void claims_read(struct workloads *all);

/* Warn of the claims and PersistentVolumes that no pod has mounted. */
void claims_report_unused(struct workloads *all);

/* Mount the claim that @source, a pod's persistentVolumeClaim, names. */
void claims_mount(struct kube_mount *m, const struct yaml *source);

/* Check the claim templates of the StatefulSet @w. */
void claims_read_templates(struct workload *w);

/* True if @w has a claim template @name. */
bool claims_has_template(const struct workload *w, const char *name);

/* Mount the volume of the claim template m->name. Each replica gets its own volume. */
void claims_mount_template(const struct kube_mount *m);

/* Return a valid key for the volumes: section of the Compose document, made of @name and @suffix.
 * The same arguments always give the same key. */
const char *claims_key(struct kube *k, const char *name, const char *suffix);

#endif
