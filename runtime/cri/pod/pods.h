/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pods - the sandboxes and containers of wherry-cri, and how to look them up.
 *
 * All of them are in memory. A lookup returns a counted reference: the struct stays valid until it
 * is put back, even if the sandbox or container is removed meanwhile. Its public fields never
 * change; what changes is read with cri_sandbox_is_ready() and cri_container_status().
 *
 *     cleanup_container struct cri_container *c = NULL;
 *     if (cri_container_find(call->cri->pods, request->container_id, &c, err) < 0)
 *         return err->code;
 *     if (cri_container_status(c).state == CRI_RUNNING)
 *         container_exec(rt, c->core_id, ...);
 *
 * Any thread. Lookups never wait for the disk or for a call that is under way.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_PODS_H
#define WHERRY_RUNTIME_CRI_POD_PODS_H

#include "runtime/cri/common/message.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct cri;
struct cri_pods;
struct err;
struct in6_addr;

#define CRI_CREATED CRI_ENUM(CONTAINER_STATE, CONTAINER_CREATED)
#define CRI_RUNNING CRI_ENUM(CONTAINER_STATE, CONTAINER_RUNNING)
#define CRI_EXITED  CRI_ENUM(CONTAINER_STATE, CONTAINER_EXITED)

enum {
    CRI_ID_LENGTH = 64, /* hexadecimal digits, as log collectors expect */
    CRI_CORE_ID_LENGTH = 32,
};

struct cri_sandbox {
    char id[CRI_ID_LENGTH + 1];
    CRI(PodSandboxConfig) *config; /* its metadata is never NULL */
    char *handler;                 /* the runtime class; "": the default */
    bool isolated;                 /* its containers have a kernel of their own (runsc, vm) */
    char *netns;  /* path of its network namespace while it is ready; "": the host's */
    char *cgroup; /* the pod's, "/kubepods/burstable/pod1234"; its containers are below it */
    int64_t created_ns;
};

struct cri_container {
    char id[CRI_ID_LENGTH + 1];
    char core_id[CRI_CORE_ID_LENGTH + 1]; /* for runtime/container/; the start of @id */
    struct cri_sandbox *sandbox;
    CRI(ContainerConfig) *config; /* its metadata and image are never NULL; no envs */
    char *image_id;               /* as the image service reports it */
    char *log_path;               /* absolute; "": no log */
    int64_t created_ns;
};

struct cri_container_status {
    CRI(ContainerState) state;
    pid_t pid; /* while it runs */
    int64_t started_ms, finished_ms;
    int exit_code;
    char reason[16]; /* "OOMKilled" */
    char message[240];
};

/* Set @cri->pods: load the records, find out what became of each container, and start the threads
 * that notice exits and clean up after a crash. */
int cri_pods_open(struct cri *cri, struct err *err);

/* Stop the threads and free @cri->pods, once no call is under way. Containers run on. Fine if it is
 * not open. */
void cri_pods_close(struct cri *cri);

/* 0 when a pod could get a network now; otherwise @err says what is missing. Reads the CNI
 * configuration directory. */
int cri_pods_network_ready(struct cri *cri, struct err *err);

/* Find one by its ID or a unique prefix. ERR_NOTFOUND without a match, ERR_INVALID for an empty or
 * ambiguous @id. */
int cri_sandbox_find(struct cri_pods *pods, const char *id, struct cri_sandbox **ret_sandbox,
                     struct err *err);
int cri_container_find(struct cri_pods *pods, const char *id, struct cri_container **ret_container,
                       struct err *err);

/* Put a reference back and set it to NULL. A NULL reference is fine. */
void cri_sandbox_put(struct cri_sandbox **sandbox);
void cri_container_put(struct cri_container **container);
#define cleanup_sandbox   __attribute__((cleanup(cri_sandbox_put)))
#define cleanup_container __attribute__((cleanup(cri_container_put)))

/* All fields must match; NULL and "" match everything. IDs may be prefixes. */
struct cri_filter {
    const char *id;
    const char *sandbox_id; /* for containers */
    const void *labels;     /* a request's label_selector */
    size_t labels_n;
};

/* Those that match @filter (NULL: all), oldest first, as a NULL-terminated array of references. */
struct cri_sandbox **cri_sandbox_list(struct cri_pods *pods, const struct cri_filter *filter);
struct cri_container **cri_container_list(struct cri_pods *pods, const struct cri_filter *filter);

/* Put back all references of such an array, and free it. */
void cri_sandbox_list_free(struct cri_sandbox **list);
void cri_container_list_free(struct cri_container **list);

/* The first address that CNI gave it. False if it has none. */
bool cri_sandbox_address(const struct cri_sandbox *sandbox, struct in6_addr *ret_address);

/* True if clients see it as ready. */
bool cri_sandbox_is_ready(const struct cri_sandbox *sandbox);

/* A copy of its last known status. */
struct cri_container_status cri_container_status(const struct cri_container *container);

#endif
