/* SPDX-License-Identifier: Apache-2.0 */
/* Derives Docker's events from changes of the state. For each row, it remembers what was last
 * reported. */
#include "node/frontend/docker/common/docker_event.h"

#include "base/container/container_signal.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/image/docker_catalog.h"
#include "node/frontend/docker/swarm/docker_network.h"

#include <signal.h>

enum {
    EXIT_NODE_DOWN = 255,   /* as Docker reports a container that was lost with its machine */
    REPORT_WAIT_MS = 10000, /* for a node that is back to report what became of its tasks */
};

struct comparison {
    const struct docker_request *request;
    json_t *before, *now; /* notes by "container 42" */
    int64_t *again_ms;    /* lowered to when a comparison is due without a change */
};

static json_t *container_actor(struct daemon *d, const struct docker_container *c)
{
    json_t *attributes = docker_container_labels(d, c);
    json_object_set_new(attributes, "name", docker_json_text(c->name));
    json_object_set_new(attributes, "image",
                        docker_json_text(docker_catalog_familiar(str_or_empty(c->spec.image))));
    return json_pack("{ss so}", "ID", c->id, "Attributes", attributes);
}

static json_t *named_actor(const char *id, const char *name)
{
    return json_pack("{so s{so}}", "ID", docker_json_text(id), "Attributes", "name",
                     docker_json_text(name));
}

json_t *docker_event_actor(const struct docker_request *q)
{
    return container_actor(q->daemon, q->container);
}

void docker_event_kill(const struct docker_request *q, const char *name)
{
    int number =
        container_signal_number(str_or_empty(name ? name : q->container->spec.stop_signal));
    json_auto_t *actor = docker_event_actor(q);
    json_object_set_new(docker_json_get(actor, "Attributes"), "signal",
                        json_sprintf("%d", number ? number : SIGTERM));
    docker_event(q, "container", "kill", q->container->task.stack, actor);
}

void docker_event_container(const struct docker_request *q)
{
    static const char *const actions[] = {"stop",    "restart", "pause",
                                          "unpause", "update",  "resize"};
    for (size_t i = 0; q->route && q->daemon->waiters && i < ARRAY_SIZE(actions); i++) {
        if (!str_equal(basename(q->route->path), actions[i]))
            continue;
        json_auto_t *actor = docker_event_actor(q);
        docker_event(q, "container", actions[i], q->container->task.stack, actor);
    }
}

void docker_event_image(const struct docker_request *q, const char *action, const char *id,
                        const char *name)
{
    json_auto_t *actor = named_actor(id, docker_catalog_familiar(name));
    docker_event(q, "image", action, "", actor);
}

/* With the further attribute @key, unless that is NULL. @value is taken. */
static void tell(const struct comparison *c, const json_t *note, const char *action,
                 const char *key, json_t *value)
{
    json_t *usual = docker_json_get(note, "actor");
    json_auto_t *actor = key ? json_deep_copy(usual) : json_incref(usual);
    if (key)
        json_object_set_new(docker_json_get(actor, "Attributes"), key, value);
    if (c->before)
        docker_event(c->request, docker_json_string(note, "type"), action,
                     docker_json_string(note, "stack"), actor);
}

/* Carry a row's note over; a new one has no actor yet. */
static json_t *note_of(const struct comparison *c, const char *type, int64_t id, const char *stack)
{
    cleanup_free char *key = str_printf("%s %" PRId64, type, id);
    json_t *note = json_incref(json_object_get(c->before, key));
    if (!note)
        note = json_pack("{ss so}", "type", type, "stack", docker_json_text(stack));
    json_object_set_new(c->now, key, note);
    return note;
}

/* True when that changes the note. */
static bool set(json_t *note, const char *key, int64_t value)
{
    return docker_json_int(note, key) != value &&
           json_object_set_new(note, key, json_integer(value)) == 0;
}

/* Record @action of a network or volume, whose @actor names the container of @note. */
static void tell_use(const struct comparison *c, const json_t *note, const char *type,
                     const char *action, const json_t *actor)
{
    if (c->before)
        docker_event(c->request, type, action, docker_json_string(note, "stack"), actor);
}

static void tell_network(const struct comparison *c, const json_t *note, const char *action,
                         const char *id, const json_t *network)
{
    json_auto_t *actor =
        json_pack("{ss s{ss ss ss}}", "ID", id, "Attributes", "container",
                  docker_json_string(note, "actor.ID"), "name", docker_json_string(network, "name"),
                  "type", docker_json_string(network, "type"));
    tell_use(c, note, "network", action, actor);
}

