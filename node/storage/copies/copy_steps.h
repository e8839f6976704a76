/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_steps - what a node does next with its copy of a replicated volume.
 *
 * This is the nodes' side of the safety argument in store/replication/replication.h. The next step
 * follows from the row and from what is on the node, so a daemon may be killed between any two.
 * Read the row before the facts.
 *
 * There are two lanes, each with one step at a time. Steps on the file system hang while the device
 * is frozen, so the steps that unfreeze it must not wait for them.
 *
 * Pure functions; any thread.
 *
 * "The row" is the volume's struct replication in the cluster's state, and "the facts" are what
 * this node has found on its disk and in DRBD. A "step" is one action: a change of the row, or work
 * on the device or the file system. A "stamp" is a counter, on the disk and in the row, which shows
 * that a disk went back to a snapshot. The "permit" lets a primary write without its peer.
 *
 * Call copy_step_observe(), copy_step_next() and copy_step_begin(). Then take the step, and call
 * copy_step_succeeded() if it has worked.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_COPY_STEPS_H
#define WHERRY_NODE_STORAGE_COPIES_COPY_STEPS_H

#include "runtime/drbd/drbd_rollback_stamp.h"
#include "runtime/drbd/drbd_status.h"
#include "store/replication/replication.h"

enum copy_role {
    COPY_ROLE_NONE, /* the row does not name this copy */
    COPY_ROLE_PRIMARY,
    COPY_ROLE_SECOND,
};

enum copy_lane {
    COPY_LANE_DEVICE,
    COPY_LANE_FILES,
    COPY_LANES,
};

enum copy_step {
    COPY_STEP_NONE,
    COPY_STEP_FAIL, /* the primary's copy is missing or unusable */
    /* Changes of the row: see copy_step_change(). */
    COPY_STEP_ALONE,
    COPY_STEP_CAUGHT_UP,
    COPY_STEP_RELEASE,
    COPY_STEP_GROW,
    COPY_STEP_BEGIN_FILL,
    COPY_STEP_COPIED_AHEAD,
    COPY_STEP_COPY_AGAIN,
    COPY_STEP_COPIED,
    COPY_STEP_GIVE_UP,
    COPY_STEP_STAY,
    COPY_STEP_STALE,
    COPY_STEP_SYNCED,
    COPY_STEP_PROMOTE,
    COPY_STEP_STAMP,
    COPY_STEP_UNCLEAN,
    COPY_STEP_DIFFERS,
    COPY_STEP_VERIFIED,
    COPY_STEP_REBUILD,
    COPY_STEP_DROPPED,
    /* Work on the device. */
    COPY_STEP_CREATE,
    COPY_STEP_RESERVE,
    COPY_STEP_EXTEND,
    COPY_STEP_WRITE_STAMP,
    COPY_STEP_ATTACH,
    COPY_STEP_CONNECT,
    COPY_STEP_DISCONNECT,
    COPY_STEP_SKIP_SYNC,
    COPY_STEP_REVOKE,
    COPY_STEP_PRIMARY,
    COPY_STEP_SECONDARY,
    COPY_STEP_RESUME,
    COPY_STEP_RESIZE,
    COPY_STEP_VERIFY,
    COPY_STEP_FLUSH,
    COPY_STEP_TEAR_DOWN,
    COPY_STEP_DELETE,
    COPY_STEP_SET_ASIDE,
    /* Work on the file system. */
    COPY_STEP_MEASURE,
    COPY_STEP_COPY_AHEAD,
    COPY_STEP_DISCARD,
    COPY_STEP_FILL,
    COPY_STEP_MOUNT,
    COPY_STEP_UNMOUNT,
    COPY_STEP_COPY_OUT,
    COPY_STEP_SURVEY,
};

/* The primary compares the copies in slices, so that it can pause, and go on after a repair. */
struct copy_comparison {
    int64_t unverified, verified_ms, second_id; /* of the row that it began with */
    int64_t done_bytes;
    int64_t slice_end; /* of the slice that was begun last */
    int64_t read_kib;  /* DRBD's counter before that */
    bool running;      /* DRBD has taken that slice on */
    bool differs;      /* and the row does not say so yet */
};

/* What earlier steps have achieved. A daemon that restarts loses it, and takes them again. */
struct copy_memory {
    bool stale;                 /* STALE is committed, and SYNCED was not proposed since */
    int64_t flushed_generation; /* of the row that FLUSH began with */
    int64_t copied_generation;  /* of the phase whose FILL or COPY_OUT is done */
    bool unclean;               /* UNCLEAN is committed */
    bool opened;                /* this daemon has stamped the copy, or has seen it attached */
    struct copy_comparison comparison;
};

struct copy_facts {
    enum copy_role role;
    bool has_image;
    int64_t image_bytes;
    int64_t reserved_bytes;
    int64_t needed_bytes; /* by the last MEASURE or SURVEY */
    bool attached;        /* the DRBD device is set up for this copy, or was about to be */
    struct drbd_status drbd;
    bool permit;
    bool mounted;
    bool in_use;        /* a task on this node runs with it, or is starting */
    bool files_busy;    /* that lane has a step under way */
    bool copying_fails; /* COPY_AHEAD, FILL or COPY_OUT has failed several times */
    bool held;          /* so has UNMOUNT or SECONDARY */
    bool has_peer;      /* the row names another node */
    bool peer_up;
    bool peer_matches; /* DRBD was told that node's address */
    bool peer_overdue; /* it has been down for longer than its daemon needs to restart */
    bool uses_stamps;  /* the cluster's feature level has them, and comparisons */
    struct drbd_stamp stamp;
    bool stamp_due;
    bool slice_due; /* of the weekly comparison */
    /* Of a conversion (runtime/drbd/conversion.h). */
    bool copies_ahead; /* the cluster's feature level has that */
    bool converts;     /* it is the volume's operation (store/storage/volume_operation.h) */
    bool has_target;   /* its directory or its mount is there */
    bool has_ahead;    /* this daemon knows what has been copied there */
    bool caught_up;    /* with the tasks' writes, a moment ago */
    bool may_stop;     /* the tasks, since no work that runs once is unfinished */
    bool survey_due;
    struct copy_memory memory;
};

/* Return the part of @r that is about this node's copy. */
const struct volume_copy *copy_own_row(const struct replication *r, const struct copy_facts *facts);

/* Return true if the copy is older than the row says. */
bool copy_is_rolled_back(const struct replication *r, const struct copy_facts *facts);

/* Update facts->memory from what was just read. Call this before copy_step_next(). */
void copy_step_observe(const struct replication *r, struct copy_facts *facts);

/* The next step in @lane. */
enum copy_step copy_step_next(enum copy_lane lane, const struct replication *r,
                              const struct copy_facts *facts);

/* True when @step is a change of the row. Its operation, generation, number and stamp are then
 * in *@ret. */
bool copy_step_change(enum copy_step step, const struct replication *r,
                      const struct copy_facts *facts, struct change_copy *ret);

/* What @step does, for the log. */
const char *copy_step_name(enum copy_step step);

/* Note that @step begins. */
void copy_step_begin(enum copy_step step, struct copy_facts *facts);

/* Note that @step, which began with the row @r, succeeded. Returns true when the device is to get
 * the permit to write alone. */
bool copy_step_succeeded(enum copy_step step, const struct replication *r,
                         struct copy_memory *memory);

#endif
