/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox - the CRI's calls for pod sandboxes (api.proto has their contracts).
 *
 * A "sandbox" is what the containers of one Kubernetes pod share: its namespaces, network and
 * parent cgroup. Its "record" is the file that describes it (sandbox_record.h). CNI ADD and DEL run
 * the plugins that connect it to the network and disconnect it (cni/cni.h). Some sandboxes have a
 * "guest" (sandbox_guest.h).
 *
 * The calls take these steps, in order:
 *
 *     Run:     write the sandbox's record to disk, create the namespaces, run CNI ADD, start the
 *              guest or set the sysctls, mark the sandbox as ready, save the record as complete
 *     Stop:    remove the ready mark, kill the guest and the containers, run CNI DEL, remove the
 *              namespaces, save the record without its network
 *     Remove:  do the steps of Stop, then remove the containers, the cgroup and the record
 *
 * Each step of Stop and Remove is safe to repeat, so a call that a crash interrupted is simply made
 * again. If a record is not complete, RunPodSandbox never reported success for it. Such an
 * "abandoned" sandbox is removed the next time wherry-cri starts.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_SANDBOX_H
#define WHERRY_RUNTIME_CRI_POD_SANDBOX_H

#include "runtime/cri/common/cri_call.h"

struct sandbox_entry;

/* RunPodSandbox: create the namespaces and the network. ERR_EXISTS if the name is taken. */
int cri_run_pod_sandbox(struct cri_call *call, const CRI(RunPodSandboxRequest) *request,
                        CRI(RunPodSandboxResponse) *response, struct err *err);

/* StopPodSandbox: kill a sandbox's containers, and release its network. */
int cri_stop_pod_sandbox(struct cri_call *call, const CRI(StopPodSandboxRequest) *request,
                         CRI(StopPodSandboxResponse) *response, struct err *err);

/* RemovePodSandbox: stop a sandbox, and remove it with its containers. */
int cri_remove_pod_sandbox(struct cri_call *call, const CRI(RemovePodSandboxRequest) *request,
                           CRI(RemovePodSandboxResponse) *response, struct err *err);

/* PodSandboxStatus: return a sandbox's state and addresses. Returns ERR_NOTFOUND if the sandbox
 * does not exist. */
int cri_pod_sandbox_status(struct cri_call *call, const CRI(PodSandboxStatusRequest) *request,
                           CRI(PodSandboxStatusResponse) *response, struct err *err);

/* ListPodSandbox: list the sandboxes that match the request's filter. */
int cri_list_pod_sandbox(struct cri_call *call, const CRI(ListPodSandboxRequest) *request,
                         CRI(ListPodSandboxResponse) *response, struct err *err);

/* Remove an abandoned sandbox, whose lock the caller holds. If the removal fails, the sandbox is
 * listed as not ready, so that the kubelet removes it later. */
void sandbox_clean_up(struct sandbox_entry *entry);

/* Fill in a new @entry whose record is corrupt with default values, which are good enough for
 * sandbox_clean_up() to remove the sandbox. */
void sandbox_guess(struct sandbox_entry *entry);

#endif
