/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_mirror - our own record of the term and configuration at each index of the Raft
 * log.
 *
 * libraft keeps its log private, and each version stores it differently. But every change passes
 * through our wrapper (cluster/raft/shim.c), which records it here: a load, an append, a
 * truncation, a compaction after a local snapshot, or the installation of the leader's snapshot.
 * Consecutive entries with the same term share one span.
 *
 * The caller owns the struct and zeroes it first. Use it only on the loop's thread.
 */
#ifndef WHERRY_CLUSTER_LOG_LOG_MIRROR_H
#define WHERRY_CLUSTER_LOG_LOG_MIRROR_H

#include "cluster/log/libraft.h"

#include <stddef.h>

struct log_mirror {
    raft_index offset; /* the index just before the log's first entry */
    raft_index last;   /* the last entry's index; equals @offset if the log is empty */
    raft_index snapshot_index;
    raft_term snapshot_term;
    struct log_span {
        raft_index first;
        raft_term term;
    } * spans; /* in order; each ends where the next begins */
    size_t spans_n;
    struct log_change {
        raft_index index;
        struct raft_configuration configuration;
    } * changes; /* the entries that have a configuration, in order */
    size_t changes_n;
    struct log_change snapshot_change; /* the configuration at the snapshot; index 0: none */
};

/* Free the contents of @mirror. */
void log_mirror_release(struct log_mirror *mirror);

/* Forget all entries, and record that the log begins at index @start, after @snapshot, which may be
 * NULL. No pointer to @snapshot is kept. */
void log_mirror_load(struct log_mirror *mirror, const struct raft_snapshot *snapshot,
                     raft_index start);

/* Append @entries. An entry with a damaged configuration counts as having none. */
void log_mirror_append(struct log_mirror *mirror, const struct raft_entry *entries, size_t n);

/* Remove the entries from @index on. */
void log_mirror_truncate(struct log_mirror *mirror, raft_index index);

/* Record a local @snapshot, and drop the entries that it covers except the last @trailing. */
void log_mirror_compact(struct log_mirror *mirror, const struct raft_snapshot *snapshot,
                        unsigned trailing);

/* Forget all entries, and record that the log begins after the leader's @snapshot. */
void log_mirror_replace(struct log_mirror *mirror, const struct raft_snapshot *snapshot);

/* Return the term of entry @index, or 0 if it is not known. */
raft_term log_mirror_term(const struct log_mirror *mirror, raft_index index);

/* Return the configuration that was in effect at @index, from the log or the last snapshot, or NULL
 * if it is not known. The pointer is valid until the log changes. */
const struct log_change *log_mirror_change(const struct log_mirror *mirror, raft_index index);

#endif
