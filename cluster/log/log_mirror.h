/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_mirror - what raft's log has at which index: terms and configurations.
 *
 * libraft keeps its log to itself, and each version in another way. All that becomes of it passes
 * through the shim, which notes it here: loaded, appended to, cut off at the end, cut off at the
 * front behind a snapshot of our own, or replaced by one of the leader.
 *
 * An entry's term is kept once for all that follow each other with the same one. The caller owns
 * the struct, zeroed at first. The loop's thread.
 */
#ifndef WHERRY_CLUSTER_LOG_LOG_MIRROR_H
#define WHERRY_CLUSTER_LOG_LOG_MIRROR_H

#include "cluster/log/libraft.h"

#include <stdbool.h>
#include <stddef.h>

struct log_mirror {
    raft_index offset; /* the first entry is the one after it */
    raft_index last;   /* offset: no entry */
    raft_index snapshot_index;
    raft_term snapshot_term;
    struct log_span {
        raft_index first;
        raft_term term;
    } * spans; /* in order; each goes to the next */
    size_t spans_n;
    struct log_change {
        raft_index index;
        struct raft_configuration configuration;
    } * changes; /* the entries that have a configuration, in order */
    size_t changes_n;
    struct log_change snapshot_change; /* the one that held at the snapshot; index 0: none */
};

/* Free what it holds. */
void log_mirror_release(struct log_mirror *mirror);

/* The log begins at @start, behind a snapshot (copied) if there is one. */
void log_mirror_load(struct log_mirror *mirror, const struct raft_snapshot *snapshot,
                     raft_index start);

/* @entries come behind the last. One whose configuration is damaged counts as having none. */
void log_mirror_append(struct log_mirror *mirror, const struct raft_entry *entries, size_t n);

/* Entries from @index on are gone. */
void log_mirror_truncate(struct log_mirror *mirror, raft_index index);

/* A snapshot of our own is written: all but @trailing entries up to it are gone. */
void log_mirror_compact(struct log_mirror *mirror, const struct raft_snapshot *snapshot,
                        unsigned trailing);

/* The leader's snapshot takes the place of everything. */
void log_mirror_replace(struct log_mirror *mirror, const struct raft_snapshot *snapshot);

/* The term of @index, 0 when it is not known. */
raft_term log_mirror_term(const struct log_mirror *mirror, raft_index index);

/* The configuration that held at @index, from the log or the last snapshot. Borrowed until the log
 * changes; NULL: not known. */
const struct log_change *log_mirror_change(const struct log_mirror *mirror, raft_index index);

#endif
