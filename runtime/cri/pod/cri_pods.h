/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_pods - the sandboxes and containers of wherry-cri, and how to look them up.
 *
 * A "sandbox" is what the containers of one Kubernetes pod share: its namespaces, network and
 * parent cgroup. The kubelet creates it first, and then creates the containers in it.
 *
 * All sandboxes and containers are kept in memory. A lookup returns a counted reference: the struct
 * stays valid until the reference is released, even if the sandbox or container is removed
 * meanwhile. The public fields never change. Read the state that does change with
 * cri_sandbox_is_ready() and cri_container_status().
 *
 *     cleanup_container struct cri_container *c = NULL;
 *     if (cri_container_find(call->cri->pods, request->container_id, &c, err) < 0)
 *         return err->code;
 *     if (cri_container_status(c).state == CRI_RUNNING)
 *         container_exec(rt, c->core_id, ...);
 *
 * Any thread. Lookups never wait for the disk or for a call that is under way.
 */
#ifndef WHERRY_RUNTIME_CRI_POD_CRI_PODS_H
#define WHERRY_RUNTIME_CRI_POD_CRI_PODS_H

#include "runtime/cri/common/cri_message.h"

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
    bool isolated;                 /* it runs on a kernel of its own (runsc, vm) */
    /* the path of its network namespace, valid while the sandbox is ready; "" means the host's
     * network */
    char *netns;
    char *cgroup; /* the parent cgroup of its containers, such as "/kubepods/burstable/pod1234" */
    int64_t created_ns;
};

struct cri_container {
    char id[CRI_ID_LENGTH + 1];
    char core_id[CRI_CORE_ID_LENGTH + 1]; /* its ID in runtime/container/; a prefix of @id */
    struct cri_sandbox *sandbox;
    CRI(ContainerConfig) *config; /* metadata and image are never NULL; envs is left out */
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

/* Set up @cri->pods: load the stored sandboxes and containers, read each container's current state,
 * and start the threads that notice exits and clean up after a crash. */
int cri_pods_open(struct cri *cri, struct err *err);

/* Stop the threads and free @cri->pods. No CRI call may be under way. Containers keep running. Does
 * nothing if @cri->pods was never opened. */
void cri_pods_close(struct cri *cri);

/* Return 0 if a new pod could get a network now. Otherwise @err says what is missing. Reads the CNI
 * configuration directory. */
int cri_pods_network_ready(struct cri *cri, struct err *err);

/* Find a sandbox or a container by its ID or a unique prefix of its ID. Returns ERR_NOTFOUND if
 * nothing matches, and ERR_INVALID if @id is empty or ambiguous. */
int cri_sandbox_find(struct cri_pods *pods, const char *id, struct cri_sandbox **ret_sandbox,
                     struct err *err);
int cri_container_find(struct cri_pods *pods, const char *id, struct cri_container **ret_container,
                       struct err *err);

/* Release a reference and set the pointer to NULL. A NULL reference is fine. */
void cri_sandbox_put(struct cri_sandbox **sandbox);
void cri_container_put(struct cri_container **container);
#define cleanup_sandbox   __attribute__((cleanup(cri_sandbox_put)))
#define cleanup_container __attribute__((cleanup(cri_container_put)))

/* All fields must match; NULL and "" match everything. IDs may be prefixes. */
struct cri_filter {
    const char *id;
    const char *sandbox_id; /* used only when listing containers */
    const void *labels;     /* a request's label_selector */
    size_t labels_n;
};

/* Return the sandboxes or containers that match @filter, oldest first, as a NULL-terminated array
 * of references. A NULL @filter matches everything. */
struct cri_sandbox **cri_sandbox_list(struct cri_pods *pods, const struct cri_filter *filter);
struct cri_container **cri_container_list(struct cri_pods *pods, const struct cri_filter *filter);

/* Release all references in an array from cri_sandbox_list() or cri_container_list(), and free the
 * array. */
void cri_sandbox_list_free(struct cri_sandbox **list);
void cri_container_list_free(struct cri_container **list);

/* Set *@ret_address to the first IP address that CNI gave @sandbox. Returns false if the sandbox
 * has no address. */
bool cri_sandbox_address(const struct cri_sandbox *sandbox, struct in6_addr *ret_address);

/* Return true if @sandbox is reported to clients as ready. */
bool cri_sandbox_is_ready(const struct cri_sandbox *sandbox);

/* Return a copy of the last known status of @container. */
struct cri_container_status cri_container_status(const struct cri_container *container);

#endif
