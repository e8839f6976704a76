/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status - keep a container's CRI status (pod/table.h) in sync with the runtime core.
 *
 * The "core" is Wherry's own container runtime (runtime/container). The status only moves forward:
 * CREATED → RUNNING → EXITED. The core stores the exits that a container's supervisor (its shim)
 * saw. This module stores any other exit, such as a failed start, in the container's record.
 *
 * Blocking. The caller holds the lock container_entry.syncing.
 */
#ifndef WHERRY_RUNTIME_CRI_CONTAINER_STATUS_H
#define WHERRY_RUNTIME_CRI_CONTAINER_STATUS_H

#include <stdint.h>

struct container_entry;
struct container_state;
struct cri_container_status;

/* Update the status of @entry from the core's state. Returns false if a start from before a crash
 * is still under way. The entry is then marked as stale, so that it is checked again soon. */
bool status_sync(struct container_entry *entry);

/* Call status_sync() for an @entry that was just loaded from disk. If its sandbox is not ready,
 * also call status_abandon(). */
void status_recover(struct container_entry *entry);

/* If the container is still CREATED, mark it as EXITED because its start failed with @message. */
void status_fail_start(struct container_entry *entry, const char *message);
/* If the container is still CREATED, mark it as EXITED because its sandbox is no longer ready. */
void status_abandon(struct container_entry *entry);

/* Advance @status to match the core's @state. @now_ms is the wall-clock time. Pure. */
void status_advance(struct cri_container_status *status, const struct container_state *state,
                    int64_t now_ms);

#endif
