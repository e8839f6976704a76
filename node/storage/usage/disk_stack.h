/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_stack - one stack that the disk watch follows. For the files of disk_watch.h only.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_STACK_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_STACK_H

#include "node/common/controller.h"
#include "node/storage/usage/disk_growth.h"
#include "node/task/gates/gate.h"

#include <uv.h>

struct agent;

enum {
    IDLE_FACTOR = 20,  /* the pause after a scan that is not urgent, in its durations */
    SETTLE_MS = 10000, /* from a change of volumes in the state until their files have followed */
};

struct disk_stack {
    struct disk_watch *watch;
    char *name;
    uint32_t project; /* 0: it has no disk quota */
    bool listed;      /* in the state, or under a quota */
    char **volumes;
    size_t volumes_n;
    uint64_t shape; /* a hash of its tasks and volumes here, as last scanned */
    bool has_tasks;

    struct disk_scan *scan; /* under way */
    bool due;               /* it must be scanned */
    bool asked;             /* … for a caller */
    bool answering;         /* @scan is for a caller */
    int64_t *waiting;       /* tasks that start after the next scan */
    size_t waiting_n;
    int64_t *admitted; /* and those that may start now */
    size_t admitted_n;

    bool known;
    struct disk_amount used;
    struct disk_room room;        /* its limit is valid until the balance is read again */
    struct disk_amount allowance; /* of the last scan */
    struct disk_amount churn;     /* by how much the disk has changed since then, up or down */
    int64_t cpu_ns;
    int64_t looked_ms, scanned_ms, cost_ms;
    struct disk_growth growth;
};

/* A run that has written while its stack was over the quota. */
struct disk_writer {
    int64_t task_id;
    int64_t started_ms; /* of that run */
    struct ruling ruling;
};

struct disk_watch {
    struct daemon *daemon;
    struct controller *controller;
    uint64_t changed; /* tables that were not read yet */
    bool project_quotas;
    struct disk_writer *writers;
    size_t writers_n;
    struct disk_stack **stacks;
    size_t stacks_n;
    int64_t asked_ms; /* stacks without a quota are followed for a while after that */
    /* This node's report in it is current, and may be ahead of @reported. */
    struct disk_balance balance;
    struct disk_report reported;
    bool must_report, reporting;
    int64_t report_ms;
    bool must_lift, lifting; /* the limits of projects whose quota is gone */
    struct disk_amount free; /* on the disk */
    int64_t busy_ms;         /* when that last fell quickly */
    int64_t settled_ms;      /* when to scan the stacks without tasks again; 0: not */
};

/* --- disk_stacks.c: following the state ------------------------------------------------------- */

/* Read the tables that have changed. */
void disk_stacks_read(struct disk_watch *w);

/* The stack called @name, or NULL. */
struct disk_stack *disk_stacks_find(const struct disk_watch *w, const char *name);

/* Its line in this node's current report, which is added if necessary. Borrowed. */
struct disk_use *disk_stack_use(struct disk_stack *s);

/* Bring @room up to date, and wake the tasks that may start again. */
void disk_stack_judge(struct disk_stack *s);

/* What it may have on this node. */
struct disk_amount disk_stack_allowance(const struct disk_stack *s);

/* Free one that has no scan under way. */
void disk_stack_free(struct disk_stack *s);

/* --- disk_gate.c: stopping and starting tasks ------------------------------------------------- */

/* Stop the tasks that made the stack grow according to @scan, if it is over its quota. */
void disk_gate_stop_writers(struct disk_stack *s, struct disk_scan *scan);

/* What node/task/gates/disk_gate.c asks. */
extern const struct gate disk_quota_gate;

/* --- disk_schedule.c: when to scan ------------------------------------------------------------ */

/* Start the scans that are due. Returns true if some have to wait. */
bool disk_schedule_scans(struct disk_watch *w, int64_t now);

/* --- disk_publish.c: this node's row in the state --------------------------------------------- */

/* Propose the current report if it differs enough. Returns true if that has to wait. */
bool disk_publish(struct disk_watch *w, int64_t now);

/* --- disk_watch.c ----------------------------------------------------------------------------- */

/* Do what is due, soon. */
void disk_watch_wake(struct disk_watch *w);

#endif
