/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_watch - the one watcher of this node's storage. What it reports feeds
 * store/storage/dataset.h.
 *
 * It has a set of items, each of a kind that says what to look at and what to report:
 *
 *     watch_paths.h     what is at the host paths that services mount
 *     watch_files.h     whether a program has changed a project file
 *     watch_storage_records.h   which volumes and paths have held data
 *     watch_mounts.h    whether storage was replaced under a running task
 *     watch_file_servers.h   whether the file servers below containers respond
 *
 * The watcher decides when: after a change of the state, an event of inotify, or a period.
 *
 *     due ──prepare()──► work(), as a job ──report()──► idle, until it is due again
 *
 * Each item has its own job, so one that hangs delays no other. While no item is due, no timer
 * runs. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_DATA_WATCH_H
#define WHERRY_NODE_TASK_STORAGE_DATA_WATCH_H

#include "node/common/job_pools.h"
#include "store/change.h"

struct daemon;

/* One item. Its kind only reads these fields, unless a comment says otherwise. */
struct watched {
    struct daemon *daemon;
    char *key;
    void *data;       /* the kind's; zeroed at first */
    int inotify_fd;   /* for work(); -1 if there is none */
    uint64_t changed; /* the tables that have changed since the last prepare() */
    bool has_event;   /* inotify has reported an event since then */
    bool is_checking;
    bool is_proposing;
    bool is_reported; /* its last proposal was accepted; the kind may clear this */
};

/* All functions but prepare() are optional. */
struct watch_kind {
    size_t data_bytes;
    uint64_t tables; /* a change of one of these touches its items */
    int64_t gap_ms;  /* the least time between two checks that touches cause */
    enum job_pool pool;
    /* Read what the check needs from the state, and return false if none is needed now. */
    bool (*prepare)(struct watched *item);
    /* Look at the disk. This runs on a worker thread. */
    void (*work)(struct watched *item);
    /* Act on the result. It is not called once the daemon stops. */
    void (*report)(struct watched *item);
    /* The check has been running for another few seconds. */
    void (*on_hung)(struct watched *item);
    /* Return true if the last check added the inotify watch @descriptor. */
    bool (*has_descriptor)(const struct watched *item, int descriptor);
    bool gets_other_events; /* those whose descriptor no item has */
    /* Free what @data owns. */
    void (*release)(void *data);
};

/* Start the watcher, which has no items yet. @d must have a runtime. */
void data_watch_start(struct daemon *d);

/* Return the item with @key, which is unique among all kinds, or NULL. */
struct watched *watched_find(const struct daemon *d, const char *key);

/* As watched_find(), but a missing item is added as one of @kind, and is due at once. */
struct watched *watched_add(struct daemon *d, const struct watch_kind *kind, const char *key);

/* Return the item of @kind that follows @after, the first for NULL, or NULL if there is none. */
struct watched *watched_next(const struct daemon *d, const struct watch_kind *kind,
                             const struct watched *after);

/* Make @item due within @ms. If it is being checked then, that waits for the end of the check. */
void watched_check_in(struct watched *item, int64_t ms);

/* Prepare @item inside this call, or as soon as its check has ended. */
void watched_check_now(struct watched *item);

/* Make @item due as soon as the gap_ms of its kind allows. */
void watched_touch(struct watched *item);

/* Make @item due at the next multiple of @period_ms, as controller_tick() does. */
void watched_tick(struct watched *item, int64_t period_ms);

/* Return true if a check of @item has been asked for. */
bool watched_is_due(const struct watched *item);

/* Propose a change, unless one of @item is under way. The item is due again once it has an answer,
 * and after a pause if that is a failure. */
void watched_propose(struct watched *item, enum change_kind kind, const void *body);

/* Free @item once it is idle, unless it becomes due before. It stays valid during this callback. */
void watched_forget(struct watched *item);

#endif
