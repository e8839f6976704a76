/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_copy - runs one copy of a replicated volume on this node. It reads the state of the disk
 * and of DRBD, takes the steps that are due (copy_step.h), and reports failures to the
 * cluster.
 *
 * Loop thread.
 *
 * A "step" is one action on the copy, such as attaching or mounting it. The DRBD device and the
 * file system each have a "lane", which runs one step at a time. The "row" is the volume's record
 * in the cluster's state. A "stamp" is a counter that is raised on the disk now and then, to detect
 * a disk that went back to a snapshot. A "conversion" copies the files from or to an ordinary
 * volume, in passes. The two copies are compared piece by piece, in "slices". A "boot time" is a
 * time on the clock that counts from the machine's boot.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_LOCAL_COPY_H
#define WHERRY_NODE_STORAGE_COPIES_LOCAL_COPY_H

#include "node/storage/copies/copy_work.h"

struct daemon;

struct lane {
    bool busy;
    enum copy_step last;   /* the step that began last */
    int64_t repeat_ms;     /* boot time before which @last is not repeated */
    enum copy_step failed; /* the step that failed; if it is COPY_STEP_NONE, @error is "" */
    int failures;          /* how often @failed has failed; the count is capped */
    int64_t retry_ms;      /* boot time before which @failed is not tried again */
    char error[REPLICATION_ERROR_MAX];
};

struct local_copy {
    struct local_copy *next;
    struct daemon *daemon;
    struct drbd_copy drbd; /* drbd.minor is -1 while the device number is unknown */
    int references;        /* the owner, and each step or report that is under way */
    bool stopped;          /* local_copy_free() was called */
    bool acting;           /* if false, the disk is only inspected, and no step is taken */
    /* The number of copies on this node; with many, each is stamped and compared less often. */
    int64_t copies_here;

    struct volume row;  /* zeroed if the volume has no row */
    bool inspected;     /* the disk was inspected at least once */
    int64_t inspect_ms; /* boot time of the next check that the image file exists */
    struct copy_facts facts;
    struct lane lanes[COPY_LANES];
    /* The earliest boot times for the next stamp, and for comparing the next slice of the two
     * copies. */
    int64_t stamp_ms, slice_ms;
    int64_t slice_began_ms;
    /* DRBD's count of KiB written and the row's generation, both at the last stamp. */
    int64_t stamped_kib, stamped_generation;
    struct conversion *conversion; /* NULL if there is none, or while a step is using it */
    /* Boot times at which the next pass and the next check of free space are due. */
    int64_t caught_up_ms, survey_ms;
    int copied_percent; /* the highest progress of any pass of @conversion */
    bool at_rest;       /* nothing is to be done until @due_ms or until DRBD's status changes */
    int64_t due_ms;     /* boot time of the next step while at rest */
    bool reporting;     /* a report to the cluster is under way */
    int64_t report_ms;  /* the earliest boot time for the next report */
};

/* Track the copy @drbd_copy. @d must outlive the result. */
struct local_copy *local_copy_new(struct daemon *d, const struct drbd_copy *drbd_copy);

/* Stop taking steps, and free @copy once its running steps have ended. */
void local_copy_free(struct local_copy *copy);

/* Read the row of @copy again, and begin the steps that are due. */
void local_copy_step(struct local_copy *copy);

/* Call local_copy_step() if a step may be due. @proc is the text of /proc/drbd. */
void local_copy_poll(struct local_copy *copy, const char *proc);

/* Return true if the row no longer names @copy, and its device and image file are gone. */
bool local_copy_is_gone(const struct local_copy *copy);

#endif
