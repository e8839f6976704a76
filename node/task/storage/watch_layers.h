/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_layers - report the data in the writable layers of this node's tasks as task.written
 * (store/task/task_layer.h).
 *
 * A layer is read soon after its task has started, and then once a minute, or less often if it is
 * large. That is too old for three decisions, which therefore get a look of their own:
 *
 *     an optional move       waits for one, and the layer is read every second until it is over
 *     the daemon's stop      watch_layers_refresh()
 *     a plan or a drain      node/api/deploy/storage_survey.h
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_LAYERS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_LAYERS_H

struct agent_view;
struct daemon;

enum {
    LAYERS_REFRESH_MS = 3000,
};

/* Return true if the task of @a may have data in its layer now. */
bool watch_layers_includes(const struct agent_view *a);

/* Call this when the tasks of this node have changed. */
void watch_layers_wake(struct daemon *d);

/* Read all layers now, and call @done once the state has the result, or after LAYERS_REFRESH_MS.
 * It may be called before this function returns. */
void watch_layers_refresh(struct daemon *d, void (*done)(struct daemon *d));

#endif