/* The container of @note is now in the networks of @task; NULL: in none. */
static void compare_networks(const struct comparison *c, json_t *note, const struct task *task)
{
    struct daemon *d = c->request->daemon;
    json_t *old = json_object_get(note, "networks"), *now = json_object(), *network;
    const char *id;
    for (size_t i = 0; task && i < task->addresses_n; i++) {
        cleanup_of(network) struct network row = {0};
        if (store_get(d->store, TABLE_NETWORK, task->addresses[i].network_id, &row) == 0)
            json_object_set_new(now, swarm_id(d, TABLE_NETWORK, row.id).text,
                                json_pack("{ss so}", "name", row.name, "type",
                                          docker_json_text(docker_network_driver(&row))));
    }
    json_object_foreach (old, id, network) {
        if (!json_object_get(now, id))
            tell_network(c, note, "disconnect", id, network);
    }
    json_object_foreach (now, id, network) {
        if (!json_object_get(old, id))
            tell_network(c, note, "connect", id, network);
    }
    json_object_set_new(note, "networks", now);
}

static void tell_volumes(const struct comparison *c, const json_t *note, const char *action)
{
    const json_t *volume;
    JSON_EACH (volume, json_object_get(note, "volumes")) {
        json_auto_t *actor =
            json_pack("{ss s{ss ss ss ss}}", "ID", docker_json_string(volume, "name"), "Attributes",
                      "container", docker_json_string(note, "actor.ID"), "driver", "local",
                      "destination", docker_json_string(volume, "target"), "read/write",
                      docker_json_bool(volume, "rw") ? "true" : "false");
        tell_use(c, note, "volume", action, actor);
    }
}

static json_t *volumes_of(struct daemon *d, const struct docker_container *container)
{
    json_auto_t *mounts = docker_mounts_of(d, container);
    json_t *volumes = json_array();
    const json_t *mount;
    JSON_EACH (mount, mounts)
        if (*docker_json_string(mount, "Name"))
            json_array_append_new(volumes,
                                  json_pack("{ss ss sb}", "name", docker_json_string(mount, "Name"),
                                            "target", docker_json_string(mount, "Destination"),
                                            "rw", docker_json_bool(mount, "RW")));
    return volumes;
}

static void tell_start(const struct comparison *c, json_t *note, const struct task *task)
{
    set(note, "running", true);
    set(note, "health", HEALTH_NONE);
    compare_networks(c, note, task);
    tell_volumes(c, note, "mount");
    tell(c, note, "start", NULL, NULL);
}

static void tell_end(const struct comparison *c, json_t *note, int64_t code)
{
    if (!set(note, "running", false))
        return;
    compare_networks(c, note, NULL);
    tell_volumes(c, note, "unmount");
    tell(c, note, "die", "exitCode", json_sprintf("%" PRId64, code));
}

static void describe_task(const struct comparison *c, json_t *note, const struct task *task)
{
    json_auto_t *old = json_incref(docker_json_get(note, "actor.Attributes.name"));
    struct docker_container container;
    docker_container_of(c->request->daemon, task, &container);
    container.task.desired = DESIRED_RUN; /* its last events keep its container_name */
    if (!old || container.spec.image) {
        json_object_set_new(note, "actor", container_actor(c->request->daemon, &container));
        json_object_set_new(note, "volumes", volumes_of(c->request->daemon, &container));
        int number = container_signal_number(str_or_empty(container.spec.stop_signal));
        set(note, "signal", number ? number : SIGTERM);
    }
    if (!old)
        tell(c, note, "create", NULL, NULL);
    else if (!json_equal(old, docker_json_get(note, "actor.Attributes.name")))
        tell(c, note, "rename", "oldName", json_sprintf("/%s", json_string_value(old)));
    docker_container_release(&container);
}

/* A node that is back may have been rebooted, and the row of its task then still describes the
 * run that was lost. One that was only cut off has nothing to report, so the wait is limited. */
static bool awaits_report(const struct comparison *c, json_t *note)
{
    if (!docker_json_int(note, "due"))
        set(note, "due", clock_boot_ms() + REPORT_WAIT_MS);
    int64_t left_ms = docker_json_int(note, "due") - clock_boot_ms();
    if (left_ms > 0 && left_ms < *c->again_ms)
        *c->again_ms = left_ms;
    return left_ms > 0;
}

static void compare_health(const struct comparison *c, json_t *note, const struct task *task)
{
    const enum task_health health = docker_health_of(c->request->daemon, task);
    /* Also when it returns to having none, so that proxies look again. */
    if (set(note, "health", health) && health != HEALTH_STARTING)
        tell(c, note,
             health == HEALTH_UNHEALTHY ? "health_status: unhealthy" : "health_status: healthy",
             NULL, NULL);
}

