/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox - the CRI's calls for pod sandboxes (api.proto has their contracts).
 *
 *     Run:     record → namespaces → CNI ADD → sysctls, ready mark → record, complete
 *     Stop:    ready mark → containers killed → CNI DEL → namespaces → record, without network
 *     Remove:  Stop → containers → cgroup → record
 *
 * Each step of Stop and Remove can be repeated, so a call that a crash cut short is just made
 * again. A record that is not complete was never acknowledged, and is removed at the next start.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_H

#include "runtime/cri/common/call.h"

struct sandbox_entry;

/* RunPodSandbox: create the namespaces and the network. ERR_EXISTS if the name is taken. */
int cri_run_pod_sandbox(struct cri_call *call, const CRI(RunPodSandboxRequest) *request,
                        CRI(RunPodSandboxResponse) *response, struct err *err);

/* StopPodSandbox: end its containers by force, and release its network. */
int cri_stop_pod_sandbox(struct cri_call *call, const CRI(StopPodSandboxRequest) *request,
                         CRI(StopPodSandboxResponse) *response, struct err *err);

/* RemovePodSandbox: stop it, and remove it with its containers. */
int cri_remove_pod_sandbox(struct cri_call *call, const CRI(RemovePodSandboxRequest) *request,
                           CRI(RemovePodSandboxResponse) *response, struct err *err);

/* PodSandboxStatus: its state and addresses. ERR_NOTFOUND if it does not exist. */
int cri_pod_sandbox_status(struct cri_call *call, const CRI(PodSandboxStatusRequest) *request,
                           CRI(PodSandboxStatusResponse) *response, struct err *err);

/* ListPodSandbox: those that match the filter. */
int cri_list_pod_sandbox(struct cri_call *call, const CRI(ListPodSandboxRequest) *request,
                         CRI(ListPodSandboxResponse) *response, struct err *err);

/* Remove an abandoned sandbox, whose lock the caller holds. If that fails it is listed as not
 * ready, so that the kubelet removes it later. */
void sandbox_clean_up(struct sandbox_entry *entry);

/* Fill in a new @entry whose record is corrupt, well enough for sandbox_clean_up(). */
void sandbox_guess(struct sandbox_entry *entry);

#endif
