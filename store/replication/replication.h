/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication - the rules for which node may write to a volume that has two copies.
 *
 * DRBD, the kernel's replicated block device, moves the data. The volume's row in the cluster state
 * decides which copy is the primary, and whether the second copy is current. The invariant is that
 * a current copy has every acknowledged write, unless its node has crashed since, which that node
 * can tell. No rule depends on a clock:
 *
 *  1. A write is acknowledged when both copies have it. A primary that loses its peer freezes.
 *  2. The frozen primary continues only after ALONE is committed. In a network partition, ALONE
 *     races with the other node's PROMOTE. Raft orders the two, and the later one is refused.
 *  3. A node proposes PROMOTE only with a disk that has been up to date since it was last
 *     connected, and only after the node has disconnected and flushed its write cache.
 *  4. A node commits STALE before it attaches or connects its second copy. So every resync begins
 *     while the row says that the copy is behind.
 *  5. The second copy is current again after SYNCED and CAUGHT_UP. Each node reads the row's
 *     generation before it looks at DRBD, so a late message cannot undo a newer ALONE or STALE.
 *  6. A copy can be damaged without DRBD knowing it. So a node becomes the primary while
 *     disconnected, and connects only while it has the file system mounted. Until then no resync
 *     overwrites the other copy. If the mount fails, the volume waits, and a user may FORCE it back
 *     to the other copy.
 *  7. A disk can be rolled back to a snapshot, together with DRBD's metadata. So a node raises a
 *     counter (STAMP), first on the disk and then in the row. It does so before it attaches a copy,
 *     and periodically while the copy is written. A copy with a lower stamp than the row's is not
 *     used. A second copy is erased only when a mounted primary orders it (REBUILD).
 *  8. A rollback to a snapshot that has the latest stamp looks like a crash. So a node commits
 *     UNCLEAN before it attaches a copy that was not shut down cleanly. The second copy then cannot
 *     become current until the primary has compared every block (VERIFIED). An unclean primary
 *     first waits for the leader to promote the second copy, if that copy is still current. The
 *     writes since the last stamp are at risk only if that is not possible.
 *
 * node/storage/copies/copy_step.h implements the nodes' side, and
 * tests/sim/volumes_test.c checks each rule. Pure functions; any thread.
 *
 * Words such as ALONE and PROMOTE are the operations of enum copy_operation (replication_state.h).
 * A volume's home is the node of its primary copy. A conversion turns an ordinary volume into one
 * with two copies, or back. A handover makes the second copy the primary. The generation is a
 * counter in the row that changes to the copies raise.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_H
#define WHERRY_STORE_REPLICATION_REPLICATION_H

#include "store/model.h"

struct err;

/* A node has this label while it can hold copies. */
#define NODE_LABEL_DRBD "wherry.drbd"

enum {
    REPLICATION_LEVEL = 10,       /* the cluster feature level that two copies require */
    REPLICATION_STAMP_LEVEL = 11, /* the feature level for rules 7 and 8 */
    /* The feature level from which a conversion copies while tasks run. */
    REPLICATION_AHEAD_LEVEL = 11,
    REPLICATION_COPIES = 2,
    REPLICATION_VOLUMES_MAX = 256,
    REPLICATION_PORT_BASE = 17400, /* a volume's TCP port is this plus its DRBD minor number */
    REPLICATION_MIN_BYTES = 512 << 20,
    REPLICATION_ERROR_MAX = 240, /* bytes of an error message */
};

/* Apply @change to @volume at the state's time @now_ms. On failure @volume is unchanged. */
int replication_change(struct volume *volume, const struct change_copy *change, int64_t now_ms,
                       struct err *err);

/* Begin to convert the ordinary volume @volume to two copies, on the DRBD device with the number
 * @minor. */
void replication_begin(struct volume *volume, int64_t minor, int64_t now_ms);

/* Begin or cancel the conversion of @volume back to an ordinary volume, depending on
 * volume->copies. @level is the cluster's feature level. */
void replication_follow_copies(struct volume *volume, int level);

/* Set the phase of @r to @phase, raise its generation, and cancel any handover. */
void replication_set_phase(struct replication *r, enum replication_phase phase);

/* Block all copies of @volume until a user chooses one. Call this when the cluster state was
 * restored from a backup or recovered from one node, because it may have missed a failover. */
void replication_distrust(struct volume *volume);

/* Update @volume because the node of its primary copy is being removed. If the volume cannot
 * continue with its second copy, it becomes an ordinary volume. If it was still being created, the
 * creation starts over. */
void replication_lose_home(struct volume *volume, int64_t now_ms);

/* Return true if @volume has two copies, or is being converted to or from two copies. */
bool volume_is_replicated(const struct volume *volume);

/* Return true while the data of @volume is in an ordinary directory on its home. */
bool replication_uses_directory(const struct volume *volume);

/* Return the number of copies that @volume is being converted to. Returns 0 if it is not being
 * converted, if the conversion has failed, or if the only step left is to delete a copy. */
int replication_converts_to(const struct volume *volume);

/* Return true while the tasks are stopped so that a conversion can copy the last changes. */
bool replication_is_in_last_pass(const struct replication *r);

/* Return true while the volume's data is in the DRBD copies. */
bool replication_has_data(const struct replication *r);

/* Return true while a primary that was not shut down cleanly waits for the leader to decide on a
 * handover (rule 8). */
bool replication_doubts_primary(const struct replication *r);

/* Return true while the second copy is being compared with the primary, and becomes current once
 * the comparison ends. */
bool replication_is_comparing(const struct replication *r);

/* Return NULL if tasks may use @volume now. Otherwise return what they wait for, as words that
 * follow "volume NAME to", such as "be converted". */
const char *replication_holds_tasks(const struct volume *volume);

/* True when @node can hold copies. */
bool node_can_replicate(const struct node *node);

#endif
