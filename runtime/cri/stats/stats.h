/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stats - the CRI's statistics of containers and pods. Handlers as in common/cri_call.h.
 *
 * The lists have what is running or ready. Counters are read from the cgroups at each call; what
 * takes longer or needs an earlier reading is in cri_history.h.
 */
#ifndef WHERRY_RUNTIME_CRI_STATS_STATS_H
#define WHERRY_RUNTIME_CRI_STATS_STATS_H

#include "runtime/cri/common/cri_call.h"

/*
 * ContainerStats and ListContainerStats: report the resource usage of one container, or of those
 * that match the filter. One that is not running has only its attributes and its writable layer.
 */
int cri_container_stats(struct cri_call *call, const CRI(ContainerStatsRequest) *request,
                        CRI(ContainerStatsResponse) *response, struct err *err);

int cri_list_container_stats(struct cri_call *call, const CRI(ListContainerStatsRequest) *request,
                             CRI(ListContainerStatsResponse) *response, struct err *err);

/*
 * PodSandboxStats and ListPodSandboxStats: the same for pods. The first fails with ERR_CONFLICT if
 * the sandbox is not ready. A pod in the host's network has no network usage.
 */
int cri_pod_sandbox_stats(struct cri_call *call, const CRI(PodSandboxStatsRequest) *request,
                          CRI(PodSandboxStatsResponse) *response, struct err *err);

int cri_list_pod_sandbox_stats(struct cri_call *call,
                               const CRI(ListPodSandboxStatsRequest) *request,
                               CRI(ListPodSandboxStatsResponse) *response, struct err *err);

#endif
