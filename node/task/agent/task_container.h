/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_container - converts a task's struct spec to the container_spec that this node runs.
 *
 * The spec's container_options are copied unchanged, except for host names and network settings.
 * Pure, any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_CONTAINER_H
#define WHERRY_NODE_TASK_AGENT_TASK_CONTAINER_H

#include "runtime/container/container.h"
#include "store/model.h"

struct task_facts;

/* The cluster's DNS domain. Our name server treats "web.wherry.internal" like "web", and never
 * forwards such names to other servers. */
#define CONTAINER_DOMAIN "wherry.internal"

/* The inputs of task_container(). All pointers are borrowed. */
struct container_of {
    const struct spec *spec;
    const char *id;    /* the container's ID, such as "t42" */
    const char *image; /* the image's name on this node; if NULL, task_container_image() is used */
    const char *hostname;     /* the result of task_container_hostname() */
    const char *address;      /* the task's address in its first network, or NULL */
    const char *node_address; /* the address for "host-gateway" in extra_hosts, or NULL */
    const char *netns;        /* path of its network namespace */
    int64_t partner_task;     /* the ID of the task whose PID or IPC namespace it joins, or 0 */
    const char *resolv_conf;  /* the content of /etc/resolv.conf; if NULL, our resolver is used */
    bool docker_resolver;     /* our resolver has Docker's address there */
    /* The path on this node of each mount. NULL selects the source in the spec, and "" leaves the
     * mount out. */
    char *const *mount_sources;
    /* The path on this node of each config, followed by the path of each secret. */
    char *const *file_sources;
    /* The number of the init container whose mounts and files are used, or 0 for the main container
     * (store/spec/pre_start.h). */
    int64_t step;
    const char *scratch_owner; /* the ID of the container that owns the temporary directories */
    /* The variables for spec.expand (task_facts.h), or NULL. */
    const struct task_facts *facts;
    /* The volume of each mount, zeroed for a mount without one. This may be NULL if no volume is a
     * host directory. */
    const struct volume *volumes;
};

/* Fill @ret_spec from @from. The caller releases it with record_release(&container_spec_type, …).
 */
void task_container(const struct container_of *from, struct container_spec *ret_spec);

/* Return the host name of @task. It has the form "web-2", unless the spec sets a hostname or is
 * stateful. If the service's name is too long for that form, it is shortened and gets a hash, so
 * that the result is stable and unique. The caller frees the result. */
char *task_container_hostname(const struct spec *spec, const struct task *task);

/* Return $(task.name) as a new string. It is the host name, but with lifecycle.unique_names it is
 * "web-1-t42" even if the spec has a hostname. */
char *task_container_name(const struct spec *spec, const struct task *task);

/* Return the name by which the image of @spec is pulled and looked up. It includes the digest if
 * the deploy resolved one. */
const char *task_container_image(const struct spec *spec);

#endif
