/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_copy - one copy of a replicated volume on this node: gathers the facts, takes the steps
 * (copy_steps.h), and reports what went wrong.
 *
 * Loop thread.
 *
 * A "step" is one action on the copy, such as attaching or mounting it. The DRBD device and the
 * file system each have a "lane", which runs one step at a time. The "row" is the volume's record
 * in the cluster's state.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_LOCAL_COPY_H
#define WHERRY_NODE_STORAGE_COPIES_LOCAL_COPY_H

#include "node/storage/copies/copy_work.h"

struct daemon;

struct lane {
    bool busy;
    enum copy_step last;   /* the step that began last */
    int64_t repeat_ms;     /* boot time before which it is not taken again */
    enum copy_step failed; /* COPY_STEP_NONE: @error is "" */
    int failures;
    int64_t retry_ms;
    char error[REPLICATION_ERROR_MAX];
};

struct local_copy {
    struct local_copy *next;
    struct daemon *daemon;
    struct drbd_copy drbd; /* its minor is -1 while unknown */
    int references;
    bool stopped;
    bool acting;         /* false: it only looks at the disk */
    int64_t copies_here; /* on this node, which share the rate of stamps and comparisons */

    struct volume row; /* zeroed: the volume has none */
    bool inspected;
    int64_t inspect_ms; /* boot time at which its image is looked for again */
    struct copy_facts facts;
    struct lane lanes[COPY_LANES];
    int64_t stamp_ms, slice_ms; /* boot times before which neither is due again */
    int64_t slice_began_ms;
    int64_t stamped_kib, stamped_generation; /* what was written, and the row, at the last stamp */
    struct conversion *conversion;           /* NULL also while a step has it */
    int64_t caught_up_ms, survey_ms; /* boot times at which the next pass, and survey, are due */
    int copied_percent;              /* the most that a pass of @conversion has reached */
    bool at_rest;
    int64_t due_ms; /* boot time of the next step while at rest */
    bool reporting;
    int64_t report_ms;
};

/* Track the copy @drbd_copy. @d must outlive the result. */
struct local_copy *local_copy_new(struct daemon *d, const struct drbd_copy *drbd_copy);

/* Take no more steps. It is freed once those under way have ended. */
void local_copy_free(struct local_copy *copy);

/* Read its row again, and begin the steps that are due. */
void local_copy_step(struct local_copy *copy);

/* The same, if a step may be due. @proc is the text of /proc/drbd. */
void local_copy_poll(struct local_copy *copy, const char *proc);

/* True when nothing is left of it. */
bool local_copy_is_gone(const struct local_copy *copy);

#endif
