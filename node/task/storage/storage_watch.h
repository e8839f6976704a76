/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_watch - the one watcher of this node's storage. It reports its findings to the
 * cluster's state, where store/storage/datasets.h uses them.
 *
 * The watcher has a set of items. Each item has a kind, which says what to check and report:
 *
 *     watch_paths.h        what is at the host paths that services mount
 *     watch_files.h     whether a program has changed a file from beside the Compose file
 *     watch_records.h   which volumes and paths have held data
 *     watch_mounts.h            whether storage was replaced under a running task
 *     watch_servers.h      whether the file servers below containers respond
 *
 * The watcher decides when an item is checked: after a change of the cluster's state, after an
 * inotify event, or periodically. To "touch" an item is to make it due soon, with a rate limit.
 *
 *     due ──prepare()──► work(), as a job ──report()──► idle, until it is due again
 *
 * Each item has its own job, so a check that hangs delays no other item. While no item is due, no
 * timer runs. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_STORAGE_WATCH_H
#define WHERRY_NODE_TASK_STORAGE_STORAGE_WATCH_H

#include "node/common/job_pools.h"
#include "store/change.h"

struct daemon;

/* One watched item. The callbacks of its kind only read these fields, unless a comment says
 * otherwise. */
struct watched {
    struct daemon *daemon;
    char *key;         /* the item's name, which is unique among all kinds */
    void *data;        /* data_bytes of memory that the kind may write; zeroed at first */
    int inotify_fd;    /* for work(); -1 if there is none */
    uint64_t changed;  /* the tables that have changed since the last prepare() */
    bool has_event;    /* inotify has reported an event since the last prepare() */
    bool is_checking;  /* a check of this item is under way */
    bool is_proposing; /* a change from storage_watch_propose() awaits the cluster's answer */
    bool is_reported;  /* its last proposal was accepted; the kind may clear this */
};

/* What to check for the items of one kind, and when. All functions but prepare() are optional. */
struct watch_kind {
    size_t data_bytes;  /* the size of each item's data */
    uint64_t tables;    /* a change of one of these tables of the state touches the items */
    int64_t gap_ms;     /* the least time between two checks that touches cause */
    enum job_pool pool; /* the thread pool that runs work() */
    /* Read what the check needs from the state, and return false if none is needed now. */
    bool (*prepare)(struct watched *item);
    /* Look at the disk. This runs on a worker thread. */
    void (*work)(struct watched *item);
    /* Act on the result. It is not called once the daemon stops. */
    void (*report)(struct watched *item);
    /* Called every few seconds while work() has not returned. */
    void (*on_hung)(struct watched *item);
    /* Return true if the last check added the inotify watch @descriptor. */
    bool (*has_descriptor)(const struct watched *item, int descriptor);
    bool gets_other_events; /* its items get the inotify events whose descriptor no item has */
    /* Free what @data owns. */
    void (*release)(void *data);
};

/* Start the watcher, which has no items yet. @d must have a runtime. */
void storage_watch_start(struct daemon *d);

/* Return the item with @key, which is unique among all kinds, or NULL. */
struct watched *storage_watch_find(const struct daemon *d, const char *key);

/* Return the item with @key. If it does not exist, add it with @kind, and make it due at once. */
struct watched *storage_watch_add(struct daemon *d, const struct watch_kind *kind, const char *key);

/* Return the item of @kind that follows @after, or NULL if there is none. If @after is NULL, return
 * the first item of @kind. */
struct watched *storage_watch_next(const struct daemon *d, const struct watch_kind *kind,
                                   const struct watched *after);

/* Make @item due within @ms. If a check of @item is running at that time, the next check waits for
 * it to end. */
void storage_watch_check_in(struct watched *item, int64_t ms);

/* Begin a check of @item within this call, or as soon as its running check has ended. */
void storage_watch_check_now(struct watched *item);

/* Make @item due as soon as the gap_ms of its kind allows. */
void storage_watch_touch(struct watched *item);

/* Make @item due at the next multiple of @period_ms, as controller_tick() does, so that all
 * periodic work wakes an idle daemon only once. */
void storage_watch_tick(struct watched *item, int64_t period_ms);

/* Return true if a check of @item has been asked for. */
bool storage_watch_is_due(const struct watched *item);

/* Propose a change of the cluster's state, unless @item already has a proposal under way. The item
 * is due again when the answer arrives, or after a pause if the proposal has failed. */
void storage_watch_propose(struct watched *item, enum change_kind kind, const void *body);

/* Free @item once it is idle, unless it becomes due first. If this is called from a callback, @item
 * stays valid until that callback returns. */
void storage_watch_forget(struct watched *item);

#endif
