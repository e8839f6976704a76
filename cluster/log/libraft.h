/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft - hide the differences between the libraft versions that distributions ship.
 *
 * Debian 12 has 0.15. Debian 13 and Ubuntu 24.04 have 0.22, which has a rewritten core behind the
 * old API. Our code uses the names of 0.22 for both, and calls these functions where they differ.
 * They are for our wrapper around libraft (cluster/raft). Call them on the loop's thread, and never
 * from inside libraft. The formats on disk and between nodes do not depend on the version.
 */
#ifndef WHERRY_CLUSTER_LOG_LIBRAFT_H
#define WHERRY_CLUSTER_LOG_LIBRAFT_H

#include <raft.h>

#include <stddef.h>

struct log_mirror;

#ifdef RAFT_VERSION_NUMBER /* since 0.17 */

#if RAFT_VERSION_NUMBER < 2200
#error "libraft 0.17 to 0.21 is not supported: install 0.15, 0.16 or 0.22"
#endif

/* 0.22 treats every message as sent. Our I/O functions must not return a failure to it, because it
 * would free their buffers twice. */
#define LIBRAFT_IGNORES_FAILURES true
/* The status for a write that is still pending when libraft is closed. */
#define LIBRAFT_WRITE_AT_CLOSE RAFT_CANCELED

#else

#define LIBRAFT_IGNORES_FAILURES false
#define LIBRAFT_WRITE_AT_CLOSE   0

enum {
    RAFT_APPEND_ENTRIES = RAFT_IO_APPEND_ENTRIES,
    RAFT_APPEND_ENTRIES_RESULT = RAFT_IO_APPEND_ENTRIES_RESULT,
    RAFT_REQUEST_VOTE = RAFT_IO_REQUEST_VOTE,
    RAFT_REQUEST_VOTE_RESULT = RAFT_IO_REQUEST_VOTE_RESULT,
    RAFT_INSTALL_SNAPSHOT = RAFT_IO_INSTALL_SNAPSHOT,
    RAFT_TIMEOUT_NOW = RAFT_IO_TIMEOUT_NOW,
};

#endif

/* Set the version field of @transport, which 0.22 requires. Call it before raft_uv_init(). */
struct raft_uv_transport;
void libraft_prepare_transport(struct raft_uv_transport *transport);

/* Correct the version field of @io, which raft_uv sets too low in 0.15. Call it before raft_init().
 */
void libraft_prepare_disk(struct raft_io *io);

/* Replace the library's limits with ours. Call it after raft_init(). */
void libraft_configure(struct raft *raft);

/* Run the callbacks of finished requests. 0.15 does that itself. 0.22 leaves it to its disk
 * backend, once per loop iteration, and by then the result of applying the entry is no longer
 * valid. */
void libraft_complete(struct raft *raft);

/* Correct libraft's record of membership changes from @mirror, after libraft has run. 0.22 records
 * a change under the index of the first entry in its batch, and then never sees it as committed. */
void libraft_settle_changes(struct raft *raft, const struct log_mirror *mirror);

/* Tell libraft that the current configuration comes from log entry @index, and counts as committed.
 * Does nothing with 0.22, where libraft_settle_changes() does this. */
void libraft_set_change_index(struct raft *raft, raft_index index);

/* Clear libraft's pointer to @req, which it may keep after it refuses a membership change. */
void libraft_forget_change(struct raft *raft, const struct raft_change *req);

/* As the leader, forget how far the log of server @id matches ours. Returns false with 0.22, which
 * gives no access to that state. */
bool libraft_forget_match(struct raft *raft, raft_id id);

/* Get or set the pre_vote field of a vote result, as it is encoded between nodes: 0 unknown, 1 yes,
 * 2 no. */
unsigned libraft_pre_vote(const struct raft_request_vote_result *result);
void libraft_set_pre_vote(struct raft_request_vote_result *result, unsigned value);

#endif
