/* SPDX-License-Identifier: Apache-2.0 */
/*
 * table - the sandboxes and containers in memory, as the files of pod/ and container/ see them.
 *
 * Three locks, taken in this order:
 *
 * 1. sandbox_entry.busy is held by each call that changes a sandbox or one of its containers, but
 *    not while StopContainer waits for the grace period.
 * 2. container_entry.syncing is held while a container's status is read from the core or decided.
 * 3. cri_pods.lock guards the arrays and the fields marked so. It is never held while blocking.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_TABLE_H
#define WHERRY_RUNTIME_CRI_POD_TABLE_H

#include "runtime/cri/cni/cni_result.h"
#include "runtime/cri/pod/cri_pods.h"

#include <pthread.h>
#include <stdatomic.h>

struct cri_options;
struct runtime;

/*
 *     CREATING → READY → NOT_READY → REMOVED
 *         └────→ ABANDONED ──┴──────────┘       to NOT_READY if it cannot be cleaned up
 *
 * Clients see only READY and NOT_READY.
 */
enum sandbox_phase {
    SANDBOX_CREATING,
    SANDBOX_ABANDONED, /* its creation failed or was cut short; its name is free */
    SANDBOX_READY,
    SANDBOX_NOT_READY,
    SANDBOX_REMOVED,
};

struct sandbox_entry {
    struct cri_sandbox sandbox;
    struct cri_pods *pods;
    struct arena arena; /* has what @sandbox points to */
    atomic_int references;
    char *runtime;    /* the OCI runtime's name in the core */
    char *dir;        /* in the run directory */
    char *guest;      /* the core's ID of the holder of its guest (sandbox_guest.h), or NULL */
    bool owns_cgroup; /* nobody had made its cgroup, so nobody else removes it */

    pthread_mutex_t busy;
    bool complete;   /* its creation ended; under @busy */
    json_t *network; /* the CNI attachment (cni.h), NULL once deleted; under @busy */

    enum sandbox_phase phase;       /* under cri_pods.lock */
    struct cni_addresses addresses; /* likewise */
};

struct container_entry {
    struct cri_container container;
    struct sandbox_entry *sandbox;
    struct arena arena; /* has what @container points to */
    atomic_int references;
    char *image_ref; /* "repository@sha256:HEX" */

    pthread_mutex_t syncing;
    atomic_bool stale; /* the watcher must look at it again soon */

    /* Changed under both @syncing and cri_pods.lock; read under either. */
    bool removed;
    struct cri_container_status status;
    CRI(LinuxContainerResources) *resources; /* those in force */
    struct arena resources_arena;
    CRI(ContainerUser) *user; /* NULL until it was started */
};

struct cri_pods {
    struct runtime *rt;
    const struct cri_options *options;
    char *records_dir; /* ID.json of each sandbox */
    char *run_dir;     /* a directory for each sandbox */
    char *netns_dir;
    struct watcher *watcher;

    pthread_mutex_t lock;
    pthread_cond_t exited; /* a container's status changed; by CLOCK_MONOTONIC */
    struct sandbox_entry **sandboxes;
    size_t sandboxes_n;
    struct container_entry **containers;
    size_t containers_n;
};

/* Hold @mutex until the end of the scope. */
#define SCOPED_LOCK(mutex)          SCOPED_LOCK_AT(mutex, __LINE__)
#define SCOPED_LOCK_AT(mutex, line) SCOPED_LOCK_NAMED(mutex, line)
#define SCOPED_LOCK_NAMED(mutex, line)                                                             \
    __attribute__((cleanup(scoped_unlock), unused)) pthread_mutex_t *held_##line =                 \
        scoped_lock(mutex)

/* Lock @mutex and return it, for SCOPED_LOCK. */
pthread_mutex_t *scoped_lock(pthread_mutex_t *mutex);

/* Unlock it at the end of that scope. */
void scoped_unlock(pthread_mutex_t **mutex);

/* The entry that a public struct is part of. */
struct sandbox_entry *sandbox_entry_of(const struct cri_sandbox *sandbox);
struct container_entry *container_entry_of(const struct cri_container *container);

/* True for CRI_ID_LENGTH hexadecimal digits. */
bool table_id_is_valid(const char *id);

/* A new entry with one reference, in no table yet. A NULL @id is drawn at random. */
struct sandbox_entry *sandbox_entry_new(struct cri_pods *pods, const char *id);
struct container_entry *container_entry_new(struct sandbox_entry *sandbox, const char *id);

/* Reserve the name of a new sandbox and add it. ERR_EXISTS if the name is taken. */
int table_reserve_sandbox(struct sandbox_entry *entry, struct err *err);

/* Add an entry, with a reference of the table's own, or take it out again. */
void table_add_sandbox(struct sandbox_entry *entry);
void table_remove_sandbox(struct sandbox_entry *entry);
void table_add_container(struct container_entry *entry);
void table_remove_container(struct container_entry *entry);

/* The current phase of @entry. */
enum sandbox_phase sandbox_phase(const struct sandbox_entry *entry);

/* Move @entry to @phase. */
void sandbox_set_phase(struct sandbox_entry *entry, enum sandbox_phase phase);

/* As cri_sandbox_list(), for all in @phase. */
struct cri_sandbox **table_sandboxes_in(struct cri_pods *pods, enum sandbox_phase phase);

/* As cri_container_list(), for those of @sandbox. */
struct cri_container **table_containers_of(const struct sandbox_entry *sandbox);

/* True if another sandbox has the cgroup of @entry. With @owned, only one that owns it counts. */
bool table_shares_cgroup(const struct sandbox_entry *entry, bool owned);

#endif