/* The task's row says what its node reported last, so it is "running" on a node that is down. */
static void compare_run(const struct comparison *c, json_t *note, const struct task *task)
{
    bool down = docker_json_int(note, "down");
    bool begun = task->state >= TASK_WAITING && task->state != TASK_STARTING;
    /* A node may report a new run just before it counts as up again. */
    bool early = down && task->state == TASK_RUNNING && docker_json_int(note, "run") > 0;
    /* A short run may begin and end between two reports. */
    if (begun && !early && set(note, "run", task->run)) {
        tell_end(c, note, task->exit_code);
        tell_start(c, note, task);
    } else if (!down && task->state == TASK_RUNNING && task->desired != DESIRED_END &&
               !docker_json_int(note, "running")) {
        if (awaits_report(c, note))
            return;
        tell_start(c, note, task);
    }
    set(note, "due", 0);
    if (begun &&
        legacy_reason_of_task(task->reason, str_or_empty(task->message)) == REASON_OUT_OF_MEMORY &&
        set(note, "oom", task->run))
        tell(c, note, "oom", NULL, NULL);
    /* Monitors tell a stop from a crash by these. Requests report their own. */
    bool stops = task->desired == DESIRED_END && docker_json_int(note, "running") && !down &&
                 !str_equal(task->stack, SOLO_STACK);
    if (stops && set(note, "killed", true))
        tell(c, note, "kill", "signal", json_sprintf("%" PRId64, docker_json_int(note, "signal")));
    if (task->state != TASK_RUNNING || down)
        tell_end(c, note, task->state == TASK_RUNNING ? EXIT_NODE_DOWN : task->exit_code);
    if (stops && task->state != TASK_RUNNING)
        tell(c, note, "stop", NULL, NULL);
    if (!docker_json_int(note, "running"))
        return;
    compare_networks(c, note, task);
    compare_health(c, note, task);
}

static void compare_task(const struct comparison *c, const struct task *task)
{
    json_t *note = note_of(c, "container", task->id, task->stack);
    const json_t *service = note_of(c, "service", task->service_id, task->stack);
    cleanup_free char *node = str_printf("node %" PRId64, task->node_id);
    bool changed = set(note, "service", docker_json_int(service, "index"));
    changed |= set(note, "down", docker_json_int(json_object_get(c->now, node), "down"));
    changed |= docker_json_int(note, "due") != 0;
    if (!(set(note, "index", task->modified_index) || changed) || docker_json_int(note, "gone"))
        return;
    describe_task(c, note, task);
    compare_run(c, note, task);
    if (set(note, "gone", task->state == TASK_ENDED))
        tell(c, note, "destroy", NULL, NULL);
}

/* @id is NULL for the usual one. */
static void compare_row(const struct comparison *c, json_t *note, int64_t number, int64_t index,
                        const char *id, const char *name)
{
    char usual[DOCKER_ID_TEXT];
    bool known = docker_json_get(note, "actor") != NULL;
    if (!set(note, "index", index))
        return;
    docker_container_id(c->request->daemon, docker_json_string(note, "type"), number, usual);
    json_object_set_new(note, "actor", named_actor(id ? id : usual, name));
    tell(c, note, known ? "update" : "create", NULL, NULL);
}

static void compare_service(const struct comparison *c, const struct service *s)
{
    cleanup_free char *name = swarm_service_name(s->stack, s->name, &s->spec);
    json_t *note = note_of(c, "service", s->id, s->stack);
    if (spec_is_standalone(&s->spec))
        set(note, "index", s->modified_index);
    else
        compare_row(c, note, s->id, s->modified_index, NULL, name);
}

static void compare_tables(const struct comparison *c, struct store *store)
{
    struct node *nodes;
    struct network *networks;
    struct volume *volumes;
    struct service *services;
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        json_t *note = note_of(c, "node", nodes[i].id, "");
        set(note, "down", nodes[i].status != NODE_UP);
        compare_row(c, note, nodes[i].id, nodes[i].modified_index, NULL, nodes[i].name);
    }
    record_free_list(&node_type, nodes, n);
    store_list(store, TABLE_NETWORK, BY_NONE, 0, &networks, &n);
    for (size_t i = 0; i < n; i++)
        compare_row(c, note_of(c, "network", networks[i].id, ""), networks[i].id,
                    networks[i].created_index, NULL, networks[i].name);
    record_free_list(&network_type, networks, n);
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++)
        compare_row(c, note_of(c, "volume", volumes[i].id, ""), volumes[i].id,
                    volumes[i].created_index, volumes[i].name, volumes[i].name);
    record_free_list(&volume_type, volumes, n);
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        compare_service(c, &services[i]);
    record_free_list(&service_type, services, n);
    store_list(store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        compare_task(c, &tasks[i]);
    record_free_list(&task_type, tasks, n);
}

json_t *docker_events_compare(const struct docker_request *q, json_t *before, int64_t *again_ms)
{
    int64_t due_ms = *again_ms;
    struct comparison c = {q, before, json_object(), &due_ms};
    const char *key;
    json_t *note;
    compare_tables(&c, q->daemon->store);
    json_object_foreach (before, key, note) {
        if (json_object_get(c.now, key) || docker_json_int(note, "gone") ||
            !docker_json_get(note, "actor"))
            continue;
        tell_end(&c, note, -1); /* its node never said how */
        tell(&c, note, str_starts(key, "service") || str_starts(key, "node") ? "remove" : "destroy",
             NULL, NULL);
    }
    json_decref(before);
    *again_ms = due_ms;
    return c.now;
}
