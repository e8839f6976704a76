/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication - the rules for which node may write to a volume that has two copies.
 *
 * DRBD moves the data. The row decides which copy is the primary, and whether the second is
 * current. The invariant: a current copy has every acknowledged write, unless its node has crashed
 * since, which that node knows. No clock is involved:
 *
 *  1. A write is acknowledged when both copies have it. A primary that loses its peer freezes.
 *  2. It goes on only after ALONE is committed. In a partition that races with the other node's
 *     PROMOTE; Raft orders the two, and the second is refused.
 *  3. A node proposes PROMOTE only with a disk that has been up to date since it was last
 *     connected, and only after it has disconnected and flushed its write cache.
 *  4. A node commits STALE before it attaches or connects its second copy. So every resync begins
 *     while the copy is behind.
 *  5. It is current again after SYNCED and CAUGHT_UP. Each node reads the generation before it
 *     looks at DRBD, so a late message cannot undo a newer ALONE or STALE.
 *  6. A copy can be damaged without DRBD's knowing. So a node becomes the primary disconnected, and
 *     connects only while it has the file system mounted. Until then no resync overwrites the other
 *     copy. If the mount fails, the volume waits, and a user may FORCE it back to that copy.
 *  7. A disk can go back to a snapshot, with DRBD's records. So a node raises a STAMP, on the disk
 *     and then in the row, before it attaches a copy and now and then while that is written. A copy
 *     with a lower stamp than the row's is not used. A second one is erased only at the word of a
 *     primary that is mounted (REBUILD).
 *  8. A snapshot that has the last stamp looks like a crash. So a node commits UNCLEAN before it
 *     attaches a copy that no shutdown has sealed. The second copy then cannot become current until
 *     the primary has compared every block (VERIFIED). An unclean primary first leaves it to the
 *     leader to hand over to a second copy that is still current. Only if that cannot be done are
 *     the writes since the last stamp at risk.
 *
 * node/storage/copies/copy_steps.h is the nodes' side, and tests/sim/volumes_test.c checks each
 * step. Pure functions; any thread.
 *
 * Words such as ALONE and PROMOTE are the operations of enum copy_operation (replication_state.h).
 * A volume's home is the node of its primary copy.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_H
#define WHERRY_STORE_REPLICATION_REPLICATION_H

#include "store/model.h"

struct err;

/* A node has this label while it can hold copies. */
#define NODE_LABEL_DRBD "wherry.drbd"

enum {
    REPLICATION_LEVEL = 10,
    REPLICATION_STAMP_LEVEL = 11, /* of steps 7 and 8 */
    REPLICATION_AHEAD_LEVEL = 11, /* from which a conversion copies while tasks run */
    REPLICATION_COPIES = 2,
    REPLICATION_VOLUMES_MAX = 256,
    REPLICATION_PORT_BASE = 17400, /* plus the minor */
    REPLICATION_MIN_BYTES = 512 << 20,
    REPLICATION_ERROR_MAX = 240,
};

/* Apply @change to @volume at the state's time @now_ms. On failure @volume is unchanged. */
int replication_change(struct volume *volume, const struct change_copy *change, int64_t now_ms,
                       struct err *err);

/* Begin to give @volume, an ordinary one, two copies on DRBD device @minor. */
void replication_begin(struct volume *volume, int64_t minor, int64_t now_ms);

/* Begin or cancel the way back to an ordinary volume, as volume->copies asks, in a cluster of this
 * feature @level. */
void replication_follow_copies(struct volume *volume, int level);

/* Enter @phase. */
void replication_set_phase(struct replication *r, enum replication_phase phase);

/* The state was restored from a backup or recovered from one node, so it may have lost a failover.
 * No copy is used until a user chooses one. */
void replication_distrust(struct volume *volume);

/* The node of the primary is being removed. A volume that cannot go on with its second copy becomes
 * an ordinary one, or starts again if it was being created. */
void replication_lose_home(struct volume *volume, int64_t now_ms);

/* True unless the volume is an ordinary one with nothing under way. */
bool volume_is_replicated(const struct volume *volume);

/* True while its data is in an ordinary directory on its home. */
bool replication_uses_directory(const struct volume *volume);

/* Return the number of copies that @volume is being converted to. That is 0 if it is not, if that
 * has failed, or if only a copy is left to delete. */
int replication_converts_to(const struct volume *volume);

/* True while the tasks are stopped for the last pass of a conversion. */
bool replication_is_in_last_pass(const struct replication *r);

/* True while its data is in the copies. */
bool replication_has_data(const struct replication *r);

/* True while an unclean primary waits for the leader: step 8. */
bool replication_doubts_primary(const struct replication *r);

/* True while the second copy only waits for the end of a comparison to become current. */
bool replication_is_comparing(const struct replication *r);

/* Return NULL if tasks may use @volume now. Otherwise return what they wait for, as words that
 * follow "volume NAME to", such as "be converted". */
const char *replication_holds_tasks(const struct volume *volume);

/* True when @node can hold copies. */
bool node_can_replicate(const struct node *node);

#endif
