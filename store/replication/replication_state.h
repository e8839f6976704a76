/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_state - what the cluster knows of a volume that has two copies.
 *
 * The records are part of a volume's row, and of the one kind of change that alters them.
 * replication.h has the rules.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_STATE_H
#define WHERRY_STORE_REPLICATION_REPLICATION_STATE_H

#include "base/record/record.h"

/*
 *     new volume:       CREATING ──────────────► ACTIVE ──► EMPTYING ──► CLEANUP ──► OFF
 *     existing volume:  PREPARING ──► FILLING ──►   └─────► REMOVING ──► (no row)
 *
 * From level 11 on, a conversion copies the files ahead while it is PREPARING or still ACTIVE.
 * FILLING and EMPTYING then copy only the last changes, and go back if they cannot.
 */
enum replication_phase {
    REPLICATION_OFF,       /* an ordinary directory */
    REPLICATION_CREATING,  /* tasks wait for the new file system */
    REPLICATION_PREPARING, /* the copies are set up while tasks still use the directory */
    REPLICATION_FILLING,   /* tasks are stopped, and the directory is copied in */
    REPLICATION_ACTIVE,
    REPLICATION_EMPTYING,  /* tasks are stopped, and the files are copied out */
    REPLICATION_CLEANUP,   /* the directory has the data again, and the copies are deleted */
    REPLICATION_REMOVING,  /* the copies are deleted, and then the row */
    REPLICATION_UNDECIDED, /* the state was restored, so it may be wrong about the newest copy */
} WORDS(replication_phase);

enum copy_state {
    COPY_BEHIND,
    COPY_SYNCED,  /* its own node has seen it up to date; the primary has yet to agree */
    COPY_CURRENT, /* it has every acknowledged write */
} WORDS(copy_state);

/* Whether the second copy is to become the primary. */
enum handover {
    HANDOVER_NONE,
    HANDOVER_PLANNED,  /* tasks stop, and then the primary unmounts */
    HANDOVER_RELEASED, /* the primary has unmounted */
    HANDOVER_FAILOVER, /* the primary's node is down */
} WORDS(handover);

struct volume_copy {
    int64_t id;             /* when it was assigned, in ms; names its directory. 0: there is none */
    int64_t reserved_bytes; /* on its node's disk */
    char *error;            /* what went wrong there last; "": nothing */
    bool failed;            /* it cannot be used at all */
    bool mounted FIELD(.since = 11);
    bool incomplete FIELD(.since = 11);        /* it is in the middle of a resync */
    bool rolled_back FIELD(.since = 11);       /* its disk has a lower stamp than this row */
    int64_t stamp FIELD(.since = 11);          /* a counter that is raised on its disk first */
    int64_t copied_percent FIELD(.since = 11); /* of a conversion; 100: it has caught up */
} RECORD(volume_copy);

struct replication {
    enum replication_phase phase;
    int64_t generation;       /* raised by every change that a decision could depend on */
    int64_t phase_generation; /* at which the phase began */
    int64_t minor;            /* of the DRBD device on both nodes; also gives the port */
    int64_t size_bytes;
    int64_t wanted_bytes;       /* the size once both nodes have reserved the space */
    struct volume_copy primary; /* on the volume's home */
    struct volume_copy second;
    int64_t second_node_id;
    enum copy_state second_state;
    int64_t behind_ms;      /* when the second copy was last current; 0: never */
    int64_t resync_percent; /* 0: no resync is under way */
    int64_t failover_ms; /* when the primary replaced a lost one; 0 once both are current again */
    enum handover handover;
    int64_t move_to;        /* the node that a user wants as the primary; 0: none */
    bool forced;            /* a user made a stale copy the primary */
    char *conversion_error; /* why the last one was given up; the next deploy tries again */
    char *handover_error;   /* why the last planned one was given up, for a while */
    int64_t handover_error_ms;
    /* The generation since which the copies may differ without DRBD's knowing; 0: they do not. */
    int64_t unverified FIELD(.since = 11);
    bool differs FIELD(.since = 11); /* the comparison that is under way has found a difference */
    bool rebuild FIELD(.since = 11); /* the second copy is to be erased and sent again */
    int64_t verified_ms FIELD(.since = 11); /* when the last comparison ended; 0: none has */
    bool repaired FIELD(.since = 11);       /* that one had found a difference */
    bool unfilled FIELD(.since = 11);       /* in CLEANUP: the copies never had the data */
} RECORD(replication);

enum copy_operation {
    /* By the primary's node. */
    COPY_OP_ALONE,     /* the second copy is no longer current */
    COPY_OP_CAUGHT_UP, /* it is current again */
    COPY_OP_RELEASE,
    COPY_OP_GROW,       /* to @number bytes */
    COPY_OP_BEGIN_FILL, /* of an existing volume */
    COPY_OP_COPIED,     /* the files are in or out; @generation is that of the phase */
    COPY_OP_GIVE_UP,    /* they cannot be copied, for @report.error; @generation likewise */
    COPY_OP_STAY,       /* it cannot be released, for @report.error */
    /* By the second copy's node. */
    COPY_OP_STALE, /* @number is 1 if the copy has no data at all */
    COPY_OP_SYNCED,
    COPY_OP_PROMOTE,
    /* By either. */
    COPY_OP_REPORT,  /* @report, and @number as resync_percent */
    COPY_OP_DROPPED, /* the copy is deleted; the leader says so for a node that is lost */
    /* By the leader. */
    COPY_OP_ASSIGN,   /* a new second copy on node @number; 0: none */
    COPY_OP_HANDOVER, /* @number is an enum handover */
    COPY_OP_GROWN,
    COPY_OP_MOVED, /* @number is 1 to clear handover_error too */
    /* For a user: copy @copy_id, of @number bytes, becomes the primary. 0: the directory does. */
    COPY_OP_FORCE,
    /* By either. */
    COPY_OP_STAMP,   /* @report.stamp is on its disk */
    COPY_OP_UNCLEAN, /* the copy was not shut down cleanly */
    /* By the primary's node. */
    COPY_OP_DIFFERS,
    COPY_OP_VERIFIED,
    COPY_OP_REBUILD,
    COPY_OP_COPIED_AHEAD, /* the tasks may stop; @generation is that of the phase */
    COPY_OP_COPY_AGAIN,   /* that was lost, so they may run; @generation likewise */
} WORDS(copy_operation);

/* ERR_CONFLICT when the volume is not as the sender saw it. */
struct change_copy {
    int64_t volume_id;
    enum copy_operation operation FIELD(.newer = COPY_OP_STAMP, .newer_since = 11);
    int64_t node_id; /* whose copy it is about */
    int64_t copy_id;
    int64_t generation;
    int64_t number;
    struct volume_copy report;
} RECORD(change_copy);

#endif
