/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_info - the handlers (common/cri_call.h) of the calls about the runtime as a whole.
 */
#ifndef WHERRY_RUNTIME_CRI_SERVICE_RUNTIME_INFO_H
#define WHERRY_RUNTIME_CRI_SERVICE_RUNTIME_INFO_H

#include "runtime/cri/common/cri_call.h"

/* Version: report the runtime's name and version. The kubelet shows "wherry://VERSION". */
int cri_version(struct cri_call *call, const CRI(VersionRequest) *request,
                CRI(VersionResponse) *response, struct err *err);

/* Status: report the conditions that make the node ready, and the runtime classes that work. */
int cri_status(struct cri_call *call, const CRI(StatusRequest) *request,
               CRI(StatusResponse) *response, struct err *err);

/* RuntimeConfig: report the cgroup driver, which is always cgroupfs. */
int cri_runtime_config(struct cri_call *call, const CRI(RuntimeConfigRequest) *request,
                       CRI(RuntimeConfigResponse) *response, struct err *err);

/* UpdateRuntimeConfig: only log the node's pod CIDR, because CNI assigns the addresses. */
int cri_update_runtime_config(struct cri_call *call, const CRI(UpdateRuntimeConfigRequest) *request,
                              CRI(UpdateRuntimeConfigResponse) *response, struct err *err);

#endif
