/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_container - converts a task's struct spec to the container_spec that this node runs.
 *
 * Its container_options pass through as they are, but for names and networks. Pure, any thread.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_CONTAINER_H
#define WHERRY_NODE_TASK_AGENT_TASK_CONTAINER_H

#include "runtime/container/container.h"
#include "store/model.h"

struct task_facts;

/* "web.wherry.internal" is what "web" is to our name server, and never asked outside. */
#define CONTAINER_DOMAIN "wherry.internal"

/* What a container is made of. All borrowed. */
struct container_of {
    const struct spec *spec;
    const char *id;             /* the container's: "t42" */
    const char *image;          /* as it is here; NULL: container_image() */
    const char *hostname;       /* as container_hostname() says */
    const char *address;        /* the task's in its first network; NULL: it has none */
    const char *node_address;   /* what "host-gateway" means; NULL: nothing */
    const char *netns;          /* path of its network namespace */
    int64_t partner_task;       /* as in its row */
    const char *resolv_conf;    /* NULL: a file that points to our resolver */
    char *const *mount_sources; /* each mount's directory here; NULL: the spec's; "": left out */
    char *const *file_sources;  /* of each config, then of each secret: its file here */
    int64_t step;               /* whose mounts and files it gets (store/spec/pre_start.h) */
    const char *scratch_owner;  /* the container that has its scratch directories */
    /* For spec.expand; NULL: none. */
    const struct task_facts *facts;
    /* Each mount's, or zeroed; NULL: none is a host directory. */
    const struct volume *volumes;
};

/* Fill @ret_spec, which owns what it holds: record_release(&container_spec_type, …). */
void task_container(const struct container_of *from, struct container_spec *ret_spec);

/* The host name of @task, "web-2" unless its spec has one or is stateful. If the service's name is
 * too long for that, the host name starts like it, and is stable and unique. The caller frees
 * it. */
char *container_hostname(const struct spec *spec, const struct task *task);

/* Return $(task.name) as a new string. It is the host name, but with lifecycle.unique_names it is
 * "web-1-t42" even if the spec has a hostname. */
char *container_task_name(const struct spec *spec, const struct task *task);

/* The name its image is fetched and found by: with the digest where the deploy found one. */
const char *container_image(const struct spec *spec);

#endif
