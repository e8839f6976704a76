/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_state - what the cluster knows of a volume that has two copies.
 *
 * The records are part of a volume's row, and only struct change_copy alters them. replication.h
 * has the rules. The volume's home is the node of its primary copy. A conversion turns an ordinary
 * volume into one with two copies, or back. A handover makes the second copy the primary.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_STATE_H
#define WHERRY_STORE_REPLICATION_REPLICATION_STATE_H

#include "base/record/record.h"

/*
 *     new volume:       CREATING ──────────────► ACTIVE ──► EMPTYING ──► CLEANUP ──► OFF
 *     existing volume:  PREPARING ──► FILLING ──►   └─────► REMOVING ──► (no row)
 *
 * From feature level 11 on, a conversion copies the files in advance, during PREPARING or ACTIVE.
 * FILLING and EMPTYING then copy only the last changes. If that fails, the volume returns to the
 * previous phase.
 */
enum replication_phase {
    REPLICATION_OFF,       /* an ordinary directory */
    REPLICATION_CREATING,  /* tasks wait for the new file system */
    REPLICATION_PREPARING, /* the copies are set up while tasks still use the directory */
    REPLICATION_FILLING,   /* tasks are stopped, and the directory is copied in */
    REPLICATION_ACTIVE,    /* normal operation: tasks use the primary copy */
    REPLICATION_EMPTYING,  /* tasks are stopped, and the files are copied out */
    REPLICATION_CLEANUP,   /* the directory has the data again, and the copies are deleted */
    REPLICATION_REMOVING,  /* the copies are deleted, and then the row */
    REPLICATION_UNDECIDED, /* the state was restored, so it may be wrong about the newest copy */
} WORDS(replication_phase);

enum copy_state {
    COPY_BEHIND,  /* the copy may lack acknowledged writes */
    COPY_SYNCED,  /* the copy's node has seen it up to date; the primary has yet to agree */
    COPY_CURRENT, /* the copy has every acknowledged write */
} WORDS(copy_state);

/* Whether the second copy is to become the primary. */
enum handover {
    HANDOVER_NONE,
    HANDOVER_PLANNED,  /* tasks stop, and then the primary unmounts */
    HANDOVER_RELEASED, /* the primary has unmounted */
    HANDOVER_FAILOVER, /* the primary's node is down */
} WORDS(handover);

struct volume_copy {
    /* The time at which the copy was assigned, in ms, which also names its directory. 0 means that
     * there is no copy. */
    int64_t id;
    int64_t reserved_bytes; /* the space reserved on the copy's node */
    char *error;            /* the last error on that node; "": none */
    bool failed;            /* the copy cannot be used at all */
    bool mounted FIELD(.since = 11);
    bool incomplete FIELD(.since = 11); /* the copy is in the middle of a resync */
    /* The copy's disk went back in time: it has a lower stamp than this row. */
    bool rolled_back FIELD(.since = 11);
    /* A counter that is raised on the copy's disk and then here, to detect a disk that was rolled
     * back. */
    int64_t stamp FIELD(.since = 11);
    int64_t copied_percent FIELD(.since = 11); /* the progress of a conversion; 100: caught up */
} RECORD(volume_copy);

struct replication {
    enum replication_phase phase;
    int64_t generation;       /* raised by every change that a decision could depend on */
    int64_t phase_generation; /* the generation at which the phase began */
    int64_t minor;            /* the DRBD minor number on both nodes; it also determines the port */
    int64_t size_bytes;
    int64_t wanted_bytes;       /* the size once both nodes have reserved the space */
    struct volume_copy primary; /* on the volume's home */
    struct volume_copy second;
    int64_t second_node_id;
    enum copy_state second_state;
    int64_t behind_ms;      /* when the second copy was last current; 0: never */
    int64_t resync_percent; /* 0: no resync is under way */
    /* When the primary took over from a lost primary. It is reset to 0 once both copies are current
     * again. */
    int64_t failover_ms;
    enum handover handover;
    int64_t move_to;        /* the node that a user wants as the primary; 0: none */
    bool forced;            /* a user made a stale copy the primary */
    char *conversion_error; /* why the last conversion was given up; the next deploy retries */
    char *handover_error;   /* why the last planned handover was given up; kept for a while */
    int64_t handover_error_ms;
    /* The generation since which the copies may differ without DRBD knowing it. It is 0 if they are
     * known to match. */
    int64_t unverified FIELD(.since = 11);
    bool differs FIELD(.since = 11); /* the comparison that is under way has found a difference */
    bool rebuild FIELD(.since = 11); /* the second copy is to be erased and sent again */
    int64_t verified_ms FIELD(.since = 11); /* when the last comparison ended; 0: none has */
    bool repaired FIELD(.since = 11);       /* the last comparison found a difference */
    bool unfilled FIELD(.since = 11);       /* in CLEANUP: the copies never had the data */
} RECORD(replication);

