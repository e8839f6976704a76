/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watcher - the thread that keeps the table of pods (table.h) up to date.
 *
 * The thread notices container exits at once. Within seconds, it also notices if a container's
 * supervisor (its shim), or process 1 or the guest of a pod was killed. At startup, a second thread
 * removes the sandboxes whose creation never finished, so that a slow CNI plugin delays neither the
 * server nor the first thread.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_WATCHER_H
#define WHERRY_RUNTIME_CRI_POD_WATCHER_H

struct cri_pods;
struct err;
struct watcher;

/* Start both threads. Call this once the table is loaded. */
int watcher_start(struct cri_pods *pods, struct watcher **ret_watcher, struct err *err);

/* Stop both threads, wait for them to exit, and free @watcher. NULL is fine. */
void watcher_stop(struct watcher *watcher);

#endif
