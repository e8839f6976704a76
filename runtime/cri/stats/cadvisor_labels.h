/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cadvisor_labels - tell the kubelet's cAdvisor which container a cgroup belongs to.
 *
 * Without that, /metrics/cadvisor has no labels for pod, container and image. cAdvisor does not use
 * the CRI: it knows only a few runtimes, at fixed sockets. This module answers the two HTTP
 * requests that it sends to CRI-O, "GET /info" and "GET /containers/ID", on a thread of its own.
 */
#ifndef WHERRY_RUNTIME_CRI_STATS_CADVISOR_LABELS_H
#define WHERRY_RUNTIME_CRI_STATS_CADVISOR_LABELS_H

struct cadvisor_labels;
struct cri;

/* Start serving on the socket of --cadvisor-socket. cri->pods must be open. Returns NULL if that
 * option is off, or with a warning in the log if the socket cannot be used. */
struct cadvisor_labels *cadvisor_labels_start(struct cri *cri);

/* Stop serving, remove the socket, and free @labels, which may be NULL. */
void cadvisor_labels_stop(struct cadvisor_labels *labels);

#endif