enum copy_operation {
    /* Sent by the primary's node. */
    COPY_OP_ALONE,      /* the second copy is no longer current */
    COPY_OP_CAUGHT_UP,  /* the second copy is current again */
    COPY_OP_RELEASE,    /* the primary has unmounted for a planned handover */
    COPY_OP_GROW,       /* ask to grow the volume to @number bytes */
    COPY_OP_BEGIN_FILL, /* begin to copy an existing volume's files into the copies */
    COPY_OP_COPIED,     /* the files were copied in or out; @generation is phase_generation */
    COPY_OP_GIVE_UP,    /* copying failed with @report.error; @generation is phase_generation */
    COPY_OP_STAY,       /* cancel a planned handover, which failed with @report.error */
    /* Sent by the second copy's node. */
    COPY_OP_STALE,   /* the copy is behind; @number is 1 if it has no data at all */
    COPY_OP_SYNCED,  /* the copy is up to date */
    COPY_OP_PROMOTE, /* the copy becomes the primary */
    /* Sent by either node. */
    COPY_OP_REPORT,  /* store @report, and store @number as resync_percent */
    COPY_OP_DROPPED, /* the copy was deleted; for a lost node, the leader sends this */
    /* Sent by the leader. */
    COPY_OP_ASSIGN,   /* put a new second copy on node @number; 0: on no node */
    COPY_OP_HANDOVER, /* begin or cancel a handover; @number is an enum handover */
    COPY_OP_GROWN,    /* both nodes have reserved the space, so wanted_bytes becomes the size */
    COPY_OP_MOVED,    /* clear move_to; if @number is 1, clear handover_error too */
    /* Sent for a user: force the copy @copy_id, which has @number bytes, to become the primary. If
     * @copy_id is 0, the volume goes back to its ordinary directory. */
    COPY_OP_FORCE,
    /* Sent by either node. */
    COPY_OP_STAMP,   /* @report.stamp has been written to the copy's disk */
    COPY_OP_UNCLEAN, /* the copy was not shut down cleanly */
    /* Sent by the primary's node. */
    COPY_OP_DIFFERS,  /* the comparison of the copies found a difference */
    COPY_OP_VERIFIED, /* the comparison of all blocks has ended */
    COPY_OP_REBUILD,  /* the second copy is to be erased and sent again */
    /* The files were copied in advance, so the tasks may stop for the last changes. @generation is
     * phase_generation. */
    COPY_OP_COPIED_AHEAD,
    /* The advance copy was lost, so the tasks may run again. @generation is phase_generation. */
    COPY_OP_COPY_AGAIN,
} WORDS(copy_operation);

/* Apply one copy_operation to a volume. Fails with ERR_CONFLICT if the volume has changed since the
 * sender read it. */
struct change_copy {
    int64_t volume_id;
    enum copy_operation operation FIELD(.newer = COPY_OP_STAMP, .newer_since = 11);
    int64_t node_id;           /* the node whose copy the change is about */
    int64_t copy_id;           /* that copy's volume_copy.id */
    int64_t generation;        /* the replication.generation that the sender saw */
    int64_t number;            /* an argument whose meaning depends on @operation */
    struct volume_copy report; /* the copy's state, for the operations that mention it */
} RECORD(change_copy);

#endif
