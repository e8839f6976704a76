/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/container/run_placement.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "scheduler/placement/device_fit.h"
#include "scheduler/placement/filter.h"

#define PROJECT_LABEL "com.docker.compose.project"

struct needs {
    bool machine;      /* a path, a device or a namespace of the called node */
    bool placed;       /* a volume or another container's network decides */
    bool named_volume; /* that is still to be made */
    bool anonymous_volume;
};

static struct needs needs_of(struct store *store, const struct spec *spec)
{
    const struct container_options *o = &spec->options;
    struct needs needs = {.machine =
                              o->network_host || o->devices_n > 0 || str_equal(o->pid, "host"),
                          .placed = *str_or_empty(spec->network_of) != '\0'};
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const char *source = str_or_empty(spec->mounts[i].source);
        cleanup_of(volume) struct volume volume = {0};
        needs.machine |= spec->mounts[i].kind == MOUNT_BIND && !str_ends(source, "/docker.sock");
        if (spec->mounts[i].kind != MOUNT_VOLUME || !*source)
            continue;
        store_find(store, TABLE_VOLUME, source, &volume);
        needs.placed |= volume.home_node_id != 0;
        needs.anonymous_volume |= docker_run_volume_is_anonymous(source);
        needs.named_volume |= !docker_run_volume_is_anonymous(source);
    }
    return needs;
}

static bool can_run(const struct node *node, const struct spec *spec)
{
    return node->id != 0 && !node->witness && node->status == NODE_UP &&
           node->availability == AVAILABLE_ACTIVE && filter_machine(spec, node) == NOT_REFUSED &&
           device_fit(spec, node, NULL);
}

/* The search for the node of a Compose project. */
struct search {
    struct store *store;
    const char *project;
    int64_t called_id;
    int64_t found_id;
    const struct spec *writer; /* if set, only containers that write to a path of its count */
};

static bool writes_to(const struct spec *spec, const char *path)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_BIND && !spec->mounts[i].read_only &&
            str_equal(spec->mounts[i].source, path))
            return true;
    return false;
}

static bool shares_data(const struct spec *writer, const struct spec *other)
{
    for (size_t i = 0; i < other->mounts_n; i++) {
        const char *path = str_or_empty(other->mounts[i].source);
        if (!str_ends(path, "/docker.sock") && writes_to(other, path) && writes_to(writer, path))
            return true;
    }
    return false;
}

/* If the project is on several nodes already, the called one wins. */
static void consider(struct search *s, int64_t node_id)
{
    if (s->found_id == 0 || node_id == s->called_id)
        s->found_id = node_id;
}

static void on_service(void *arg, const void *row)
{
    struct search *s = arg;
    const struct service *service = row;
    const struct spec *spec = &service->spec;
    cleanup_of(task) struct task task = {0};
    if (spec_is_standalone(spec) && !service->removed &&
        str_equal(pair_get(spec->labels, spec->labels_n, PROJECT_LABEL), s->project) &&
        !pair_get(spec->labels, spec->labels_n, SOLO_NODE_LABEL) &&
        (!s->writer || shares_data(s->writer, spec)) &&
        docker_run_task(s->store, service->id, &task) == 0)
        consider(s, task.node_id);
}

static void on_volume(void *arg, const void *row)
{
    struct search *s = arg;
    const struct volume *volume = row;
    if (volume->home_node_id != 0 &&
        str_equal(pair_get(volume->labels, volume->labels_n, PROJECT_LABEL), s->project))
        consider(s, volume->home_node_id);
}

/* The node with the project's containers or, after 'docker compose down', its volumes; else 0. */
static int64_t project_node(struct store *store, const char *project, int64_t called_id)
{
    struct search s = {.store = store, .project = project, .called_id = called_id};
    store_each(store, TABLE_SERVICE, on_service, &s);
    if (s.found_id == 0)
        store_each(store, TABLE_VOLUME, on_volume, &s);
    return s.found_id;
}

char *run_placement_data_node(struct store *store, const char *called, const struct spec *spec)
{
    const char *project = pair_get(spec->labels, spec->labels_n, PROJECT_LABEL);
    cleanup_of(node) struct node here = {0};
    cleanup_of(node) struct node there = {0};
    if (!project)
        return NULL;
    store_find(store, TABLE_NODE, called, &here);
    struct search s = {.store = store, .project = project, .called_id = here.id, .writer = spec};
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (spec->mounts[i].kind == MOUNT_VOLUME &&
            store_find(store, TABLE_VOLUME, str_or_empty(spec->mounts[i].source), &volume) == 0 &&
            volume.home_node_id != 0)
            consider(&s, volume.home_node_id);
    }
    if (s.found_id == 0)
        store_each(store, TABLE_SERVICE, on_service, &s);
    store_get(store, TABLE_NODE, s.found_id, &there);
    return there.id != here.id ? steal(&there.name) : NULL;
}

/* Its paths were written for the called node. On another one, an empty directory in place of a
 * missing one would hide that. */
static void require_paths(struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        spec->mounts[i].create_source = false;
}

char *run_placement_node(struct store *store, const char *called, struct spec *spec)
{
    const char *project = pair_get(spec->labels, spec->labels_n, PROJECT_LABEL);
    struct needs needs = needs_of(store, spec);
    cleanup_of(node) struct node here = {0};
    cleanup_of(node) struct node there = {0};
    if (spec->constraints_n > 0 || (needs.placed && !needs.machine))
        return NULL;
    if (needs.machine) {
        char *other = run_placement_data_node(store, called, spec);
        if (other)
            require_paths(spec);
        return other ? other : str_copy(called);
    }
    store_find(store, TABLE_NODE, called, &here);
    if (project)
        store_get(store, TABLE_NODE, project_node(store, project, here.id), &there);
    if (can_run(&there, spec))
        return str_copy(there.name);
    if (options_request_devices(&spec->options))
        return can_run(&here, spec) ? str_copy(called) : NULL;
    /* New volumes with different homes could never be mounted by one container. */
    if (needs.named_volume || ((project || needs.anonymous_volume) && can_run(&here, spec)))
        return str_copy(called);
    return NULL;
}
