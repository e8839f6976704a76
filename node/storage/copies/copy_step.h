/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_step - decides what a node does next with its copy of a replicated volume.
 *
 * A replicated volume has a primary copy, which takes the writes, and a second copy on another
 * node. DRBD, the kernel's replicated block device, keeps them equal. This is the nodes' side of
 * the safety argument in store/replication/replication.h. It uses these terms:
 *
 *     row          the volume's struct replication in the cluster's state
 *     facts        what this node has found on its disk and in DRBD
 *     step         one action: a change of the row, or work on the device or the file system
 *     image        the file that holds a copy's blocks
 *     permit       the permission for a primary to write without its peer
 *     handover     making the second copy the primary
 *     stamp        a counter on the disk and in the row, which reveals a disk that was rolled back
 *     generation   a counter in the row, which every change of the copies raises
 *     conversion   turning an ordinary volume into a replicated one, or back, by copying its files
 *
 * The next step depends only on the row and the facts, so a daemon may be killed between any two
 * steps. Read the row before the facts.
 *
 * Steps run in two "lanes", one for the DRBD device and one for the file system. Each lane runs one
 * step at a time. Steps on the file system hang while the device is frozen (a primary that has lost
 * its peer blocks all writes), so the steps that unfreeze it must not wait for them.
 *
 * Pure functions; any thread.
 *
 * Call copy_step_observe(), copy_step_next() and copy_step_begin(). Then take the step, and call
 * copy_step_succeeded() if it has worked.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_COPY_STEP_H
#define WHERRY_NODE_STORAGE_COPIES_COPY_STEP_H

#include "runtime/drbd/drbd_stamp.h"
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
    /* Changes of the row: see copy_step_change(). copy_step_name() describes each step in words. */
    COPY_STEP_ALONE,        /* ask for the permit to write without the second copy */
    COPY_STEP_CAUGHT_UP,    /* the primary confirms that the second copy is current */
    COPY_STEP_RELEASE,      /* hand the primary role over to the second copy */
    COPY_STEP_GROW,         /* ask for more space */
    COPY_STEP_BEGIN_FILL,   /* stop the volume's tasks for a conversion */
    COPY_STEP_COPIED_AHEAD, /* most files are copied, so stop the tasks to copy the rest */
    COPY_STEP_COPY_AGAIN,   /* start the conversion again */
    COPY_STEP_COPIED,       /* all files are copied */
    COPY_STEP_GIVE_UP,      /* give up the conversion */
    COPY_STEP_STAY,         /* give up a handover, and remain the primary */
    COPY_STEP_STALE,        /* mark the second copy as behind */
    COPY_STEP_SYNCED,       /* the second copy reports that it has caught up */
    COPY_STEP_PROMOTE,      /* ask to become the primary */
    COPY_STEP_STAMP,        /* record the disk's stamp in the row */
    COPY_STEP_UNCLEAN,      /* report that this copy was not shut down cleanly */
    COPY_STEP_DIFFERS,      /* report that the copies differ */
    COPY_STEP_VERIFIED,     /* report that the copies are equal */
    COPY_STEP_REBUILD,      /* allow the second copy to be erased and rebuilt */
    COPY_STEP_DROPPED,      /* report that this copy is deleted */
    /* Work on the device. */
    COPY_STEP_CREATE,      /* create the image file */
    COPY_STEP_RESERVE,     /* reserve disk space */
    COPY_STEP_EXTEND,      /* enlarge the image file */
    COPY_STEP_WRITE_STAMP, /* raise the stamp on the disk */
    COPY_STEP_ATTACH,      /* set up the DRBD device on the image file */
    COPY_STEP_CONNECT,     /* connect to the other copy */
    COPY_STEP_DISCONNECT,
    COPY_STEP_SKIP_SYNC, /* declare two new, empty copies equal */
    COPY_STEP_REVOKE,    /* give up the permit */
    COPY_STEP_PRIMARY,   /* switch the device to DRBD's primary role */
    COPY_STEP_SECONDARY, /* switch it to DRBD's secondary role */
    COPY_STEP_RESUME,    /* unfreeze the device */
    COPY_STEP_RESIZE,
    COPY_STEP_VERIFY,    /* compare the next slice of the copies */
    COPY_STEP_FLUSH,     /* flush the write cache before PROMOTE */
    COPY_STEP_TEAR_DOWN, /* remove the DRBD device */
    COPY_STEP_DELETE,
    COPY_STEP_SET_ASIDE, /* keep an old copy as a separate volume */
    /* Work on the file system. */
    COPY_STEP_MEASURE,    /* compute the first size of the copies */
    COPY_STEP_COPY_AHEAD, /* copy files for a conversion while the tasks still run */
    COPY_STEP_DISCARD,    /* delete the files that were copied ahead */
    COPY_STEP_FILL,       /* create the file system, or finish copying the files into it */
    COPY_STEP_MOUNT,
    COPY_STEP_UNMOUNT,
    COPY_STEP_COPY_OUT, /* finish copying the files out to an ordinary volume */
    COPY_STEP_SURVEY,   /* check the free space */
};

