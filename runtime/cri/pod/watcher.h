/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watcher - the thread that keeps the table of pods (table.h) up to date.
 *
 * It notices exits at once, and killed shims and PID namespaces within seconds. A second thread
 * removes abandoned sandboxes at startup, so that a slow CNI plugin delays neither the server nor
 * the first thread.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_WATCHER_H
#define WHERRY_RUNTIME_CRI_POD_WATCHER_H

struct cri_pods;
struct err;
struct watcher;

/* Start both, once the table is loaded. */
int watcher_start(struct cri_pods *pods, struct watcher **ret_watcher, struct err *err);

/* Wait for both and free @watcher. NULL is fine. */
void watcher_stop(struct watcher *watcher);

#endif
