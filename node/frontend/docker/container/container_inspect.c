/* SPDX-License-Identifier: Apache-2.0 */
/* GET /containers/{id}/json: the state's view, completed by the container's node. */
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/task_inspect.h"
#include "node/task/agent/task_container.h"

enum {
    SHM_BYTES = 64 << 20,
};

static const char empty_values[] =
    "{\"ResolvConfPath\":\"\",\"HostnamePath\":\"\",\"HostsPath\":\"\",\"MountLabel\":\"\","
    "\"ProcessLabel\":\"\"}";

static const char empty_host_values[] =
    "{\"ContainerIDFile\":\"\",\"VolumeDriver\":\"\",\"VolumesFrom\":null,\"Links\":null,"
    "\"SecurityOpt\":null,\"Isolation\":\"\",\"Cgroup\":\"\",\"CgroupParent\":\"\","
    "\"CpuPeriod\":0,\"CpuQuota\":0,\"CpuRealtimePeriod\":0,\"CpuRealtimeRuntime\":0,"
    "\"CpusetMems\":\"\",\"DeviceRequests\":null,\"MemorySwappiness\":null,\"Ulimits\":null,"
    "\"BlkioWeightDevice\":null,\"BlkioDeviceReadBps\":null,\"BlkioDeviceWriteBps\":null,"
    "\"BlkioDeviceReadIOps\":null,\"BlkioDeviceWriteIOps\":null}";

static const char empty_network_values[] = "{\"SandboxID\":\"\",\"SandboxKey\":\"\"}";

static void add_missing(json_t *object, const char *text)
{
    json_auto_t *values = json_loads(text, 0, NULL);
    json_object_update_missing(object, values);
}

static void complete_host(json_t *host)
{
    add_missing(host, empty_host_values);
    if (docker_json_int(host, "ShmSize") == 0)
        json_object_set_new(host, "ShmSize", json_integer(SHM_BYTES));
    if (!*docker_json_string(host, "IpcMode"))
        json_object_set_new(host, "IpcMode", json_string("private"));
    if (str_equal(docker_json_string(host, "NetworkMode"), "default"))
        json_object_set_new(host, "NetworkMode", json_string(SOLO_NETWORK));
}

/* An empty entrypoint stays a list where it overrides the image's. */
static void complete_config(json_t *config, const struct image_record *image)
{
    if (image->entrypoint_n == 0 && json_array_size(docker_json_get(config, "Entrypoint")) == 0)
        json_object_set_new(config, "Entrypoint", json_null());
    for (size_t i = 0; i < image->volumes_n; i++)
        json_object_set_new(docker_json_get(config, "Volumes"), str_or_empty(image->volumes[i]),
                            json_object());
}

/* Those of --mount are listed, those of --tmpfs are not. */
static void add_tmpfs_mounts(json_t *json)
{
    const json_t *mount, *given = docker_json_get(json, "HostConfig.Mounts");
    JSON_EACH (mount, given)
        if (str_equal(docker_json_string(mount, "Type"), "tmpfs"))
            json_array_append_new(docker_json_get(json, "Mounts"),
                                  json_pack("{ss ss ss ss sb ss}", "Type", "tmpfs", "Source", "",
                                            "Destination", docker_json_string(mount, "Target"),
                                            "Mode", "", "RW", !docker_json_bool(mount, "ReadOnly"),
                                            "Propagation", ""));
}

/* Add the missing defaults to @json, a container's `docker inspect` output, so that templates and
 * tools find every key. @image may be NULL. */
static void docker_inspect_add_defaults(json_t *json, const struct image_record *image)
{
    add_missing(json, empty_values);
    add_missing(docker_json_get(json, "NetworkSettings"), empty_network_values);
    complete_host(docker_json_get(json, "HostConfig"));
    if (image)
        complete_config(docker_json_get(json, "Config"), image);
    add_tmpfs_mounts(json);
}

static bool member_is_down(struct daemon *d, const struct docker_container *c)
{
    cleanup_of(node) struct node node = {0};
    return store_get(d->store, TABLE_NODE, c->task.node_id, &node) == 0 && node.status != NODE_UP;
}

const char *docker_container_status(struct daemon *d, const struct docker_container *c)
{
    const struct task *t = &c->task;
    const char *seen = str_equal(c->info.state, "lost") ? "exited" : c->info.state;
    /* Its node says "running" a moment before a command can be run in it. */
    if (t->id != 0 && (t->run == 0 || (t->run == 1 && t->state == TASK_STARTING)))
        return "created";
    if (t->run == 1 && t->ready &&
        reason_is_failed_start(legacy_reason_of_task(t->reason, str_or_empty(t->message))))
        return "created";
    if (t->id == 0 || str_equal(seen, "paused") || str_equal(seen, "running"))
        return seen ? seen : "dead";
    if (t->ready || task_is_terminal(t->state))
        return "exited";
    if (member_is_down(d, c))
        return "dead";
    if (t->state == TASK_RUNNING)
        return seen && !docker_container_sleeps(c, seen) ? seen : "running";
    return "restarting";
}

