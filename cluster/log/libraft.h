/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft - the library, whichever version the distribution has.
 *
 * Debian 12 has 0.15. Debian 13 and Ubuntu 24.04 have 0.22, whose core was written anew under the
 * old calls. Our code speaks of both by the names of 0.22, and asks here for what differs: all
 * functions are for the shim, on the loop's thread, outside of libraft.
 *
 * What is on disk and between members does not depend on the version.
 */
#ifndef WHERRY_CLUSTER_LOG_LIBRAFT_H
#define WHERRY_CLUSTER_LOG_LIBRAFT_H

#include <raft.h>

#include <stdbool.h>
#include <stddef.h>

struct log_mirror;

#ifdef RAFT_VERSION_NUMBER /* since 0.17 */

#if RAFT_VERSION_NUMBER < 2200
#error "libraft 0.17 to 0.21 is not supported: install 0.15, 0.16 or 0.22"
#endif

/* It takes every message for sent, whatever becomes of it, and may not be told of a failure: it
 * would free twice what it handed over. */
#define LIBRAFT_IGNORES_FAILURES true
/* A write that it still waits for when it is closed ends so. */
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

/* Before raft_uv_init(). */
struct raft_uv_transport;
void libraft_prepare_transport(struct raft_uv_transport *transport);

/* Before raft_init() of an @io of raft_uv. */
void libraft_prepare_disk(struct raft_io *io);

/* After raft_init(): our own limits in place of the library's. */
void libraft_configure(struct raft *raft);

/* Call back for requests that are done. 0.15 does so itself; 0.22 leaves it to its own disk, once a
 * turn of the loop, when what apply returned is gone. */
void libraft_complete(struct raft *raft);

/* What it holds of memberships after it ran, put right by @mirror: 0.22 notes a change under the
 * index of the first entry that came with it, and then never takes it for committed. */
void libraft_settle_changes(struct raft *raft, const struct log_mirror *mirror);

/* The configuration in use is that of entry @index, and committed as far as anybody knows. */
void libraft_set_change_index(struct raft *raft, raft_index index);

/* A change of membership was refused: it may have kept the request. */
void libraft_forget_change(struct raft *raft, const struct raft_change *req);

/* As the leader, forget how far the log of server @id matches ours. Returns false with 0.22, which
 * keeps that private. */
bool libraft_forget_match(struct raft *raft, raft_id id);

/* The field pre_vote of a vote, as it travels: 0 not said, 1 yes, 2 no. */
unsigned libraft_pre_vote(const struct raft_request_vote_result *result);
void libraft_set_pre_vote(struct raft_request_vote_result *result, unsigned value);

#endif
