/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status - the handlers (common/call.h) of the calls about the runtime as a whole.
 */
#ifndef WHERRY_RUNTIME_CRI_SERVICE_STATUS_H
#define WHERRY_RUNTIME_CRI_SERVICE_STATUS_H

#include "runtime/cri/common/call.h"

/* The kubelet shows it as "wherry://VERSION". */
int cri_version(struct cri_call *call, const CRI(VersionRequest) *request,
                CRI(VersionResponse) *response, struct err *err);

/* The conditions that make the node ready, and the runtime classes that work. */
int cri_status(struct cri_call *call, const CRI(StatusRequest) *request,
               CRI(StatusResponse) *response, struct err *err);

/* The cgroup driver, which is always cgroupfs. */
int cri_runtime_config(struct cri_call *call, const CRI(RuntimeConfigRequest) *request,
                       CRI(RuntimeConfigResponse) *response, struct err *err);

/* The node's pod CIDR is only logged: addresses are the CNI configuration's matter. */
int cri_update_runtime_config(struct cri_call *call, const CRI(UpdateRuntimeConfigRequest) *request,
                              CRI(UpdateRuntimeConfigResponse) *response, struct err *err);

#endif