static json_t *show_state(struct daemon *d, const struct docker_container *c)
{
    const struct task *t = &c->task;
    const char *status = docker_container_status(d, c), *message = str_or_empty(t->message);
    bool paused = str_equal(status, "paused"), restarting = str_equal(status, "restarting");
    bool runs = paused || str_equal(status, "running"), dead = str_equal(status, "dead");
    bool failed = reason_is_failed_start(legacy_reason_of_task(t->reason, message)) ||
                  (t->run == 0 && t->attempts > 0);
    int64_t code = t->id == 0 || t->state == TASK_RUNNING ? c->info.exit_code : t->exit_code;
    json_t *state = json_pack(
        "{ss sb sb sb sb sb sI sI so so so}", "Status", status, "Running", runs || restarting,
        "Paused", paused, "Restarting", restarting, "OOMKilled", c->info.oom_killed, "Dead", dead,
        "Pid", (json_int_t)c->info.pid, "ExitCode", (json_int_t)(runs ? 0 : code), "Error",
        dead        ? json_sprintf("its node %s is down", c->node)
        : !*c->node ? json_string("waiting for a node: see 'wherry ps " SOLO_STACK "'")
                    : docker_json_text(failed ? message : ""),
        "StartedAt", docker_json_time(c->info.started_ms), "FinishedAt",
        docker_json_time(c->info.finished_ms));
    if (!str_equal(status, "created"))
        swarm_json_put(state, "Health", docker_health_show(d, c, runs));
    return state;
}

static void set_default(json_t *object, const char *key, const char *text)
{
    if (!*docker_json_string(object, key))
        json_object_set_new(object, key, docker_json_text(text));
}

static void add_image(json_t *config, const struct spec *spec, const struct image_record *image)
{
    for (size_t i = 0; i < image->env_n; i++) {
        const char *text = str_or_empty(image->env[i]);
        bool own = false;
        for (size_t k = 0; k < spec->environment_n; k++)
            own |= strncmp(spec->environment[k], text, strcspn(text, "=") + 1) == 0;
        for (size_t k = 0; k < spec->options.unset_env_n; k++) {
            const char *name = str_or_empty(spec->options.unset_env[k]);
            own |= str_starts(text, name) && text[strlen(name)] == '=';
        }
        if (!own)
            json_array_append_new(docker_json_get(config, "Env"), docker_json_text(text));
    }
    for (size_t i = 0; i < image->exposed_n; i++)
        json_object_set_new(docker_json_get(config, "ExposedPorts"), image->exposed[i],
                            json_object());
    if (!spec->entrypoint_set)
        json_object_set_new(config, "Entrypoint",
                            docker_json_strings(image->entrypoint, image->entrypoint_n));
    if (!spec->entrypoint_set && !spec->command_set)
        json_object_set_new(config, "Cmd", docker_json_strings(image->cmd, image->cmd_n));
    set_default(config, "User", image->user);
    set_default(config, "WorkingDir", image->working_dir);
}

void docker_size_show(const struct docker_container *c, json_t *json)
{
    if (!c->measured)
        return;
    json_object_set_new(json, "SizeRw", json_integer(c->size_bytes));
    json_object_set_new(json, "SizeRootFs", json_integer(c->size_bytes + c->image_bytes));
}

/* The node knows what the image adds. Compose waits for health only if this is set. */
static void add_healthcheck(json_t *config, const struct docker_container *c)
{
    json_t *check = docker_healthcheck_show(health_is_checked(&c->details.check) ? &c->details.check
                                                                                 : &c->spec.health);
    const json_t *given = docker_json_get(config, "Healthcheck");
    if (!check && !given && c->task.health != HEALTH_NONE)
        check = json_object(); /* its node does not tell; to Docker this means "the image's" */
    if (check && json_array_size(docker_json_get(given, "Test")) == 0)
        json_object_set(config, "Healthcheck", check);
    json_decref(check);
}

/* The file of the last run. A path of another node would only mislead. */
static json_t *log_path(struct daemon *d, const struct docker_container *c)
{
    if (!str_equal(c->node, d->name) || c->info.run == 0 ||
        str_equal(c->spec.options.logging.driver, "none"))
        return json_string("");
    return json_sprintf("%s/containers/%s/log/%" PRId64 ".log", d->data_dir, c->local, c->info.run);
}

