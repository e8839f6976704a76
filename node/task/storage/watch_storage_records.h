/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_storage_records - keep this node's records of storage (runtime/volume/data_loss_guard.h) up
 * to date.
 *
 * A power cut may follow the first write to a volume at once, so empty storage is watched with
 * inotify instead of being polled. The directory of the records is watched too: any new record is
 * watched and copied to the cluster's state, without its writer having to ask. Storage from before
 * there were records is adopted when the daemon starts. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_STORAGE_RECORDS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_STORAGE_RECORDS_H

struct daemon;

/* Add the records to the watcher (data_watch.h). @d must have the state. */
void watch_records_start(struct daemon *d);

#endif
