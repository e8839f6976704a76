/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_streams - the CRI's calls that reach into a running pod.
 *
 * ExecSync answers with a command's output (exec_sync.h). Exec, Attach and PortForward answer with
 * a URL of the streaming server (stream_server.h), to which the kubelet then connects its client:
 *
 *     upgrade.h -> client.h, mux.h -+- remote_command.h -> command.h -> the shim
 *                                        +- port_forward.h   -> a socket in the pod
 *
 * When wherry-cri exits, all sessions end, and so do the commands that they started.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_CRI_STREAMS_H
#define WHERRY_RUNTIME_CRI_STREAM_CRI_STREAMS_H

#include "runtime/cri/common/cri_call.h"

/* Start the streaming server, and set cri->streams. cri->pods must already be open. */
int cri_streams_open(struct cri *cri, struct err *err);

/* End all sessions. Returns false if a session is still blocked. In that case the caller must not
 * close any other part of @cri. */
bool cri_streams_close(struct cri *cri);

/* ExecSync: run a command, and return its output and exit code. ERR_TIMEOUT if it takes too long.
 */
int cri_exec_sync(struct cri_call *call, const CRI(ExecSyncRequest) *request,
                  CRI(ExecSyncResponse) *response, struct err *err);

/* Exec: return a single-use URL for a session that runs a command. */
int cri_exec(struct cri_call *call, const CRI(ExecRequest) *request, CRI(ExecResponse) *response,
             struct err *err);

/* Attach: return a single-use URL for a session with the container's first process. */
int cri_attach(struct cri_call *call, const CRI(AttachRequest) *request,
               CRI(AttachResponse) *response, struct err *err);

/* PortForward: return a single-use URL for a session that connects to ports in the pod. */
int cri_port_forward(struct cri_call *call, const CRI(PortForwardRequest) *request,
                     CRI(PortForwardResponse) *response, struct err *err);

#endif