json_t *docker_container_show(struct daemon *d, const struct docker_container *c,
                              const struct image_record *image)
{
    const struct task *t = &c->task;
    json_t *config = docker_config_show(&c->spec), *args = json_array();
    json_t *host = json_incref(json_object_get(config, "HostConfig"));
    cleanup_free char *hostname = t->id ? task_container_hostname(&c->spec, t) : str_copy(c->name);
    json_object_del(config, "HostConfig");
    json_object_set_new(config, "Labels", docker_container_labels(d, c));
    set_default(config, "Hostname", hostname);
    add_healthcheck(config, c);
    if (image)
        add_image(config, &c->spec, image);
    json_array_extend(args, docker_json_get(config, "Entrypoint"));
    json_array_extend(args, docker_json_get(config, "Cmd"));
    json_t *path = docker_json_text(docker_json_string(json_array_get(args, 0), ""));
    json_array_remove(args, 0);
    json_t *net =
        docker_networks_show(d, c, t->ready ? NULL : docker_json_get(config, "ExposedPorts"));
    const char *first = json_object_iter_key(json_object_iter(docker_json_get(net, "Networks")));
    set_default(host, "NetworkMode", first ? first : "none");
    int64_t since = !spec_is_standalone(&c->spec) ? 1
                    : c->spec.solo.run            ? c->spec.solo.run
                                                  : c->details.first_run;
    int64_t run = t->id ? t->run : c->info.run;
    const char *digest =
        image ? image->digest : strstr(str_or_empty(c->spec.image_digest), "sha256:");
    return json_pack("{ss so so so so so so sI ss ss so s[] s{ss s{}} so so so so}", "Id", c->id,
                     "Name", json_sprintf("/%s", c->name), "Created",
                     docker_json_time(t->created_ms ? t->created_ms : c->info.started_ms), "Path",
                     path, "Args", args, "State", show_state(d, c), "Image",
                     docker_json_text(digest), "RestartCount",
                     (json_int_t)(since > 0 && run > since ? run - since : 0), "Driver", "overlay2",
                     "Platform", "linux", "LogPath", log_path(d, c), "ExecIDs", "GraphDriver",
                     "Name", "overlay2", "Data", "HostConfig", host, "Config", config, "Mounts",
                     docker_mounts_of(d, c), "NetworkSettings", net);
}

/* Ansible recreates a container that has labels which the playbook does not name. Other clients
 * keep the label that reports the node: 0.9.0 offered it. */
static void hide_added_labels(const struct docker_request *q, json_t *labels)
{
    const struct docker_container *c = q->container;
    if (!spec_is_standalone(&c->spec) ||
        !str_starts(str_or_empty(http_header(q->http, "User-Agent")), "ansible"))
        return;
    json_object_del(labels, DOCKER_SCHEDULED_LABEL);
    if (!pair_get(c->spec.labels, c->spec.labels_n, SOLO_NODE_LABEL))
        json_object_del(labels, SOLO_NODE_LABEL);
}

static void on_image(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct image_record *image = reply;
    struct docker_container *c = q->container;
    (void)arg;
    if (!err && image)
        c->image_bytes = image->unpacked_bytes ? image->unpacked_bytes : image->size_bytes;
    json_t *json = docker_container_show(q->daemon, c, image);
    task_inspect_show(q->daemon, c, image, json);
    docker_size_show(c, json);
    json_object_set_new(json, "AppArmorProfile", docker_json_text(c->details.apparmor_profile));
    docker_inspect_add_defaults(json, image);
    hide_added_labels(q, docker_json_get(json, "Config.Labels"));
    docker_request_answer(q, 200, json);
}

static void on_measured(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct container_diff_reply *diff = reply;
    struct docker_container *c = q->container;
    (void)arg;
    c->measured = !err && diff;
    c->size_bytes = c->measured ? diff->size_bytes : 0;
    docker_request_call(q, "image.inspect", &(struct image_request){c->info.image, c->node},
                        on_image, NULL);
}

static void on_info(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_list_reply *list = reply;
    struct docker_container *c = q->container;
    if (err || list->containers_n != 1) {
        on_image(q, err, NULL, arg);
        return;
    }
    record_release(&container_info_type, &c->info);
    record_copy(&container_info_type, list->containers, &c->info);
    record_copy(&container_details_type, &list->details, &c->details);
    if (docker_request_flag(q, "size"))
        docker_request_call(q, "container.diff", &(struct container_request){c->node, c->local},
                            on_measured, NULL);
    else
        on_measured(q, NULL, NULL, NULL);
}

static void inspect(struct docker_request *q)
{
    struct docker_container *c = q->container;
    if (!*c->node || member_is_down(q->daemon, c))
        on_image(q, NULL, NULL, NULL);
    else
        docker_request_call(q, "container.list", &(struct container_request){c->node, c->local},
                            on_info, NULL);
}

const struct docker_route docker_container_inspect_routes[] = {
    {"GET", "/containers/{}/json", inspect, "container.inspect", DOCKER_CONTAINER},
    {0},
};
