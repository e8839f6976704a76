/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_records - keep this node's records of storage (runtime/volume/storage_identity.h) up
 * to date. A record is a file which says that a volume or host path has held data, so that no
 * container starts on an empty one by mistake.
 *
 * A power cut may follow the first write to a volume at once, so empty storage is watched with
 * inotify instead of being polled. The directory of the records is watched too: any new record is
 * watched and copied to the cluster's state, without its writer having to ask. Storage that was
 * created by a release without records gets its record when the daemon starts. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_RECORDS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_RECORDS_H

struct daemon;

/* Start watching the records, as an item of the node's storage watcher (storage_watch.h). @d must
 * have a copy of the cluster's state. */
void watch_records_start(struct daemon *d);

#endif
