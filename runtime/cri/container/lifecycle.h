/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lifecycle - the CRI's calls for containers (api.proto has their contracts).
 *
 * Each CRI container is one container of Wherry's runtime (runtime/container), and is started at
 * most once.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_LIFECYCLE_H
#define WHERRY_RUNTIME_CRI_CONTAINER_LIFECYCLE_H

#include "runtime/cri/common/cri_call.h"

struct container_entry;

/* CreateContainer: add a container to a sandbox, without starting it. */
int cri_create_container(struct cri_call *call, const CRI(CreateContainerRequest) *request,
                         CRI(CreateContainerResponse) *response, struct err *err);

/* StartContainer: run a container that was created and has not run yet. */
int cri_start_container(struct cri_call *call, const CRI(StartContainerRequest) *request,
                        CRI(StartContainerResponse) *response, struct err *err);

/* StopContainer: send a container its stop signal, and kill it after the grace period. */
int cri_stop_container(struct cri_call *call, const CRI(StopContainerRequest) *request,
                       CRI(StopContainerResponse) *response, struct err *err);

/* RemoveContainer: kill a container if it is running, and remove it. */
int cri_remove_container(struct cri_call *call, const CRI(RemoveContainerRequest) *request,
                         CRI(RemoveContainerResponse) *response, struct err *err);

/* UpdateContainerResources: change a container's resource limits. */
int cri_update_container_resources(struct cri_call *call,
                                   const CRI(UpdateContainerResourcesRequest) *request,
                                   CRI(UpdateContainerResourcesResponse) *response,
                                   struct err *err);

/* ReopenContainerLog: continue in a new log file, after the kubelet has moved the old one. */
int cri_reopen_container_log(struct cri_call *call, const CRI(ReopenContainerLogRequest) *request,
                             CRI(ReopenContainerLogResponse) *response, struct err *err);

/* ContainerStatus: return a container's state and exit code. Returns ERR_NOTFOUND if the container
 * does not exist. */
int cri_report_container(struct cri_call *call, const CRI(ContainerStatusRequest) *request,
                         CRI(ContainerStatusResponse) *response, struct err *err);

/* ListContainers: list the containers that match the request's filter. */
int cri_list_containers(struct cri_call *call, const CRI(ListContainersRequest) *request,
                        CRI(ListContainersResponse) *response, struct err *err);

/* Kill the container @entry if it is running, and set its state to EXITED. This is used when its
 * sandbox is stopped or removed. The caller holds the sandbox's lock. Safe to repeat. */
int lifecycle_end(struct container_entry *entry, struct err *err);
/* Remove the container @entry because its sandbox is being removed. The caller holds the sandbox's
 * lock. Safe to repeat. */
int lifecycle_remove(struct container_entry *entry, struct err *err);

#endif
