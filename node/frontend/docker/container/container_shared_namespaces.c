/* SPDX-License-Identifier: Apache-2.0 */
/* The namespaces that a container shares with another one: --network, --pid and --ipc. */
#include "node/frontend/docker/container/container_internal.h"
#include "node/task/agent/task_container.h"

#define PREFIX "container:"

/* As in Docker, sharing with a container that shares itself leads to the namespace's owner. */
static int share_network(struct daemon *d, const struct docker_container *other, struct spec *spec,
                         struct err *err)
{
    cleanup_of(task) struct task host = {0};
    const struct task *task = &other->task;
    if (other->spec.options.network_host) {
        spec->options.network_host = true;
        return docker_place_with(d, other, spec, err);
    }
    if (store_get(d->store, TABLE_TASK, task->network_task ? task->network_task : task->id, &host) <
            0 ||
        host.desired != DESIRED_RUN)
        return err_set(err, ERR_INVALID,
                       "cannot share the network of %.100s: that container has no network",
                       other->name);
    if (host.slot != 1 || other->spec.mode != MODE_REPLICATED)
        return err_set(err, ERR_INVALID,
                       "cannot share the network of %.100s: only the first task of a replicated "
                       "service can be joined; use 'docker exec' instead",
                       other->name);
    spec->network_of = str_copy(host.service);
    spec->network_stack = str_equal(host.stack, SOLO_STACK) ? NULL : str_copy(host.stack);
    return 0;
}

/* Tools compare the mode with the other's ID, and a name may change. */
static void keep_id(struct docker_request *q, const char *key, const struct docker_container *other)
{
    json_object_set_new(docker_json_get(q->body, "HostConfig"), key,
                        json_sprintf(PREFIX "%s", other->id));
}

static int read_network(struct docker_request *q, struct spec *spec, struct err *err)
{
    const char *mode = docker_json_string(q->body, "HostConfig.NetworkMode");
    struct docker_container other;
    if (!str_starts(mode, PREFIX))
        return 0;
    if (docker_container_find_now(q, mode + strlen(PREFIX), &other, err) < 0)
        return err->code;
    int rv = share_network(q->daemon, &other, spec, err);
    keep_id(q, "NetworkMode", &other);
    if (!*str_or_empty(spec->hostname) && !str_equal(spec->options.uts, "host")) {
        free(spec->hostname);
        spec->hostname = task_container_hostname(&other.spec, &other.task);
    }
    docker_container_release(&other);
    return rv;
}

/* Turn a *@mode of "container:NAME" into *@ret_of. */
static int read_joined(struct docker_request *q, struct spec *spec, const char *key, char **mode,
                       char **ret_of, struct err *err)
{
    struct docker_container other;
    if (!str_starts(str_or_empty(*mode), PREFIX))
        return 0;
    if (docker_container_find_now(q, *mode + strlen(PREFIX), &other, err) < 0)
        return err->code;
    free(steal(mode));
    keep_id(q, key, &other);
    *ret_of = str_copy(other.local);
    int rv = docker_place_with(q->daemon, &other, spec, err);
    docker_container_release(&other);
    return rv;
}

int docker_shared_read(struct docker_request *q, struct spec *spec, struct err *err)
{
    if (read_network(q, spec, err) < 0 ||
        read_joined(q, spec, "PidMode", &spec->options.pid, &spec->pid_of, err) < 0)
        return err->code;
    return read_joined(q, spec, "IpcMode", &spec->options.ipc, &spec->ipc_of, err);
}