/* The primary compares the copies in slices, so that it can pause, and continue after a repair. */
struct copy_comparison {
    int64_t unverified, verified_ms, second_id; /* the row's values when the comparison began */
    int64_t done_bytes;
    int64_t slice_end; /* the offset at which the latest slice ends */
    int64_t read_kib;  /* DRBD's count of KiB read, before that slice */
    bool running;      /* DRBD has accepted that slice */
    bool differs;      /* a difference was found that the row does not show yet */
};

/* What earlier steps have achieved. A daemon that restarts forgets this, and repeats those steps.
 */
struct copy_memory {
    bool stale;                 /* STALE is committed, and SYNCED was not proposed since */
    int64_t flushed_generation; /* the row's generation when the last FLUSH began */
    int64_t copied_generation;  /* the conversion attempt for which FILL or COPY_OUT is done */
    bool unclean;               /* UNCLEAN is committed */
    bool opened;                /* this daemon has stamped the copy, or has seen it attached */
    struct copy_comparison comparison;
};

/* What this node has found out about its copy. Words in capitals are steps. */
struct copy_facts {
    enum copy_role role;
    bool has_image; /* the file that holds the copy's blocks exists */
    int64_t image_bytes;
    int64_t reserved_bytes;
    int64_t needed_bytes; /* the size that the last MEASURE or SURVEY asked for */
    bool attached;        /* the DRBD device is set up for this copy, or was about to be */
    struct drbd_status drbd;
    bool permit; /* the device may write without its peer */
    bool mounted;
    bool in_use;        /* a task on this node runs with the volume, or is starting */
    bool files_busy;    /* the file system's lane has a step under way */
    bool copying_fails; /* COPY_AHEAD, FILL or COPY_OUT has failed several times */
    bool held;          /* UNMOUNT or SECONDARY has failed several times */
    bool has_peer;      /* the row names another node */
    bool peer_up;
    bool peer_matches; /* DRBD was told that node's address */
    bool peer_overdue; /* the peer has been down for longer than its daemon needs to restart */
    bool uses_stamps;  /* all nodes are new enough for stamps and comparisons */
    struct drbd_stamp stamp;
    bool stamp_due; /* it is time to raise the stamp */
    bool slice_due; /* the next slice of the weekly comparison is due */
    /* The following fields, up to survey_due, describe a conversion. */
    bool copies_ahead; /* all nodes are new enough to copy files while the tasks run */
    bool converts;     /* a conversion is the volume's current operation (volume_operation.h) */
    bool has_target;   /* the directory or mount that receives the files exists */
    bool has_ahead;    /* this daemon knows which files have been copied to the target */
    bool caught_up;    /* a moment ago, the copying had caught up with the tasks' writes */
    bool may_stop;     /* the tasks may be stopped: no task that must run only once is unfinished */
    bool survey_due;   /* it is time to check the free space */
    struct copy_memory memory;
};

/* Return the part of @r that is about this node's copy. */
const struct volume_copy *copy_step_own_row(const struct replication *r,
                                            const struct copy_facts *facts);

/* Return true if the copy is older than the row says. */
bool copy_step_is_rolled_back(const struct replication *r, const struct copy_facts *facts);

/* Update facts->memory from what was just read. Call this before copy_step_next(). */
void copy_step_observe(const struct replication *r, struct copy_facts *facts);

/* Return the step to take next in @lane. */
enum copy_step copy_step_next(enum copy_lane lane, const struct replication *r,
                              const struct copy_facts *facts);

/* Return true if @step is a change of the row. In that case, fill in the operation, generation,
 * stamp and number (such as the size for GROW) of *@ret. */
bool copy_step_change(enum copy_step step, const struct replication *r,
                      const struct copy_facts *facts, struct change_copy *ret);

/* Return a description of @step for the log. */
const char *copy_step_name(enum copy_step step);

/* Record in facts->memory that @step begins. */
void copy_step_begin(enum copy_step step, struct copy_facts *facts);

/* Record in @memory that @step, which began with the row @r, has succeeded. Returns true if the
 * caller must now give the device the permit to write alone. */
bool copy_step_succeeded(enum copy_step step, const struct replication *r,
                         struct copy_memory *memory);

#endif
