/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_claims - PersistentVolumeClaims, the PersistentVolumes that they bind, and claim
 * templates.
 *
 * A volume's name depends on nothing but its claim's name, so that no later change of the input
 * gives a claim other data. Where two claims would get one name, the input is refused.
 */
#ifndef WHERRY_CLI_KUBE_WORKLOAD_VOLUME_CLAIMS_H
#define WHERRY_CLI_KUBE_WORKLOAD_VOLUME_CLAIMS_H

#include "cli/kube/workload/mounts.h"

/* Read the claims of the input, before any pod. */
void claims_read(struct workloads *all);

/* Warn of the claims and PersistentVolumes that no pod has mounted. */
void claims_report_unused(struct workloads *all);

/* Mount the claim that @source, a pod's persistentVolumeClaim, names. */
void claims_mount(struct kube_mount *m, const struct yaml *source);

/* Check the claim templates of the StatefulSet @w. */
void claims_read_templates(struct workload *w);

/* True if @w has a claim template @name. */
bool claims_has_template(const struct workload *w, const char *name);

/* Mount the replica's own volume for the template with the mount's name. */
void claims_mount_template(const struct kube_mount *m);

/* A valid key under volumes: for @name, followed by @suffix. It depends on nothing else. */
const char *claims_key(struct kube *k, const char *name, const char *suffix);

#endif
